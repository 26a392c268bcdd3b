{{- /* The rules for which values.schema.json could give no clear message. This file renders no object. */}}
{{- $name := include "granary.name" . }}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,43}[a-z0-9])?$" $name) }}
{{- fail (printf "The name %s must begin with a letter, and have at most 45 of a-z, 0-9 and '-'. Set fullnameOverride." $name) }}
{{- end }}

{{- $foreign := dict "architecture" "shape" "cluster" "shape, shards and replicasEach" "master" "memory, cpu, storage and directives"
    "replica" "replicasEach" "resources" "memory, cpu and cpuLimit" "metrics" "monitoring.podMonitor; each pod serves metrics on port 9121"
    "persistence" "storage" "dataStorage" "storage" "commonConfiguration" "directives" "valkeyConfig" "directives" "commonLabels" "labels"
    "service" "standaloneService" "imagePullSecrets" "image.pullSecrets" }}
{{- range $value, $equivalent := $foreign }}
{{- if hasKey $.Values $value }}
{{- fail (printf "%s is a value of another chart. Use %s. See docs/operating/other-charts.md." $value $equivalent) }}
{{- end }}
{{- end }}

{{- with .Values.auth }}
{{- if hasKey . "enabled" }}
{{- fail "Remove auth.enabled: authentication is always on. Set auth.existingSecret or auth.password." }}
{{- end }}
{{- if eq (empty .existingSecret) (empty .password) }}
{{- fail "Set either auth.existingSecret or auth.password." }}
{{- end }}
{{- if or (and .previousPassword (not .password)) (and .previousSecret (not .existingSecret)) }}
{{- fail "auth.previousPassword needs auth.password, and auth.previousSecret needs auth.existingSecret." }}
{{- end }}
{{- range $user, $rules := .users }}
{{- if regexMatch `(^|\s)["']?>` $rules }}
{{- fail (printf "auth.users.%s would put a plaintext password into a ConfigMap. Use #SHA256, or auth.usersSecret." $user) }}
{{- end }}
{{- end }}
{{- end }}

{{- if and (eq .Values.shape "cache") (or (ne (include "granary.pods" .) "1") .Values.sentinel) }}
{{- fail "A cache is one pod without Sentinel. For more, use another shape with directives.maxmemory-policy." }}
{{- end }}
{{- if not (regexMatch `^[1-9][0-9]*(Mi|(\.[0-9]+)?Gi)$` (toString .Values.memory)) }}
{{- fail (printf "memory must be in Mi or Gi, such as 512Mi or 1Gi, not %v." .Values.memory) }}
{{- end }}
{{- if lt (include "granary.memoryMi" . | int) 256 }}
{{- fail "memory must be at least 256Mi." }}
{{- end }}
{{- $compresses := has (toString .Values.directives.compression | lower) (list "yes" "true") }}
{{- $filesShrink := regexMatch "(?m)^rdbcompression zstd$" (regexFindAll "(?m)^rdbcompression .*$" (include "granary.directives" .) -1 | last | toString) }}
{{- $filesShrink = and $filesShrink (not (regexMatch "(?mi)^aof-use-rdb-preamble no$" (include "granary.directives" .))) }}
{{- if and $compresses (not $filesShrink) (include "granary.isCluster" .) (not .Values.storage.size) }}
{{- fail "Compression without rdbcompression zstd or the RDB preamble needs storage.size. Plan four times the memory times the ratio." }}
{{- end }}
{{- if and .Values.tls.issuerRef (not .Values.tls.enabled) }}
{{- fail "tls.issuerRef needs tls.enabled." }}
{{- end }}
{{- if and .Values.monitoring.alerts (not .Values.monitoring.podMonitor) }}
{{- fail "monitoring.alerts needs monitoring.podMonitor, which names the job of the alerts." }}
{{- end }}

{{- $derived := list "(standalone-|sentinel-)?(tls-)?port" "metrics-port" "tls-(cluster|replication)" "dir" "daemonize" "user"
    "requirepass" "(master|primary)auth" "previous-password" "availability-zone" "machine-name"
    "cluster-(enabled|port|seed-nodes|init-.*|promise|node-timeout|bus-secret|announce-hostname)" }}
{{- range $directive, $_ := .Values.directives }}
{{- if regexMatch (printf "^(%s)$" (join "|" $derived)) $directive }}
{{- fail (printf "Remove directives.%s: the chart derives it from other values." $directive) }}
{{- end }}
{{- end }}
