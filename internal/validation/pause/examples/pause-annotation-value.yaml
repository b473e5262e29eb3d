# warned
kind: Kafka
metadata:
  name: my-cluster
  annotations:
    strimzi.io/pause-reconciliation: "yes"
spec:
  kafka: {}
---
# fixed
kind: Kafka
metadata:
  name: my-cluster
  annotations:
    strimzi.io/pause-reconciliation: "true"
spec:
  kafka: {}
