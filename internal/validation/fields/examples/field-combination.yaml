# refused
kind: KafkaUser
spec:
  authentication:
    type: tls
    validityDays: 30
    renewalDays: 30
---
# fixed
kind: KafkaUser
spec:
  authentication:
    type: tls
    validityDays: 30
    renewalDays: 10
