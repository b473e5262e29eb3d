# warned
kind: KafkaMirrorMaker2
spec:
  target:
    alias: east
  mirrors:
    - source:
        alias: east
---
# fixed
kind: KafkaMirrorMaker2
spec:
  target:
    alias: east
  mirrors:
    - source:
        alias: west
