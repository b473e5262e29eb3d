# before
kind: KafkaTopic
spec:
  config:
    retention.ms: 604800000
---
# warned
kind: KafkaTopic
spec:
  config:
    retention.ms: 1209600
---
# fixed
kind: KafkaTopic
spec:
  config:
    retention.ms: 1209600000
