# warned
kind: Kafka
metadata:
  annotations:
    sluice.dev/rebalance-request: full
spec:
  kafka: {}
---
# fixed
kind: Kafka
metadata:
  annotations:
    sluice.dev/rebalance: "true"
    sluice.dev/rebalance-request: full
spec:
  kafka: {}
