# Alert rules for Prometheus: add this file to rule_files of prometheus.yml.
groups:
  - name: simurgh
    rules:
      - alert: SimurghFleetDown
        expr: absent(simurgh_ready == 1)
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "No node is ready, or Prometheus reaches none"
      - alert: SimurghNodeDown
        # First the nodes of `simurgh up`. Then targets that were ready in their last scrape of the past day, and so had not drained.
        expr: >-
          simurgh_node_up == 0
          or (up == 0 and on (job, instance) last_over_time(simurgh_ready[1d]) == 1)
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} returns no metrics: it has died, hangs or cannot be reached"
          description: "If you have stopped the node for good, remove it from the targets of Prometheus."
      - alert: SimurghNodeRestarts
        expr: resets(simurgh_cpu_seconds_total[30m]) >= 5
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has restarted {{ $value }} times in 30 minutes"
      - alert: SimurghNodesNotScraped
        expr: max(simurgh_fleet_nodes) - count(simurgh_ready) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} nodes run, but Prometheus has no metrics of them"
      - alert: SimurghEngineDown
        expr: simurgh_engine_up == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot exchange messages with other nodes"
      - alert: SimurghMessagesDropped
        expr: increase(simurgh_engine_dropped_messages_total[5m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} dropped messages to other nodes"
      - alert: SimurghOutboxWaits
        expr: max(simurgh_outbox_age_seconds) > 60
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Messages of database transactions are not broadcast"
      - alert: SimurghEventLoopBusy
        expr: rate(simurgh_event_loop_active_seconds_total[5m]) > 0.85
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The event loop of {{ $labels.instance }} is busy {{ $value | humanizePercentage }} of the time"
      - alert: SimurghNodesMissing
        expr: max(simurgh_fleet_nodes_wanted) > max(simurgh_fleet_nodes)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The load needs {{ $value }} nodes, and the fleet has fewer"
      - alert: SimurghConnectsFail
        expr: >-
          sum(rate(simurgh_connects_total{result=~"overloaded|abandoned|crashed"}[5m]))
          / sum(rate(simurgh_connects_total[5m])) > 0.05
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the connection attempts fail on the server"
      - alert: SimurghChannelCrashes
        expr: increase(simurgh_channel_crashes_total[5m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "Channel callbacks on {{ $labels.instance }} throw: see its log"
      - alert: SimurghStoreFails
        expr: increase(simurgh_rooms_store_errors_total[1m]) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot use the store, so its rooms wait"
      - alert: SimurghTasksWait
        expr: sum(simurgh_rooms_tasks_waiting) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} tasks of rooms are due and have not started"
          description: >-
            The nodes have reached rooms.tasksMax, or have no memory for more tasks.
            Look for tasks that hang. Otherwise add nodes, or raise the limit.
      - alert: SimurghSavesFail
        expr: sum(increase(simurgh_rooms_save_failures_total[3m])) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Rooms can't save to your database"
          description: >-
            The log has the topics and the errors. The saves are retried until they succeed.
            After a restore, or for a save that can't succeed, run `simurgh rooms resolve`.
      - alert: SimurghWorkGivenUp
        expr: sum(increase(simurgh_rooms_given_up_total[15m])) > 0
        labels: { severity: critical }
        annotations:
          summary: "Timers or tasks of rooms kept failing, and were given up"
          description: >-
            Find them with `simurgh rooms list --given-up`, and their errors with `simurgh rooms show`.
            Fix the cause and run `simurgh rooms retry` within seven days. This alert ends even if you do not.
      - alert: SimurghTimersLate
        # The death of one node makes timers late once, which is over before `for` is.
        expr: sum(increase(simurgh_rooms_late_timers_total[5m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Timers of rooms keep firing more than a second late"
          description: "Look for busy event loops, a slow store, and nodes that keep restarting."
      - alert: SimurghWorkOverdue
        expr: max(simurgh_rooms_overdue_seconds) > 60
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "A timer, a task or the end of a room is overdue"
          description: >-
            If SimurghTasksWait or SimurghStoreFails fires too, begin there. Otherwise search the log.
            "timer or task without code" or "room needs a newer release": deploy that code, or erase the room.
            "another cluster was in this store first": stop that cluster, or give each its own store.
