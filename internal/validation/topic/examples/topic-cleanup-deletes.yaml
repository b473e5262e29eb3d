# before
kind: KafkaTopic
spec:
  config:
    cleanup.policy: compact
    retention.ms: 86400000
---
# warned
kind: KafkaTopic
spec:
  config:
    cleanup.policy: compact,delete
    retention.ms: 86400000
---
# fixed
kind: KafkaTopic
spec:
  config:
    cleanup.policy: compact
    retention.ms: 86400000
