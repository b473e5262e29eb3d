# before
kind: KafkaTopic
spec:
  config:
    cleanup.policy: compact
    delete.retention.ms: 604800000
---
# warned
kind: KafkaTopic
spec:
  config:
    cleanup.policy: compact
    delete.retention.ms: 3600000
---
# fixed
kind: KafkaTopic
spec:
  config:
    cleanup.policy: compact
    delete.retention.ms: 604800000
