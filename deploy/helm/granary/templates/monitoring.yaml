{{- $name := include "granary.name" . }}
{{- $job := print .Release.Namespace "/" $name }}
{{- if .Values.monitoring.podMonitor }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}
  {{- include "granary.labels" (list . .Values.monitoring.labels) | nindent 2 }}
spec:
  selector:
    matchLabels: {{ include "granary.selector" . }}
  podMetricsEndpoints:
    - port: metrics
      relabelings:
        - {action: replace, targetLabel: job, replacement: {{ $job }}}
        # A pod keeps its name across restarts, but not its address.
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- end }}
{{- if .Values.monitoring.alerts }}
{{- $rules := .Files.Get "files/alerts.yml" | replace "the job granary" (print "the job " $job) | fromYaml }}
{{- range $rules.groups }}
{{- range .rules }}
{{- /* Some rules match Granary's metrics of any job. Each release must alert only for its own. */}}
{{- $expr := contains "absent(" .expr | ternary .expr (printf `(%s) and on (job) up{job="granary"}` .expr) }}
{{- $_ := set . "expr" (replace `job="granary"` (printf "job=%q" $job) $expr) }}
{{- end }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  {{- include "granary.labels" (list . .Values.monitoring.labels) | nindent 2 }}
spec:
  {{- toYaml $rules | nindent 2 }}
{{- end }}
{{- if .Values.monitoring.dashboard }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-dashboard
  {{- include "granary.labels" (list . (dict "grafana_dashboard" "1")) | nindent 2 }}
data:
  granary.json: |
    {{- .Files.Get "files/dashboard.json" | nindent 4 }}
{{- end }}
