# before
kind: KafkaTopic
spec:
  config:
    cleanup.policy: compact
    min.compaction.lag.ms: 31536000000
---
# warned
kind: KafkaTopic
spec:
  config:
    cleanup.policy: compact
    min.compaction.lag.ms: 86400000
---
# fixed
kind: KafkaTopic
spec:
  config:
    cleanup.policy: compact
    min.compaction.lag.ms: 31536000000
