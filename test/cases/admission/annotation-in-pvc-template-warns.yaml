# expect: warn
# at: spec.template.persistentVolumeClaim.metadata.annotations
# with: set "protect" on the Kafka
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata:
  name: brokers
  namespace: kafka
  labels:
    strimzi.io/cluster: my-cluster
spec:
  replicas: 3
  roles: [broker]
  storage: {type: persistent-claim, size: 100Gi}
  template:
    persistentVolumeClaim:
      metadata:
        annotations:
          sluice.dev/deletion-policy: protect
