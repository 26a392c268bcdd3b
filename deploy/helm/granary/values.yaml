# The reference for all values. docs/operating/kubernetes.md is the manual.

# cache:       one pod without cluster mode or persistence, which evicts keys. A restart empties it.
# three-nodes: one primary and two replicas, with Sentinel ports.
# sharded:     three shards with one replica each.
shape: three-nodes
# These two override the numbers of three-nodes and sharded. The cluster has shards * (1 + replicasEach) pods.
shards: null
replicasEach: null
# The memory request and limit of each pod, in Mi or Gi. maxmemory is derived from it.
memory: 512Mi
# The CPU request of each pod, and its optional limit.
cpu: 250m
cpuLimit: null
# Strong consistency: "on", "zones" or "off". With "", a new cluster gets the server's default, which is on, and a running cluster keeps
# its stored setting. A cache ignores this value.
promise: ""
# cluster-node-timeout. The readiness probe's threshold scales with it.
nodeTimeoutMs: 5000
# Additional directives, such as {maxmemory-policy: allkeys-hits}. A list repeats a directive, and "" is an empty argument.
directives: {}

# NAME, the prefix of all resource names. The default is RELEASE-granary, or RELEASE if that ends with "granary".
# It must not change after the installation.
fullnameOverride: ""

# The values that a parent chart shares. image.registry and storage.className take precedence.
global:
  imageRegistry: ""
  # Added to image.pullSecrets.
  imagePullSecrets: []
  # defaultStorageClass is a synonym.
  storageClass: ""

image:
  registry: ""
  repository: granary
  # The default is the chart's appVersion.
  tag: ""
  # Takes precedence over the tag.
  digest: ""
  pullPolicy: IfNotPresent
  # Names of Secrets.
  pullSecrets: []

auth:
  # Set either existingSecret or password. The chart never generates a password.
  existingSecret: ""
  # During a rotation: the Secret with the old password, which the nodes also accept.
  previousSecret: ""
  # The key of the password in these two Secrets.
  passwordKey: password
  # The chart stores these two in the Secret NAME-auth, under the keys password and previous-password. An annotation of
  # the pods has their checksum, so use a long random password.
  password: ""
  previousPassword: ""
  # Passes the passwords as files instead of environment variables. An image before 0.6.0 then refuses to start.
  asFiles: false
  # The Secret whose key "secret" authenticates the cluster bus. The default is NAME-bus, if that exists.
  busSecret: ""
  # ACL users with hashed passwords, such as {shop: "on #SHA256 ~shop:* +@all"}.
  users: {}
  # A Secret whose key users.conf has further "user" directives, which may contain plaintext passwords.
  usersSecret: ""

# The volume of each pod. See "Expand the volumes" in the manual before you change it.
storage:
  # The default is four times the memory, and at least 8Gi.
  size: ""
  className: ""

tls:
  # Encrypts all ports except the metrics port.
  enabled: false
  # The Secret with tls.crt, tls.key and ca.crt. The default is NAME-tls.
  secretName: ""
  # With an issuer, such as {name: ca, kind: ClusterIssuer}, a cert-manager Certificate fills that Secret.
  issuerRef: {}
  clusterDomain: cluster.local
  extraDnsNames: []

# The Service NAME-standalone. LoadBalancer or NodePort gives access from outside Kubernetes.
standaloneService:
  type: ClusterIP
  annotations: {}
  loadBalancerSourceRanges: []

# Opens the Sentinel port, and adds the Service NAME-sentinel. The default is true only for three-nodes.
sentinel: null

# A ValidatingAdmissionPolicy that lets only the chart's Jobs remove pods. It is cluster-scoped, so set false if your permissions are
# limited to a namespace. The default is true on Kubernetes 1.30 or later.
scaleGuard: null

networkPolicy:
  enabled: true
  # The NetworkPolicy peers that may reach the client and metrics ports. The default is all.
  from: []

monitoring:
  # A PodMonitor and a PrometheusRule for the Prometheus Operator. The job is NAMESPACE/NAME.
  podMonitor: false
  alerts: false
  # The labels by which your Prometheus selects these two.
  labels: {}
  # A ConfigMap for Grafana's dashboard sidecar. One dashboard shows all releases.
  dashboard: false

backup:
  # With a cron schedule, such as "0 3 * * *", the CronJob NAME-backup runs granary backup.
  schedule: ""
  keep: 7d
  # The PersistentVolumeClaim that stores the backups.
  existingClaim: ""

# The pods of the hooks, the backups and helm test.
jobs:
  # The default is the image of the nodes.
  image: ""
  # A hook fails after this time without progress.
  timeoutSeconds: 600
  # Permits a change after which the cluster cannot fail over automatically.
  allowNoFailover: false
  podAnnotations: {}
  resources:
    requests: {cpu: 100m, memory: 256Mi}
    limits: {memory: 256Mi}

# For all objects and pods.
labels: {}
# For the StatefulSet.
annotations: {}

# Omits runAsUser, runAsGroup and fsGroup, which OpenShift assigns itself.
omitUserIds: false
# For all pods.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 1000
  runAsGroup: 1000
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
nodeSelector: {}
tolerations: []
priorityClassName: ""

# For the pods of the nodes.
podLabels: {}
podAnnotations: {}
affinity: {}
# DoNotSchedule makes the even spread across machines mandatory.
spreadPolicy: ScheduleAnyway
# Must allow time to fail over and save the dataset.
terminationGracePeriodSeconds: 60
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
