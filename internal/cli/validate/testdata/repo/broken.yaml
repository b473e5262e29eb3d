apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata:
  name: a: b
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata:
  name: Under_Score
  annotations:
    strimzi.io/managed: false
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata:
  name: Under_Score
  labels:
    strimzi.io/cluster: my-cluster
spec:
  partitions: 3
  partitions: 0
