# existing
kind: Kafka
metadata:
  annotations:
    sluice.dev/topics: "true"
---
# warned deletion
kind: KafkaTopic
metadata:
  annotations:
    sluice.dev/deletion-policy: retain
---
# fixed
kind: KafkaTopic
metadata:
  annotations:
    sluice.dev/deletion-policy: delete
