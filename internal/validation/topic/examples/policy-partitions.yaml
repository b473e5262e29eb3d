# policies
policies:
  - name: production
    partitions: {max: 48}
---
# refused
kind: KafkaTopic
spec:
  partitions: 100
---
# fixed
kind: KafkaTopic
spec:
  partitions: 48
