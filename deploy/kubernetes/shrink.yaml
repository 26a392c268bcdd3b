# Drains the highest-numbered pods, and then removes them: docs/operating/kustomize.md, "Scale in".
# The scale guard lets only this service account lower the number of pods.
apiVersion: v1
kind: ServiceAccount
metadata: {name: granary-hooks}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: granary-hooks}
rules:
  - {apiGroups: [apps], resources: [statefulsets], verbs: [get, patch], resourceNames: [granary]}
  - {apiGroups: [""], resources: [pods], verbs: [list]}
  # The marker of an unfinished slot migration. RBAC cannot restrict "create" to a name.
  - {apiGroups: [""], resources: [configmaps], verbs: [create]}
  - {apiGroups: [""], resources: [configmaps], verbs: [get, delete], resourceNames: [granary-resharding]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: granary-hooks}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: granary-hooks}
subjects:
  - {kind: ServiceAccount, name: granary-hooks}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: granary-shrink
  labels: {app.kubernetes.io/name: granary-shrink}
spec:
  # Each retry resumes the migration.
  backoffLimit: 6
  template:
    metadata:
      labels: {app.kubernetes.io/name: granary-shrink}
    spec:
      restartPolicy: Never
      serviceAccountName: granary-hooks
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: shrink
          image: granary:local
          env:
            # The topology after the scale-in.
            - {name: SHARDS, value: "3"}
            - {name: REPLICAS_EACH, value: "1"}
            # With TLS: --tls --cacert /etc/granary-tls/ca.crt
            - {name: OPTIONS, value: ""}
            - name: GRANARY_PASSWORD
              valueFrom: {secretKeyRef: {name: granary, key: password}}
          args:
            - sh
            - -euc
            - |
              pods=$((SHARDS * (1 + REPLICAS_EACH)))
              granary rollout granary --prepare --shards "$SHARDS" --replicas "$REPLICAS_EACH" --scale "$pods" $OPTIONS
          resources:
            requests: {cpu: 100m, memory: 256Mi}
            limits: {memory: 256Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: certificate, mountPath: /etc/granary-tls}
      volumes:
        - name: certificate
          secret: {secretName: granary-tls, optional: true}
