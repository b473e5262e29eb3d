# A cluster whose clients authenticate with certificates or passwords. It needs cert-manager;
# docs/guides/tls.md describes how to create users and connect.
apiVersion: kafka.strimzi.io/v1
kind: Kafka
metadata:
  name: secure-cluster
  namespace: kafka
  annotations:
    sluice.dev/managed: "true"
spec:
  kafka:
    version: 4.3.2
    listeners:
      - name: tls
        port: 9093
        type: internal
        tls: true
        authentication:
          type: tls
      - name: scram
        port: 9094
        type: internal
        tls: true
        authentication:
          type: scram-sha-512
    # Clients can do only what an ACL allows, except for super users.
    authorization:
      type: simple
      superUsers:
        - CN=admin
    config:
      default.replication.factor: 3
      min.insync.replicas: 2
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata:
  name: secure-controllers
  namespace: kafka
  labels:
    strimzi.io/cluster: secure-cluster
spec:
  replicas: 3
  roles: [controller]
  storage:
    type: persistent-claim
    size: 10Gi
---
apiVersion: kafka.strimzi.io/v1
kind: KafkaNodePool
metadata:
  name: secure-brokers
  namespace: kafka
  labels:
    strimzi.io/cluster: secure-cluster
spec:
  replicas: 3
  roles: [broker]
  storage:
    type: persistent-claim
    size: 100Gi
---
# The certificate of the super user, in the Secret "admin".
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: admin
  namespace: kafka
spec:
  commonName: admin
  secretName: admin
  issuerRef:
    name: secure-cluster-clients-ca
  usages: [digital signature, client auth]
  privateKey:
    algorithm: ECDSA
    encoding: PKCS8
  # The key and the certificate in one file, as Kafka reads it.
  additionalOutputFormats:
    - type: CombinedPEM
