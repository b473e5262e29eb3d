# refused
kind: KafkaTopic
spec:
  config:
    retention.ms: {days: 7}
---
# fixed
kind: KafkaTopic
spec:
  config:
    retention.ms: 604800000
