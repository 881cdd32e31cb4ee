# The chat on Kubernetes, without autoscaling: kubectl apply -k deploy/kubernetes/base
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: chat
labels:
  - pairs:
      app.kubernetes.io/name: chat
      app.kubernetes.io/part-of: simurgh
    includeTemplates: false
resources:
  - namespace.yaml
  - discovery.yaml
  - service.yaml
  - store.yaml
  - deployment.yaml
  - disruption-budget.yaml
  - network-policy.yaml
  - ingress.yaml
# Replace this with your image.
images:
  - name: simurgh-chat
    newName: simurgh-chat
    newTag: latest
