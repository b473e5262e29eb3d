# warned
kind: Kafka
metadata:
  annotations:
    sluice.dev/rebalance: "true"
spec:
  kafka: {}
  cruiseControl: {}
---
# fixed
kind: Kafka
metadata:
  annotations:
    sluice.dev/rebalance: "true"
spec:
  kafka: {}
