# kubectl apply -k deploy/three-nodes: one shard of three pods, which all vote. docs/operating/kustomize.md is the manual.
# Do not apply this over a cluster with more pods: it would remove them.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - statefulset.yaml
  - services.yaml
  - disruption-budget.yaml
  - network-policy.yaml
# The name changes with the content, so that deploy/kubernetes/rollout restarts the pods after a change.
configMapGenerator:
  - name: granary
    files: [granary.conf, tls.conf]
# The image built by docker/build-image. Set newName and newTag to use your registry.
images:
  - name: granary
    newTag: local
