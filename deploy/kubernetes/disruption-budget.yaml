# An update or a drain ends a pod only while all other pods are ready.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: granary
  labels: {app.kubernetes.io/name: granary}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: granary}
