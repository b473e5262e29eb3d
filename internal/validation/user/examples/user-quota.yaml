# refused
kind: KafkaUser
spec:
  quotas:
    producerByteRate: 0
---
# fixed
kind: KafkaUser
spec:
  quotas:
    producerByteRate: 1048576
