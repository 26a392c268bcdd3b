# Rendered from the Helm chart by deploy/helm/render.
# Only the nodes can reach the cluster bus. This has an effect only if the network plugin enforces policies.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: granary-bus
  labels:
    app.kubernetes.io/instance: granary
    app.kubernetes.io/name: granary
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: granary}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: granary}
    # Clients and Prometheus: from everywhere, unless "from" limits them. List each port that you add to the pods.
    - ports:
        - {port: 6379}
        - {port: 6380}
        - {port: 9121}
        - {port: 26379}
