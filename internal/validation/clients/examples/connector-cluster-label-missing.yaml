# warned
kind: KafkaConnector
spec:
  class: com.example.JdbcSink
---
# fixed
kind: KafkaConnector
metadata:
  labels:
    strimzi.io/cluster: my-connect
spec:
  class: com.example.JdbcSink
