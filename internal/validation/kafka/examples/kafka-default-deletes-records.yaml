# existing
kind: KafkaTopic
spec:
  partitions: 6
---
# before
kind: Kafka
spec:
  kafka:
    config:
      log.retention.hours: 168
---
# warned
kind: Kafka
spec:
  kafka:
    config:
      log.retention.minutes: 336
---
# fixed
kind: Kafka
spec:
  kafka:
    config:
      log.retention.hours: 336
