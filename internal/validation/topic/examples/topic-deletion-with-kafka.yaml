# refused deletion after that of the Kafka
kind: KafkaTopic
metadata:
  annotations: {}
---
# fixed
kind: KafkaTopic
metadata:
  annotations:
    sluice.dev/deletion-policy: delete
