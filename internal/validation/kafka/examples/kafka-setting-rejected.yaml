# refused
kind: Kafka
spec:
  kafka:
    config:
      log.cleanup.policy: [compact, delete]
---
# fixed
kind: Kafka
spec:
  kafka:
    config:
      log.cleanup.policy: compact,delete
