# policies
policies:
  - name: production
    replicas: {min: 3}
---
# refused
kind: KafkaTopic
spec:
  replicas: 1
---
# fixed
kind: KafkaTopic
spec:
  replicas: 3
