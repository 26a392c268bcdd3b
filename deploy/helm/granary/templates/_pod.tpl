{{/* The parts that the pods of the nodes share with those of the jobs. */}}

{{- define "granary.podSettings" -}}
enableServiceLinks: false
securityContext:
  {{- $context := .Values.podSecurityContext }}
  {{- .Values.omitUserIds | ternary (omit $context "runAsUser" "runAsGroup" "fsGroup") $context | toYaml | nindent 2 }}
{{- $secrets := .Values.image.pullSecrets | default list }}
{{- range (.Values.global).imagePullSecrets }}
{{- $secrets = append $secrets (kindIs "map" . | ternary . (dict "name" .)).name }}
{{- end }}
{{- with uniq $secrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- /* With client-side apply, only an explicit null removes a field that a failed upgrade has added. */}}
{{- range list "nodeSelector" "tolerations" "priorityClassName" }}
{{ toYaml (dict . (get $.Values . | default nil)) }}
{{- end }}
{{- end }}

{{- define "granary.containerSettings" -}}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* The Secret and key for each variable. A hook has its own copy of the chart's Secret, because it may run before that changes. */}}
{{- define "granary.passwords" -}}
{{- $own := print (include "granary.name" .) (empty .hook | ternary "-auth" "-hooks") }}
{{- with .Values.auth }}
{{- if .password }}
GRANARY_PASSWORD: {name: {{ $own }}, key: password}
{{- else }}
GRANARY_PASSWORD: {name: {{ quote .existingSecret }}, key: {{ quote .passwordKey }}}
{{- end }}
{{- if .previousPassword }}
GRANARY_PREVIOUS_PASSWORD: {name: {{ $own }}, key: previous-password}
{{- else if .previousSecret }}
GRANARY_PREVIOUS_PASSWORD: {name: {{ quote .previousSecret }}, key: {{ quote .passwordKey }}}
{{- end }}
{{- end }}
{{- end }}

{{/* previous-password always exists, so that a container of the last revision can still restart. */}}
{{- define "granary.secretData" -}}
password: {{ b64enc .Values.auth.password | quote }}
previous-password: {{ b64enc .Values.auth.previousPassword | quote }}
{{- end }}

{{/* The first hook of an installation needs no credentials, and may run before cert-manager or a parent chart has created the Secrets. */}}
{{- define "granary.optional" -}}
{{ if eq (toString .hook) "pre" }}, optional: true{{ end }}
{{- end }}

{{- define "granary.accessEnv" -}}
# The credentials of the node and of the granary CLI.
{{- range $variable, $source := include "granary.passwords" . | fromYaml }}
{{- if $.Values.auth.asFiles }}
- {name: {{ $variable }}_FILE, value: /etc/{{ kebabcase $variable }}/{{ $source.key }}}
{{- else }}
- name: {{ $variable }}
  valueFrom: {secretKeyRef: {name: {{ quote $source.name }}, key: {{ quote $source.key }}{{ include "granary.optional" $ }}}}
{{- end }}
{{- end }}
{{- if .Values.tls.enabled }}
- {name: GRANARY_TLS, value: "yes"}
- {name: GRANARY_TLS_CACERT, value: /etc/granary-tls/ca.crt}
- {name: GRANARY_TLS_CERT, value: /etc/granary-tls/tls.crt}
- {name: GRANARY_TLS_KEY, value: /etc/granary-tls/tls.key}
{{- end }}
{{- end }}

{{- define "granary.accessMounts" -}}
- {name: certificate, mountPath: /etc/granary-tls}
{{- if .Values.auth.asFiles }}
{{- range $variable, $_ := include "granary.passwords" . | fromYaml }}
- {name: {{ kebabcase $variable }}, mountPath: /etc/{{ kebabcase $variable }}}
{{- end }}
{{- end }}
{{- end }}

{{- define "granary.accessVolumes" -}}
- name: certificate
  secret: {secretName: {{ include "granary.tlsSecret" . }}, optional: {{ or (not .Values.tls.enabled) (eq (toString .hook) "pre") }}}
{{- if .Values.auth.asFiles }}
{{- range $variable, $source := include "granary.passwords" . | fromYaml }}
- name: {{ kebabcase $variable }}
  secret: {secretName: {{ quote $source.name }}{{ include "granary.optional" $ }}}
{{- end }}
{{- end }}
{{- end }}

{{/* A pod template that runs the CLI. The context also has the "script", and optionally a "hook" phase or a "claim" for /backups. */}}
{{- define "granary.jobPod" -}}
{{- $name := include "granary.name" . -}}
metadata:
  {{- include "granary.labels" (list . (dict "app.kubernetes.io/name" (print $name "-job"))) | nindent 2 }}
  {{- with .Values.jobs.podAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  restartPolicy: Never
  # The shell does not pass SIGTERM on, and each subcommand can be interrupted.
  terminationGracePeriodSeconds: 1
  {{- if .hook }}
  serviceAccountName: {{ $name }}-hooks
  {{- else }}
  automountServiceAccountToken: false
  {{- end }}
  {{- include "granary.podSettings" . | nindent 2 }}
  containers:
    - name: granary
      image: {{ .Values.jobs.image | default (include "granary.image" .) | quote }}
      {{- include "granary.containerSettings" . | nindent 6 }}
      args:
        - sh
        - -euc
        - |
          {{- .script | nindent 10 }}
      env:
        {{- include "granary.accessEnv" . | nindent 8 }}
        {{- if .hook }}
        - name: CONFIGURATION
          value: |
            {{- include "granary.directives" . | replace "$" "$$" | nindent 12 }}
            {{- with include "granary.promise" . }}
            cluster-promise {{ . }}
            {{- end }}
        {{- end }}
      resources:
        {{- toYaml .Values.jobs.resources | nindent 8 }}
      volumeMounts:
        {{- include "granary.accessMounts" . | nindent 8 }}
        {{- if .claim }}
        - {name: backups, mountPath: /backups}
        {{- end }}
  volumes:
    {{- include "granary.accessVolumes" . | nindent 4 }}
    {{- with .claim }}
    - name: backups
      persistentVolumeClaim: {claimName: {{ quote . }}}
    {{- end }}
{{- end }}
