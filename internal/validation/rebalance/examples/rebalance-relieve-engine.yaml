# existing
kind: Kafka
metadata:
  name: my-cluster
  annotations:
    sluice.dev/managed: "true"
    sluice.dev/cruise-control-url: https://cruise-control:9090
spec:
  kafka: {}
---
# refused
kind: KafkaRebalance
metadata:
  name: move
  labels: {strimzi.io/cluster: my-cluster}
  annotations: {sluice.dev/relieve: "85%"}
spec: {}
---
# fixed
kind: KafkaRebalance
metadata:
  name: move
  labels: {strimzi.io/cluster: my-cluster}
spec: {}
