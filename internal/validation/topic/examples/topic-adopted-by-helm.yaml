# before
kind: KafkaTopic
spec: {}
---
# warned
kind: KafkaTopic
metadata:
  annotations:
    meta.helm.sh/release-name: shop
spec: {}
---
# fixed
kind: KafkaTopic
metadata:
  annotations:
    meta.helm.sh/release-name: shop
    sluice.dev/deletion-policy: protect
spec: {}
