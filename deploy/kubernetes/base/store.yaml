# One PostgreSQL server for rooms and history, without a standby or backups. With a database of your own, leave out this file.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: chat-store
spec:
  serviceName: chat-store
  # A second replica would be a separate database.
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: chat-store
  template:
    metadata:
      labels:
        app.kubernetes.io/name: chat-store
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        # The user "postgres" of the image.
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: postgres
          # Another major version cannot open the volume.
          image: postgres:17-bookworm
          # Six for each node. The default of 100 is too few for the 20 nodes that the autoscalers allow.
          args: [postgres, -c, max_connections=200]
          env:
            - name: POSTGRES_USER
              value: simurgh
            # Applies only when the database is created.
            - name: POSTGRES_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: chat-store
                  key: password
            # PostgreSQL must own its folder, and the top of the volume belongs to root.
            - name: PGDATA
              value: /var/lib/postgresql/data/pgdata
          ports:
            - name: postgres
              containerPort: 5432
          # By TCP, because the Unix socket already answers while the database is created. A liveness probe could interrupt a recovery.
          readinessProbe:
            exec:
              command: [pg_isready, --host=127.0.0.1, --username=simurgh]
            periodSeconds: 2
            timeoutSeconds: 5
          volumeMounts:
            - name: data
              mountPath: /var/lib/postgresql/data
            - name: socket
              mountPath: /var/run/postgresql
            - name: tmp
              mountPath: /tmp
          resources:
            requests:
              cpu: 250m
              memory: 512Mi
            limits:
              memory: 1Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
      volumes:
        - name: socket
          emptyDir: {}
        - name: tmp
          emptyDir: {}
  # From the default storage class. The claim outlives the pod and the StatefulSet, but not the namespace.
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
---
# Not headless: the address stays when the pod is replaced, so the nodes do not wait for DNS caches.
apiVersion: v1
kind: Service
metadata:
  name: chat-store
spec:
  selector:
    app.kubernetes.io/name: chat-store
  ports:
    - name: postgres
      port: 5432
      targetPort: postgres
---
# Only the nodes can connect to the store, and the store can connect to nothing.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: chat-store
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: chat-store
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: chat
      ports:
        - port: 5432
