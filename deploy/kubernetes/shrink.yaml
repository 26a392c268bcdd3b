# Drains the highest-numbered pods before a scale-in: docs/operating/kustomize.md, "Scale in".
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
      automountServiceAccountToken: false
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
              members=$(seq 0 $((SHARDS * (1 + REPLICAS_EACH) - 1)) | sed 's/.*/granary-&.granary-nodes:6379/')
              granary reshape $members --shards "$SHARDS" --replicas "$REPLICAS_EACH" --yes $OPTIONS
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
