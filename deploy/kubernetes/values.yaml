# deploy/helm/render generates this directory from these values. Also use them to migrate to Helm: docs/operating/kustomize.md.
shape: sharded
image: {tag: local}
auth: {existingSecret: granary}
storage: {size: 2Gi}
