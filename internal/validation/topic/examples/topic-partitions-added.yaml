# before
kind: KafkaTopic
spec:
  partitions: 6
---
# warned
kind: KafkaTopic
spec:
  partitions: 12
---
# fixed
kind: KafkaTopic
spec:
  partitions: 6
