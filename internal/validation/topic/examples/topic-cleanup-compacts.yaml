# before
kind: KafkaTopic
spec:
  config:
    cleanup.policy: delete
---
# warned
kind: KafkaTopic
spec:
  config:
    cleanup.policy: compact
---
# fixed
kind: KafkaTopic
spec:
  config:
    cleanup.policy: delete
