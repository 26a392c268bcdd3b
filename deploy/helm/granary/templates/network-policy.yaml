{{- if .Values.networkPolicy.enabled -}}
# Only the nodes can reach the cluster bus. This has an effect only if the network plugin enforces policies.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "granary.name" . }}-bus
  {{- include "granary.labels" (list .) | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{ include "granary.selector" . }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {{ include "granary.selector" . }}
    # Clients and Prometheus: from everywhere, unless "from" limits them. List each port that you add to the pods.
    - ports:
        - {port: 6379}
        {{- if include "granary.isCluster" . }}
        - {port: 6380}
        {{- end }}
        - {port: 9121}
        {{- if include "granary.hasSentinel" . }}
        - {port: 26379}
        {{- end }}
        {{- range pick .Values.directives "standalone-replica-port" "standalone-replica-tls-port" }}
        {{- with int . }}
        - {port: {{ . }}}
        {{- end }}
        {{- end }}
      {{- with .Values.networkPolicy.from }}
      from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: {{ include "granary.name" $ }}-job}
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
