{{- $name := include "granary.name" . -}}
# The seed address for cluster clients: redis://{{ $name }}:6379
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  {{- include "granary.labels" (list .) | nindent 2 }}
spec:
  selector: {{ include "granary.selector" . }}
  ports:
    - {name: redis, port: 6379, targetPort: redis}
---
# Clients without cluster support: redis://{{ $name }}-standalone:6379
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-standalone
  {{- include "granary.labels" (list .) | nindent 2 }}
  {{- with .Values.standaloneService.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- if ne .Values.standaloneService.type "ClusterIP" }}
  type: {{ .Values.standaloneService.type }}
  {{- end }}
  {{- with .Values.standaloneService.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector: {{ include "granary.selector" . }}
  ports:
    - {name: redis, port: 6379, targetPort: {{ if include "granary.isCluster" . }}standalone{{ else }}redis{{ end }}}
---
# The DNS names of the pods, such as {{ $name }}-0.{{ $name }}-nodes. The nodes must resolve each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-nodes
  {{- include "granary.labels" (list .) | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ include "granary.selector" . }}
  ports:
    - {name: redis, port: 6379, targetPort: redis}
    {{- if include "granary.isCluster" . }}
    - {name: bus, port: 16379, targetPort: bus}
    {{- end }}
{{- if include "granary.hasSentinel" . }}
---
# Sentinel clients that take only one address: {{ $name }}-sentinel:26379
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-sentinel
  {{- include "granary.labels" (list .) | nindent 2 }}
spec:
  selector: {{ include "granary.selector" . }}
  ports:
    - {name: sentinel, port: 26379, targetPort: sentinel}
{{- end }}
