# Rendered from the Helm chart by deploy/helm/render.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: granary
  labels:
    app.kubernetes.io/instance: granary
    app.kubernetes.io/name: granary
spec:
  serviceName: granary-nodes
  replicas: 3
  # The cluster bootstraps only once all pods are running.
  podManagementPolicy: Parallel
  # A rolling update would terminate a pod even if the other pod of its shard is down. The rollout evicts the pods instead.
  updateStrategy: {type: OnDelete, rollingUpdate: null}
  selector:
    matchLabels: {app.kubernetes.io/name: granary}
  template:
    metadata:
      labels:
        app.kubernetes.io/instance: granary
        app.kubernetes.io/name: granary
    spec:
      # Allows time to fail over and save the dataset.
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: granary}
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: granary}
      containers:
        - name: granary
          image: "granary:local"
          imagePullPolicy: IfNotPresent
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          args:
            - /etc/granary/granary.conf
            - --availability-zone
            - $(ZONE)
            - --machine-name
            - $(MACHINE)
            - --cluster-announce-hostname
            - $(POD).granary-nodes.$(NAMESPACE).svc
            - --cluster-announce-ip
            - $(POD_IP)
            - --replica-announce-ip
            - $(POD_IP)
          env:
            # The credentials of the node and of the granary CLI.
            - name: GRANARY_PASSWORD
              valueFrom: {secretKeyRef: {name: "granary", key: "password"}}
            # cluster-bus-secret. Adding it to a running cluster takes two rollouts: docs/operating/kubernetes.md, "Secure the cluster bus".
            - name: GRANARY_BUS_SECRET
              valueFrom: {secretKeyRef: {name: "granary-bus", key: secret, optional: true}}
            # Strong consistency: "on", "zones" or "off". The server's default is on: docs/operating/consistency.md.
            - {name: GRANARY_PROMISE, value: ""}
            - name: POD
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            # A sidecar hides the source addresses of connections, from which the nodes would otherwise learn it.
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: MACHINE
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
            # Requires Kubernetes 1.35 or later; on older versions, the value is empty.
            - name: ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
          ports:
            - {name: redis, containerPort: 6379}
            - {name: bus, containerPort: 16379}
            - {name: standalone, containerPort: 6380}
            - {name: metrics, containerPort: 9121}
            - {name: sentinel, containerPort: 26379}
          # A node responds while loading. Startup may take five minutes, because all pods may start at once on busy machines.
          startupProbe:
            httpGet: {path: /healthz, port: metrics}
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /healthz, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 3
          # A rollout proceeds to the next pod once this one serves clients and is in sync.
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 2
            # All pods may fail the probe during a failover. The Services must keep them for two node timeouts.
            failureThreshold: 6
          resources:
            requests: {cpu: 250m, memory: 512Mi}
            limits: {memory: 512Mi}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: configuration, mountPath: /etc/granary}
            - {name: certificate, mountPath: /etc/granary-tls}
      volumes:
        - name: configuration
          configMap: {name: granary}
        - name: certificate
          secret: {secretName: granary-tls, optional: true}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          # At least four times the memory limit. For an existing StatefulSet: docs/operating/kubernetes.md, "Expand the volumes".
          requests: {storage: 2Gi}
