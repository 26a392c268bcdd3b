{{/* What follows from the values. A condition yields "true" or nothing. */}}

{{- define "granary.name" -}}
{{ .Values.fullnameOverride | default (hasSuffix .Chart.Name .Release.Name | ternary .Release.Name (print .Release.Name "-" .Chart.Name)) }}
{{- end }}

{{/*
The default name contains the release, so it selects no other pods. deploy/kubernetes has the same selector, so a release named granary can
adopt its pods. A fullnameOverride may be the label of another chart's pods.
*/}}
{{- define "granary.selector" -}}
{app.kubernetes.io/name: {{ include "granary.name" . }}
{{- if not (has .Values.fullnameOverride (list "" "granary")) }}, app.kubernetes.io/instance: {{ quote .Release.Name }}{{ end }}}
{{- end }}

{{/* The running StatefulSet. It is empty before an installation, and for tools that render without a cluster, such as Argo CD. */}}
{{- define "granary.live" -}}
{{ lookup "apps/v1" "StatefulSet" .Release.Namespace (include "granary.name" .) | toJson }}
{{- end }}

{{/* The name of the admission policy and its binding, if the release has them. */}}
{{- define "granary.scaleGuard" -}}
{{- $default := semverCompare ">=1.30-0" .Capabilities.KubeVersion.Version }}
{{- if and (include "granary.isCluster" .) (kindIs "bool" .Values.scaleGuard | ternary .Values.scaleGuard $default) }}
{{- include "granary.name" . }}.{{ .Release.Namespace }}
{{- end }}
{{- end }}

{{/*
The StatefulSet's "replicas". Unless the scale guard is already in force, it covers all existing pods, also those of a deleted StatefulSet.
The Job NAME-post then removes the surplus.
*/}}
{{- define "granary.replicas" -}}
{{- $count := include "granary.pods" . }}
{{- $live := include "granary.live" . | fromJson }}
{{- $guard := include "granary.scaleGuard" . }}
{{- if not (include "granary.isCluster" .) }}
{{- else if not $live }}
{{- $ordinal := printf "^%s-[1-9][0-9]*$" (include "granary.name" .) }}
{{- range (lookup "v1" "Pod" .Release.Namespace "").items }}
{{- if and (regexMatch $ordinal .metadata.name) (not .metadata.deletionTimestamp) }}
{{- $count = max $count (splitList "-" .metadata.name | last | atoi | add1) }}
{{- end }}
{{- end }}
{{- else if not $guard }}
{{- $count = max $count $live.spec.replicas }}
{{- else if not (lookup "admissionregistration.k8s.io/v1" "ValidatingAdmissionPolicyBinding" "" $guard) }}
{{- $count = max $count $live.spec.replicas }}
{{- end }}
{{- $count }}
{{- end }}

{{/* Takes a list of the context and further labels. No label has a version, which would restart the pods with each new chart. */}}
{{- define "granary.labels" -}}
{{- $root := first . }}
{{- $labels := dict "app.kubernetes.io/name" (include "granary.name" $root) "app.kubernetes.io/instance" $root.Release.Name }}
{{- range prepend (rest .) $root.Values.labels }}
{{- $labels = mergeOverwrite $labels (. | default dict) }}
{{- end -}}
labels:
  {{- toYaml $labels | nindent 2 }}
{{- end }}

{{- define "granary.isCluster" -}}
{{ if ne .Values.shape "cache" }}true{{ end }}
{{- end }}

{{- define "granary.hasSentinel" -}}
{{ if kindIs "bool" .Values.sentinel | ternary .Values.sentinel (eq .Values.shape "three-nodes") }}true{{ end }}
{{- end }}

{{- define "granary.shards" -}}
{{ .Values.shards | default (eq .Values.shape "sharded" | ternary 3 1) }}
{{- end }}

{{- define "granary.replicasEach" -}}
{{ kindIs "invalid" .Values.replicasEach | ternary (get (dict "cache" 0 "three-nodes" 2 "sharded" 1) .Values.shape) .Values.replicasEach }}
{{- end }}

{{- define "granary.pods" -}}
{{ mul (include "granary.shards" .) (add1 (include "granary.replicasEach" .)) }}
{{- end }}

{{- define "granary.members" -}}
{{- $name := include "granary.name" . }}
{{- range until (include "granary.pods" . | int) }}{{ if . }} {{ end }}{{ $name }}-{{ . }}.{{ $name }}-nodes:6379{{ end }}
{{- end }}

{{/* YAML reads an unquoted on or off as a boolean. */}}
{{- define "granary.promise" -}}
{{- if include "granary.isCluster" . }}
{{- if kindIs "bool" .Values.promise }}{{ ternary "on" "off" .Values.promise }}{{ else }}{{ .Values.promise }}{{ end }}
{{- end }}
{{- end }}

{{- define "granary.memoryMi" -}}
{{ mulf (regexFind "[0-9.]+" .Values.memory) (hasSuffix "Gi" .Values.memory | ternary 1024 1) | int }}
{{- end }}

{{/* The claim template is immutable. The minimum lets the memory change up to 2Gi without touching it. */}}
{{- define "granary.storage" -}}
{{ .Values.storage.size | default (printf "%dGi" (divf (include "granary.memoryMi" .) 256 | ceil | max 8)) }}
{{- end }}

{{/* A global value does not apply to existing volumes of the default class, whose claim template is immutable. */}}
{{- define "granary.storageClass" -}}
{{- $class := .Values.storage.className | default (.Values.global).storageClass | default (.Values.global).defaultStorageClass }}
{{- $claims := include "granary.live" . | fromJson | dig "spec" "volumeClaimTemplates" list }}
{{- if or .Values.storage.className (not $claims) (first $claims).spec.storageClassName }}{{ $class | default "" }}{{ end }}
{{- end }}

{{- define "granary.image" -}}
{{- with .Values.image }}
{{- list (.registry | default ($.Values.global).imageRegistry) .repository | compact | join "/" }}
{{- if .digest }}@{{ .digest }}{{ else }}:{{ .tag | default $.Chart.AppVersion }}{{ end }}
{{- end }}
{{- end }}

{{- define "granary.tlsSecret" -}}
{{ .Values.tls.secretName | default (print (include "granary.name" .) "-tls") }}
{{- end }}

{{/* What no rolling restart can change, as annotations of the StatefulSet. The first hook compares them with the running release. */}}
{{- define "granary.fixed" -}}
granary.io/cluster: {{ ne .Values.shape "cache" | quote }}
granary.io/tls: {{ quote .Values.tls.enabled }}
{{- if include "granary.isCluster" . }}
granary.io/storage-size: {{ include "granary.storage" . }}
granary.io/storage-class: {{ include "granary.storageClass" . | default "default" | quote }}
{{- end }}
{{- end }}
