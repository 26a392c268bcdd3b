{{- /*
The Job NAME-pre runs before Helm changes anything. It refuses what cannot work, and empties and removes the surplus pods. The Job
NAME-post removes those that the manifest has kept, restarts outdated pods, and gives new pods their roles and slots.

Both compare the values with the live cluster, never with an earlier revision. So an installation, an adoption, an upgrade, a rollback
and a retry are the same operation. Argo CD needs that, because it cannot tell them apart. It runs NAME-post during the sync, because a
PostSync hook would wait for the pods that this Job creates or repairs.
*/}}
{{- $name := include "granary.name" . }}
{{- $timeout := print "--timeout " (int .Values.jobs.timeoutSeconds) }}
{{- $rollout := print `printf '%s' "$CONFIGURATION" | granary rollout ` $name " --check-config " $timeout }}
{{- if include "granary.isCluster" . }}
{{- $rollout = print $rollout " --shards " (include "granary.shards" .) " --replicas " (include "granary.replicasEach" .) }}
{{- end }}
{{- if .Values.jobs.allowNoFailover }}
{{- $rollout = print $rollout " --allow-no-failover" }}
{{- end }}

{{- /* A Job outlives Helm's timeout, and could migrate slots into the pods that a rollback removes. */}}
{{- $pre := print $rollout " --prepare --cancel-job " $name "-post" }}
{{- $post := $rollout }}
{{- if include "granary.isCluster" . }}
{{- $pre = print $pre " --memory " .Values.memory " --scale " (include "granary.replicas" .) }}
{{- $post = print $post " --scale " (include "granary.pods" .) }}
{{- end }}
{{- range $annotation, $value := include "granary.fixed" . | fromYaml }}
{{- $pre = print $pre " \\\n  --require " $annotation "=" $value }}
{{- end }}

{{- /* The directive alone cannot weaken the promise of a running cluster. */}}
{{- with include "granary.promise" . }}
{{- $post = print $post "\ngranary promise " $name ":6379 " . " " $timeout }}
{{- end }}

{{- range $phase, $script := dict "pre" $pre "post" $post }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-{{ $phase }}
  {{- include "granary.labels" (list $) | nindent 2 }}
  annotations:
    helm.sh/hook: {{ $phase }}-install,{{ $phase }}-upgrade,{{ $phase }}-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
    argocd.argoproj.io/hook: {{ eq $phase "pre" | ternary "PreSync" "Sync" }}
spec:
  # A refusal is final, but the successor of an evicted pod resumes.
  backoffLimit: 0
  podFailurePolicy:
    rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget, status: "True"}]}]
  template:
    {{- include "granary.jobPod" (merge (dict "script" $script "hook" $phase) $) | nindent 4 }}
{{- end }}
