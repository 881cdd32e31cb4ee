# A Deployment, not a StatefulSet: it can start a new node before the old one stops.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: chat
spec:
  replicas: 3
  revisionHistoryLimit: 3
  # A new node must be ready for this time before the next one is replaced.
  minReadySeconds: 5
  strategy:
    type: RollingUpdate
    rollingUpdate:
      # Replaces one node at a time, and starts the new one first.
      maxSurge: 1
      maxUnavailable: 0
  selector:
    matchLabels:
      app.kubernetes.io/name: chat
  template:
    metadata:
      labels:
        app.kubernetes.io/name: chat
    spec:
      serviceAccountName: chat
      enableServiceLinks: false
      # 5 s for preStop, --drain-timeout, 8 s to stop, and a reserve of 5 s.
      terminationGracePeriodSeconds: 50
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: chat
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: chat
      containers:
        - name: node
          image: simurgh-chat
          # With IPv6 only: --host=::
          args:
            - ./dist/server.js
            - --name=$(POD_NAME)@$(POD_IP)
            - --host=0.0.0.0
            - --port=4000
            - --health-port=4001
            - --mesh-port=7000
            - --discover=kubernetes:chat-mesh:mesh
            - --drain-timeout=32
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            # The secret of the cluster. secretKeyBase is derived from it.
            - name: SIMURGH_SECRET
              valueFrom:
                secretKeyRef:
                  name: chat
                  key: SIMURGH_SECRET
            # Only while the secret is changed.
            - name: SIMURGH_ACCEPTED_SECRETS
              valueFrom:
                secretKeyRef:
                  name: chat
                  key: SIMURGH_ACCEPTED_SECRETS
                  optional: true
            # A variable instead of --store, so that `simurgh rooms` finds the store in this container, too.
            - name: SIMURGH_STORE
              value: postgres
            - name: DATABASE_URL
              value: postgresql://simurgh@chat-store:5432/simurgh
            # Not in the URL, where some characters would need escaping.
            - name: PGPASSWORD
              valueFrom:
                secretKeyRef:
                  name: chat-store
                  key: password
          ports:
            - name: http
              containerPort: 4000
            - name: health
              containerPort: 4001
            - name: mesh
              containerPort: 7000
          startupProbe:
            httpGet:
              path: /health
              port: health
            periodSeconds: 1
            timeoutSeconds: 1
            failureThreshold: 60
          # 503 while the node starts or drains: it gets no new clients and keeps the existing ones.
          readinessProbe:
            httpGet:
              path: /ready
              port: health
            periodSeconds: 2
            timeoutSeconds: 1
            failureThreshold: 2
          # The health port answers while the event loop is busy, but not if it is blocked for more than 30 s.
          livenessProbe:
            httpGet:
              path: /health
              port: health
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          lifecycle:
            preStop:
              # Time for load balancers to remove the pod. The drain starts after this.
              sleep:
                seconds: 5
          resources:
            requests:
              cpu: 500m
              memory: 512Mi
            limits:
              # No CPU limit: throttling would delay all clients of the node.
              memory: 1Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
