# policies
policies:
  - name: production
    topicName: 'shop\..+'
---
# refused
kind: KafkaTopic
metadata:
  name: orders
---
# fixed
kind: KafkaTopic
metadata:
  name: shop.orders
