# Empties the last pods before the cluster shrinks: docs/operating/kubernetes.md, "Scale in".
apiVersion: batch/v1
kind: Job
metadata:
  name: granary-shrink
  labels: {app.kubernetes.io/name: granary-shrink}
spec:
  # Each attempt continues where the last one has stopped.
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
            # The pods that leave.
            - {name: LEAVING, value: granary-7 granary-6}
            # With TLS: --tls --cacert /etc/granary-tls/ca.crt
            - {name: OPTIONS, value: ""}
            - name: GRANARY_PASSWORD
              valueFrom: {secretKeyRef: {name: granary, key: password}}
          args:
            - sh
            - -euc
            - |
              staying=granary-0.granary-nodes:6379
              members=$(granary call "$staying" CLUSTER NODES $OPTIONS)
              for pod in $LEAVING; do
                case $members in *",$pod."*) set -- "$@" "$pod.granary-nodes:6379" ;; esac
              done
              for node in "$@"; do set -- "$@" --weight "$node=0"; shift; done
              [ $# = 0 ] || granary rebalance "$staying" "$@" $OPTIONS
              while [ $# -gt 0 ]; do granary del-node "$staying" "${2%=0}" $OPTIONS; shift 2; done
              granary check "$staying" $OPTIONS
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
