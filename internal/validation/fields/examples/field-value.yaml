# refused
kind: KafkaUser
spec:
  authentication:
    type: scram-sha-256
---
# fixed
kind: KafkaUser
spec:
  authentication:
    type: scram-sha-512
