# warned
kind: Kafka
metadata:
  name: my-cluster
  annotations:
    sluice.dev/keep-balanced: "true"
    sluice.dev/cruise-control-url: "https://cruise-control:9090"
    sluice.dev/managed: "true"
spec:
  kafka: {}
---
# fixed
kind: Kafka
metadata:
  name: my-cluster
  annotations:
    sluice.dev/keep-balanced: "true"
    sluice.dev/managed: "true"
spec:
  kafka: {}
