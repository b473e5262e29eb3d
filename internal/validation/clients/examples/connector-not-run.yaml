# existing
kind: KafkaConnect
metadata:
  name: rest-only
---
# existing
kind: KafkaConnect
metadata:
  name: pipelines
  annotations:
    strimzi.io/use-connector-resources: "true"
---
# warned
kind: KafkaConnector
metadata:
  labels:
    strimzi.io/cluster: rest-only
spec:
  class: com.example.JdbcSink
---
# fixed
kind: KafkaConnector
metadata:
  labels:
    strimzi.io/cluster: pipelines
spec:
  class: com.example.JdbcSink
