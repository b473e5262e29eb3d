# before
kind: KafkaTopic
metadata:
  annotations:
    sluice.dev/unmanaged-config: cleanup.policy,segment.ms
spec:
  config: {}
---
# warned
kind: KafkaTopic
metadata:
  annotations:
    sluice.dev/unmanaged-config: segment.ms
spec:
  config: {}
---
# fixed
kind: KafkaTopic
metadata:
  annotations:
    sluice.dev/unmanaged-config: segment.ms
spec:
  config:
    cleanup.policy: compact
