apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaTopic
metadata:
  name: old
spec:
  partitions: 0
