# Rendered from the Helm chart by deploy/helm/render.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: granary-scale-guard
  labels:
    app.kubernetes.io/instance: granary
    app.kubernetes.io/name: granary
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        resources: [statefulsets, statefulsets/scale]
        resourceNames: [granary]
        operations: [UPDATE]
  validations:
    # A Scale object omits a zero.
    - expression: >-
        object.spec.?replicas.orValue(0) == 0
        || object.spec.replicas >= oldObject.spec.?replicas.orValue(0)
        || request.userInfo.username == 'system:serviceaccount:' + request.namespace + ':granary-hooks'
      message: >-
        this would remove pods that may hold data. With Helm, change the values shards and replicasEach, and upgrade or sync with the hooks.
        With Kustomize, set replicas in statefulset.yaml to the current number of pods, or scale in with shrink.yaml
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: granary-scale-guard
  labels:
    app.kubernetes.io/instance: granary
    app.kubernetes.io/name: granary
spec:
  policyName: granary-scale-guard
  validationActions: [Deny]

