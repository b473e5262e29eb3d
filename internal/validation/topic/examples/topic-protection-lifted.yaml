# before
kind: KafkaTopic
metadata:
  annotations:
    sluice.dev/deletion-policy: protect
spec:
  partitions: 3
---
# warned
kind: KafkaTopic
spec:
  partitions: 3
---
# fixed
kind: KafkaTopic
metadata:
  annotations:
    sluice.dev/deletion-policy: protect
spec:
  partitions: 3
