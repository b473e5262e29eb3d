apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata:
  name: my-cluster
  namespace: shop
  annotations:
    sluice.dev/pod-templated-volumes: |
      - name: creds
        secret:
          secretName: creds-{nodeId}-dev
      - name: creds
        secret:
          secretName: more-{nodeId}
spec:
  kafka:
    template:
      kafkaContainer:
        volumeMounts:
          - {name: creds, mountPath: /mnt/creds}
    listeners: [{name: plain, port: 9092, type: internal, tls: false}]
