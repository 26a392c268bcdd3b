# Rendered from the Helm chart by deploy/helm/render.
# The seed address for cluster clients: redis://granary:6379
apiVersion: v1
kind: Service
metadata:
  name: granary
  labels:
    app.kubernetes.io/instance: granary
    app.kubernetes.io/name: granary
spec:
  selector: {app.kubernetes.io/name: granary}
  ports:
    - {name: redis, port: 6379, targetPort: redis}
---
# Clients without cluster support: redis://granary-standalone:6379
apiVersion: v1
kind: Service
metadata:
  name: granary-standalone
  labels:
    app.kubernetes.io/instance: granary
    app.kubernetes.io/name: granary
spec:
  selector: {app.kubernetes.io/name: granary}
  ports:
    - {name: redis, port: 6379, targetPort: standalone}
---
# The DNS names of the pods, such as granary-0.granary-nodes. The nodes must resolve each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: granary-nodes
  labels:
    app.kubernetes.io/instance: granary
    app.kubernetes.io/name: granary
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: granary}
  ports:
    - {name: redis, port: 6379, targetPort: redis}
    - {name: bus, port: 16379, targetPort: bus}
---
# Sentinel clients that take only one address: granary-sentinel:26379
apiVersion: v1
kind: Service
metadata:
  name: granary-sentinel
  labels:
    app.kubernetes.io/instance: granary
    app.kubernetes.io/name: granary
spec:
  selector: {app.kubernetes.io/name: granary}
  ports:
    - {name: sentinel, port: 26379, targetPort: sentinel}
