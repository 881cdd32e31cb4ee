# The allowed connections of the nodes. Add those of your application under egress, for example to an API, NATS or Redis.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: chat
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: chat
  policyTypes: [Ingress, Egress]
  ingress:
    # Clients, through the ingress controller in this namespace.
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: haproxy-controller
      ports:
        - port: http
    # The mesh, and health checks between the nodes.
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: chat
      ports:
        - port: mesh
        - port: health
    # Metrics, for Prometheus and KEDA in these namespaces.
    - from:
        - namespaceSelector:
            matchExpressions:
              - { key: kubernetes.io/metadata.name, operator: In, values: [monitoring, keda] }
      ports:
        - port: health
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: chat
      ports:
        - port: mesh
        - port: health
    # The store. For a database outside of the cluster, replace podSelector with an ipBlock.
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: chat-store
      ports:
        - port: 5432
    - to:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: kube-system
          podSelector:
            matchLabels:
              k8s-app: kube-dns
      ports:
        - port: 53
          protocol: UDP
        - port: 53
          protocol: TCP
