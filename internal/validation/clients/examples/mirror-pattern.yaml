# warned
kind: KafkaMirrorMaker2
spec:
  mirrors:
    - topicsPattern: "*"
---
# fixed
kind: KafkaMirrorMaker2
spec:
  mirrors:
    - topicsPattern: ".*"
