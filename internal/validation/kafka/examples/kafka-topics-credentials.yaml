# warned
kind: Kafka
metadata:
  annotations:
    sluice.dev/rebalance: "true"
spec:
  kafka:
    listeners:
      - {name: scram, port: 9094, type: internal, tls: true, authentication: {type: scram-sha-512}}
---
# fixed
kind: Kafka
metadata:
  annotations:
    sluice.dev/rebalance: "true"
    sluice.dev/topics-credentials: sluice
spec:
  kafka:
    listeners:
      - {name: scram, port: 9094, type: internal, tls: true, authentication: {type: scram-sha-512}}
