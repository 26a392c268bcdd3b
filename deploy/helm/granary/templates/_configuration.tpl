{{/* The directives that only a starting node reads. Their change needs no restart. */}}
{{- define "granary.formation" -}}
# The topology that the pods bootstrap on first startup.
cluster-seed-nodes {{ include "granary.members" . }}
cluster-init-primaries {{ include "granary.shards" . }}
cluster-init-replicas {{ include "granary.replicasEach" . }}
{{- if and (ge (include "granary.pods" . | int) 3) (or (eq .Values.shape "three-nodes") (lt (include "granary.shards" . | int) 3)) }}
cluster-init-voters 3
{{- end }}
{{- end }}

{{- define "granary.directives" -}}
# Derived from the pod's memory limit: docs/operating/setup.md, "Resource requirements".
maxmemory auto
{{- if include "granary.isCluster" . }}
# A full node rejects writes. For a cache, use allkeys-hits to evict keys instead.
maxmemory-policy noeviction
# The server's defaults. A pod of 0.7.0 can read this file during an upgrade, and would otherwise ignore its append-only file.
appendonly yes
appendfsync always

cluster-enabled yes
cluster-node-timeout {{ int .Values.nodeTimeoutMs }}
# Pods restart one at a time, so a full sync need not wait for other replicas.
repl-diskless-sync-delay 0

# The port for clients without cluster support.
standalone-port 6380
{{- if include "granary.hasSentinel" . }}
# The port for Sentinel clients. The service name is mymaster.
sentinel-port 26379
{{- end }}
{{- else }}
maxmemory-policy allkeys-hits
save ""
cluster-promise off
{{- end }}

# Probes and Prometheus.
metrics-port 9121
metrics-bind * -::*

# TLS only, with the certificate in the Secret {{ include "granary.tlsSecret" . }}. Stop all pods before you change this.
{{ if not .Values.tls.enabled }}# {{ end }}include /etc/granary/tls.conf
{{- if .Values.auth.asFiles }}
# An image before 0.6.0 ignores password files. It refuses this default, and so never starts without a password.
previous-password ""
{{- end }}
{{- range $user, $rules := .Values.auth.users }}
user {{ $user }} {{ $rules }}
{{- end }}
{{- if .Values.auth.usersSecret }}
include /etc/granary-users/users.conf
{{- end }}
{{- if and (not (hasKey .Values.directives "rdbcompression")) (has (toString .Values.directives.compression | lower) (list "yes" "true")) }}
# Files and full syncs shrink with the values. The directives below can override this.
rdbcompression zstd
repl-compression zstd
{{- end }}
{{- range $directive, $value := .Values.directives }}
{{- range kindIs "slice" $value | ternary $value (list $value) }}
{{ $directive }} {{ include "granary.arguments" . }}
{{- end }}
{{- end }}
{{- end }}

{{/* YAML reads yes and no as booleans, and a template would print a large number as 1e+06. */}}
{{- define "granary.arguments" -}}
{{ if kindIs "bool" . }}{{ ternary "yes" "no" . }}{{ else if and (kindIs "string" .) . }}{{ . }}{{ else }}{{ toJson . }}{{ end }}
{{- end }}

{{- define "granary.tlsDirectives" -}}
# TLS only; included by granary.conf. For mutual TLS, set tls-auth-clients yes.
port 0
tls-port 6379
tls-cert-file /etc/granary-tls/tls.crt
tls-key-file /etc/granary-tls/tls.key
tls-ca-cert-file /etc/granary-tls/ca.crt
tls-auth-clients no
# A renewed certificate is reloaded within a minute of reaching the pod.
tls-auto-reload-interval 60
{{- if include "granary.isCluster" . }}

tls-replication yes
tls-cluster yes
standalone-port 0
standalone-tls-port 6380
sentinel-port 0
{{- if include "granary.hasSentinel" . }}
sentinel-tls-port 26379
{{- end }}
# Clients verify the hostname against the certificate.
cluster-preferred-endpoint-type hostname
{{- end }}
{{- end }}
