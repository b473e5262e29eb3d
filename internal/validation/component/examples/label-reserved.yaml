# refused
kind: Kafka
metadata:
  labels:
    strimzi.io/pause-reconciliation: "true"
---
# fixed
kind: Kafka
metadata:
  annotations:
    strimzi.io/pause-reconciliation: "true"
