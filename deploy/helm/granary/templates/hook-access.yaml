{{- /*
The credentials of the Jobs. They are hooks, too, because the first Job runs before the release has any objects. They lack the policy
hook-succeeded, because Helm also applies it when a later hook times out, and the Job still needs them then.
*/}}
{{- define "granary.hookAccess" -}}
metadata:
  name: {{ include "granary.name" . }}-hooks
  {{- include "granary.labels" (list .) | nindent 2 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade,pre-rollback,post-install,post-upgrade,post-rollback
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation
    argocd.argoproj.io/hook: PreSync,Sync
    argocd.argoproj.io/sync-wave: "-1"
{{- end }}
{{- $name := include "granary.name" . -}}
apiVersion: v1
kind: ServiceAccount
{{ include "granary.hookAccess" . }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "granary.hookAccess" . }}
rules:
  - {apiGroups: [apps], resources: [statefulsets], verbs: [get, patch], resourceNames: [{{ $name }}]}
  - {apiGroups: [batch], resources: [jobs], verbs: [get, delete], resourceNames: [{{ $name }}-post]}
  - {apiGroups: [""], resources: [pods], verbs: [list]}
  # The marker of an unfinished slot migration. RBAC cannot restrict "create" to a name.
  - {apiGroups: [""], resources: [configmaps], verbs: [create]}
  - {apiGroups: [""], resources: [configmaps], verbs: [get, delete], resourceNames: [{{ $name }}-resharding]}
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
    resourceNames:
      {{- range until (include "granary.pods" . | int) }}
      - {{ $name }}-{{ . }}
      {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ include "granary.hookAccess" . }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-hooks}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}-hooks, namespace: {{ quote .Release.Namespace }}}
{{- if .Values.auth.password }}
---
apiVersion: v1
kind: Secret
{{ include "granary.hookAccess" . }}
data:
  {{- include "granary.secretData" . | nindent 2 }}
{{- end }}
