# policies
policies:
  - name: production
    protected: true
---
# refused
kind: KafkaTopic
metadata:
  annotations: {}
---
# fixed
kind: KafkaTopic
metadata:
  annotations:
    sluice.dev/deletion-policy: protect
