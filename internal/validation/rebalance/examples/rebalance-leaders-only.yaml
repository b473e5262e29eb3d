# refused
kind: KafkaRebalance
metadata:
  name: move
  annotations: {sluice.dev/leaders-only: "true"}
spec:
  mode: add-brokers
  brokers: [3]
---
# fixed
kind: KafkaRebalance
metadata:
  name: move
  annotations: {sluice.dev/leaders-only: "true"}
spec: {}
