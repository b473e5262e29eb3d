# refused
kind: Kafka
metadata:
  name: my-cluster
  annotations:
    sluice.dev/managed: "true"
    sluice.dev/demote: "broker-3"
spec:
  kafka: {}
---
# fixed
kind: Kafka
metadata:
  name: my-cluster
  annotations:
    sluice.dev/managed: "true"
    sluice.dev/demote: "3"
spec:
  kafka: {}
