# warned
kind: Kafka
metadata:
  name: my-cluster
  annotations:
    sluice.dev/managed: "true"
    sluice.dev/keep-balanced: "true"
    sluice.dev/traffic: "false"
spec:
  kafka: {}
---
# fixed
kind: Kafka
metadata:
  name: my-cluster
  annotations:
    sluice.dev/managed: "true"
    sluice.dev/keep-balanced: "true"
spec:
  kafka: {}
