# policies
policies:
  - name: production
    budget: {partitions: 100}
---
# existing
kind: KafkaTopic
metadata:
  name: clicks
spec:
  partitions: 90
---
# refused
kind: KafkaTopic
spec:
  partitions: 12
---
# fixed
kind: KafkaTopic
spec:
  partitions: 10
