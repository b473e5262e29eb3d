# warned
kind: KafkaTopic
metadata:
  name: orders
  annotations:
    sluice.dev/deletion_policy: protect
spec:
  partitions: 3
---
# fixed
kind: KafkaTopic
metadata:
  name: orders
  annotations:
    sluice.dev/deletion-policy: protect
spec:
  partitions: 3
