# refused deletion
kind: KafkaTopic
metadata:
  annotations:
    sluice.dev/deletion-policy: protect
---
# fixed
kind: KafkaTopic
metadata:
  annotations: {}
