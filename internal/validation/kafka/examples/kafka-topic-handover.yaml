# existing
kind: KafkaTopic
metadata:
  annotations:
    sluice.dev/unmanaged-config: retention.ms
---
# before
kind: Kafka
metadata:
  annotations:
    sluice.dev/topics: "true"
---
# warned
kind: Kafka
spec:
  entityOperator:
    topicOperator: {}
---
# fixed
kind: Kafka
metadata:
  annotations:
    sluice.dev/topics: "true"
