# kubectl apply -k deploy/kubernetes. docs/operating/kustomize.md is the manual.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  # Rejects the removal of pods. It needs Kubernetes 1.30, and the permission to create cluster-scoped objects.
  - scale-guard.yaml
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
