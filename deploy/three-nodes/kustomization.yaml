# kubectl apply -k deploy/three-nodes: one shard of three pods, which all vote. docs/operating/high-availability.md is the manual.
# The image and the configuration are those of deploy/kubernetes. Do not apply this over a cluster with more pods: it would remove them.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../kubernetes
replicas:
  - {name: granary, count: 3}
configMapGenerator:
  - name: granary
    behavior: merge
    files: [three-nodes.conf, tls-sentinel.conf]
patches:
  - patch: |
      apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: granary}
      spec:
        template:
          spec:
            containers:
              - name: granary
                env:
                  - {name: GRANARY_PROMISE, value: "on"}
  - target: {kind: StatefulSet}
    patch: |
      - {op: replace, path: /spec/template/spec/containers/0/args/0, value: /etc/granary/three-nodes.conf}
      - {op: add, path: /spec/template/spec/containers/0/ports/-, value: {name: sentinel, containerPort: 26379}}
  - target: {kind: NetworkPolicy}
    patch: |
      - {op: add, path: /spec/ingress/1/ports/-, value: {port: 26379}}
