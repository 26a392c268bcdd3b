{{- if include "granary.isCluster" . -}}
# An update or a drain evicts a ready pod only while all other pods are ready.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "granary.name" . }}
  {{- include "granary.labels" (list .) | nindent 2 }}
spec:
  maxUnavailable: 1
  # Otherwise two crashing pods would block the update that repairs them.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{ include "granary.selector" . }}
{{- end }}
