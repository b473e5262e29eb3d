# expect: warn
# at: metadata.annotations[sluice.dev/deletion_policy]
# with: did you mean the annotation sluice.dev/deletion-policy?
apiVersion: kafka.strimzi.io/v1
kind: KafkaTopic
metadata:
  name: orders
  namespace: kafka
  labels:
    strimzi.io/cluster: my-cluster
  annotations:
    sluice.dev/deletion_policy: protect
spec:
  partitions: 3
