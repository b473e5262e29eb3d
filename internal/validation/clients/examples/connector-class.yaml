# refused
kind: KafkaConnector
spec:
  config:
    connector.class: com.example.JdbcSink
---
# fixed
kind: KafkaConnector
spec:
  class: com.example.JdbcSink
