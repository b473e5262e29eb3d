# warned
kind: KafkaTopic
metadata:
  name: orders
  labels:
    strimzi.io/cluster: my-cluster
    sluice.dev/deletion-policy: protect
spec:
  partitions: 3
---
# fixed
kind: KafkaTopic
metadata:
  name: orders
  labels:
    strimzi.io/cluster: my-cluster
  annotations:
    sluice.dev/deletion-policy: protect
spec:
  partitions: 3
