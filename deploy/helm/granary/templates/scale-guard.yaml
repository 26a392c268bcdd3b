{{- /*
Only the chart's Jobs and that of deploy/kubernetes/shrink.yaml may lower the number of pods, because they migrate the data first. The API
server enforces this for every tool, also for a stored or replaced manifest. A scale to zero stops the cluster as a whole, and is allowed.
*/}}
{{- define "granary.scaleGuardMetadata" -}}
metadata:
  name: {{ include "granary.scaleGuard" . }}
  {{- include "granary.labels" (list .) | nindent 2 }}
  annotations:
    argocd.argoproj.io/sync-wave: "-1"
{{- end }}
{{- with include "granary.scaleGuard" . }}
{{- $name := include "granary.name" $ -}}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
{{ include "granary.scaleGuardMetadata" $ }}
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: {{ quote $.Release.Namespace }}}
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        resources: [statefulsets, statefulsets/scale]
        resourceNames: [{{ $name }}]
        operations: [UPDATE]
  validations:
    # A Scale object omits a zero.
    - expression: >-
        object.spec.?replicas.orValue(0) == 0
        || object.spec.replicas >= oldObject.spec.?replicas.orValue(0)
        || request.userInfo.username == 'system:serviceaccount:' + request.namespace + ':{{ $name }}-hooks'
      message: >-
        this would remove pods that may hold data. With Helm, change the values shards and replicasEach, and upgrade or sync with the hooks.
        With Kustomize, set replicas in statefulset.yaml to the current number of pods, or scale in with shrink.yaml
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
{{ include "granary.scaleGuardMetadata" $ }}
spec:
  policyName: {{ . }}
  validationActions: [Deny]
{{- end }}
