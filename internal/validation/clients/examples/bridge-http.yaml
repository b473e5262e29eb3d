# refused
kind: KafkaBridge
spec:
  bootstrapServers: my-cluster-kafka-bootstrap:9092
---
# fixed
kind: KafkaBridge
spec:
  bootstrapServers: my-cluster-kafka-bootstrap:9092
  http:
    port: 8080
