# A node of both roles whose connections are encrypted. Clients see a certificate of the user's own issuer.
kafka:
  apiVersion: kafka.strimzi.io/v1
  kind: Kafka
  metadata:
    name: my-cluster
    namespace: team-a
    uid: 11111111-1111-1111-1111-111111111111
    annotations: {sluice.dev/encryption: "true"}
  spec:
    clusterCa: {type: cert-manager.io, certManager: {issuerRef: {name: company, kind: ClusterIssuer}}}
    entityOperator: {userOperator: {}}
    kafka:
      listeners:
        - {name: tls, port: 9093, type: internal, tls: true, authentication: {type: tls}}
pool:
  apiVersion: kafka.strimzi.io/v1
  kind: KafkaNodePool
  metadata: {name: dual, namespace: team-a, labels: {strimzi.io/cluster: my-cluster}}
  spec:
    replicas: 3
    roles: [broker, controller]
    storage: {type: persistent-claim, size: 100Gi}
