# refused
kind: Kafka
metadata:
  name: my-cluster
  annotations:
    sluice.dev/topics: "true"
    sluice.dev/cruise-control-url: https://cruise-control:9090
    sluice.dev/rebalance-engine: builtin
spec:
  kafka: {}
---
# fixed
kind: Kafka
metadata:
  name: my-cluster
  annotations:
    sluice.dev/topics: "true"
    sluice.dev/cruise-control-url: https://cruise-control:9090
spec:
  kafka: {}
