# before
kind: Kafka
spec:
  kafka: {}
---
# warned
kind: Kafka
metadata:
  annotations:
    meta.helm.sh/release-name: shop
spec:
  kafka: {}
---
# fixed
kind: Kafka
metadata:
  annotations:
    meta.helm.sh/release-name: shop
    sluice.dev/deletion-policy: protect
spec:
  kafka: {}
