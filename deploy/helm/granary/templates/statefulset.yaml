{{- $name := include "granary.name" . }}
{{- $isCluster := include "granary.isCluster" . }}
{{- $annotations := include "granary.fixed" . | fromYaml }}
{{- /* The selector is immutable, and had no instance label before 0.7.0. */}}
{{- $selector := include "granary.live" . | fromJson | dig "spec" "selector" "matchLabels" dict }}
{{- $settings := list (include "granary.directives" .) (include "granary.tlsDirectives" .) (include "granary.secretData" .) -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  {{- include "granary.labels" (list .) | nindent 2 }}
  annotations:
    {{- merge $annotations .Values.annotations | toYaml | nindent 4 }}
spec:
  serviceName: {{ $name }}-nodes
  replicas: {{ include "granary.replicas" . }}
  # The cluster bootstraps only once all pods are running.
  podManagementPolicy: Parallel
  # A rolling update would terminate a pod even if the other pod of its shard is down. The rollout evicts the pods instead.
  updateStrategy: {type: OnDelete, rollingUpdate: null}
  selector:
    matchLabels: {{ $selector | empty | ternary (include "granary.selector" .) (toJson $selector) }}
  template:
    metadata:
      {{- include "granary.labels" (list . .Values.podLabels) | nindent 6 }}
      annotations:
        {{- merge (dict "granary.io/settings" (toJson $settings | sha256sum)) .Values.podAnnotations | toYaml | nindent 8 }}
    spec:
      # Allows time to fail over and save the dataset.
      terminationGracePeriodSeconds: {{ int .Values.terminationGracePeriodSeconds }}
      automountServiceAccountToken: false
      {{- include "granary.podSettings" . | nindent 6 }}
      {{- if .Values.affinity }}
      affinity:
        {{- range list "nodeAffinity" "podAffinity" "podAntiAffinity" }}
        {{- toYaml (dict . (get $.Values.affinity . | default nil)) | nindent 8 }}
        {{- end }}
      {{- else }}
      affinity: null
      {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{ include "granary.selector" . }}
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: {{ .Values.spreadPolicy }}
          labelSelector:
            matchLabels: {{ include "granary.selector" . }}
      containers:
        - name: granary
          image: {{ include "granary.image" . | quote }}
          {{- include "granary.containerSettings" . | nindent 10 }}
          args:
            - /etc/granary/granary.conf
            {{- if $isCluster }}
            - --availability-zone
            - $(ZONE)
            - --machine-name
            - $(MACHINE)
            - --cluster-announce-hostname
            - $(POD).{{ $name }}-nodes.$(NAMESPACE).svc
            {{- range list "cluster-announce-ip" "replica-announce-ip" }}
            {{- if not (hasKey $.Values.directives .) }}
            - --{{ . }}
            - $(POD_IP)
            {{- end }}
            {{- end }}
            {{- end }}
          env:
            {{- include "granary.accessEnv" . | nindent 12 }}
            {{- if $isCluster }}
            # cluster-bus-secret. Adding it to a running cluster takes two rollouts: docs/operating/kubernetes.md, "Secure the cluster bus".
            - name: GRANARY_BUS_SECRET
              {{- $bus := .Values.auth.busSecret }}
              valueFrom: {secretKeyRef: {name: {{ $bus | default (print $name "-bus") | quote }}, key: secret, optional: {{ empty $bus }}}}
            # Strong consistency: "on", "zones" or "off". The server's default is on: docs/operating/consistency.md.
            - {name: GRANARY_PROMISE, value: {{ include "granary.promise" . | quote }}}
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
            {{- end }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - {name: redis, containerPort: 6379}
            {{- if $isCluster }}
            - {name: bus, containerPort: 16379}
            - {name: standalone, containerPort: 6380}
            {{- end }}
            - {name: metrics, containerPort: 9121}
            {{- if include "granary.hasSentinel" . }}
            - {name: sentinel, containerPort: 26379}
            {{- end }}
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
            failureThreshold: {{ divf .Values.nodeTimeoutMs 1000 | ceil | add1 }}
          resources:
            requests: {cpu: {{ .Values.cpu }}, memory: {{ .Values.memory }}}
            limits: { {{- with .Values.cpuLimit }}cpu: {{ . }}, {{ end }}memory: {{ .Values.memory }}}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: configuration, mountPath: /etc/granary}
            {{- include "granary.accessMounts" . | nindent 12 }}
            {{- if .Values.auth.usersSecret }}
            - {name: users, mountPath: /etc/granary-users}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        {{- if not $isCluster }}
        - {name: data, emptyDir: {}}
        {{- end }}
        - name: configuration
          configMap: {name: {{ $name }}}
        {{- include "granary.accessVolumes" . | nindent 8 }}
        {{- with .Values.auth.usersSecret }}
        - name: users
          secret: {secretName: {{ quote . }}}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  {{- if $isCluster }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with include "granary.storageClass" . }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          # At least four times the memory limit. For an existing StatefulSet: docs/operating/kubernetes.md, "Expand the volumes".
          requests: {storage: {{ include "granary.storage" . }}}
  {{- end }}
