# before
kind: KafkaTopic
metadata:
  annotations:
    sluice.dev/deletion-policy: protect
spec:
  config:
    retention.ms: 604800000
---
# refused
kind: KafkaTopic
metadata:
  annotations:
    sluice.dev/deletion-policy: protect
spec:
  config:
    retention.ms: 86400000
---
# fixed
kind: KafkaTopic
spec:
  config:
    retention.ms: 604800000
