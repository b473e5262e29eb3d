# refused
kind: KafkaUser
spec:
  quotas:
    producerByteRate: "1048576"
---
# fixed
kind: KafkaUser
spec:
  quotas:
    producerByteRate: 1048576
