# warned
kind: KafkaConnector
metadata:
  annotations:
    strimzi.io/connector-offsets: reset
spec:
  class: com.example.JdbcSink
---
# fixed
kind: KafkaConnector
metadata:
  annotations:
    strimzi.io/connector-offsets: reset
spec:
  class: com.example.JdbcSink
  state: stopped
