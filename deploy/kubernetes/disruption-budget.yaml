# Rendered from the Helm chart by deploy/helm/render.
# An update or a drain evicts a ready pod only while all other pods are ready.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: granary
  labels:
    app.kubernetes.io/instance: granary
    app.kubernetes.io/name: granary
spec:
  maxUnavailable: 1
  # Otherwise two crashing pods would block the update that repairs them.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {app.kubernetes.io/name: granary}
