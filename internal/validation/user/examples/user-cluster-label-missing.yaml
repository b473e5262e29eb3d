# warned
kind: KafkaUser
spec:
  authentication:
    type: tls
---
# fixed
kind: KafkaUser
metadata:
  labels:
    strimzi.io/cluster: my-cluster
spec:
  authentication:
    type: tls
