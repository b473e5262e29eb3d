---
metadata:
  labels:
    app.kubernetes.io/instance: shop
    app.kubernetes.io/managed-by: sluice
    app.kubernetes.io/name: kafka
    app.kubernetes.io/part-of: shop
    strimzi.io/cluster: shop
    strimzi.io/component-type: kafka
    strimzi.io/kind: Kafka
    strimzi.io/name: shop-kafka
  name: shop-self-signed
  namespace: sales
  ownerReferences:
  - apiVersion: kafka.strimzi.io/v1
    controller: true
    kind: Kafka
    name: shop
    uid: "1"
spec:
  selfSigned: {}
status: {}
---
metadata:
  labels:
    app.kubernetes.io/instance: shop
    app.kubernetes.io/managed-by: sluice
    app.kubernetes.io/name: kafka
    app.kubernetes.io/part-of: shop
    strimzi.io/cluster: shop
    strimzi.io/component-type: kafka
    strimzi.io/kind: Kafka
    strimzi.io/name: shop-kafka
  name: shop-cluster-ca
  namespace: sales
  ownerReferences:
  - apiVersion: kafka.strimzi.io/v1
    controller: true
    kind: Kafka
    name: shop
    uid: "1"
spec:
  ca:
    secretName: shop-cluster-ca
status: {}
---
metadata:
  labels:
    app.kubernetes.io/instance: shop
    app.kubernetes.io/managed-by: sluice
    app.kubernetes.io/name: kafka
    app.kubernetes.io/part-of: shop
    strimzi.io/cluster: shop
    strimzi.io/component-type: kafka
    strimzi.io/kind: Kafka
    strimzi.io/name: shop-kafka
  name: shop-clients-ca
  namespace: sales
  ownerReferences:
  - apiVersion: kafka.strimzi.io/v1
    controller: true
    kind: Kafka
    name: shop
    uid: "1"
spec:
  ca:
    secretName: shop-clients-ca
status: {}
---
metadata:
  annotations:
    sluice.dev/lifetime: 87600h0m0s 43800h0m0s
  labels:
    app.kubernetes.io/instance: shop
    app.kubernetes.io/managed-by: sluice
    app.kubernetes.io/name: kafka
    app.kubernetes.io/part-of: shop
    strimzi.io/cluster: shop
    strimzi.io/component-type: kafka
    strimzi.io/kind: Kafka
    strimzi.io/name: shop-kafka
  name: shop-cluster-ca
  namespace: sales
  ownerReferences:
  - apiVersion: kafka.strimzi.io/v1
    controller: true
    kind: Kafka
    name: shop
    uid: "1"
spec:
  additionalOutputFormats:
  - type: CombinedPEM
  commonName: cluster-ca
  duration: 87600h0m0s
  isCA: true
  issuerRef:
    group: cert-manager.io
    kind: Issuer
    name: shop-self-signed
  privateKey:
    algorithm: ECDSA
    encoding: PKCS8
    rotationPolicy: Never
    size: 256
  renewBefore: 43800h0m0s
  revisionHistoryLimit: 1
  secretName: shop-cluster-ca-issued
  secretTemplate:
    labels:
      app.kubernetes.io/instance: shop
      app.kubernetes.io/managed-by: sluice
      app.kubernetes.io/name: kafka
      app.kubernetes.io/part-of: shop
      strimzi.io/cluster: shop
      strimzi.io/component-type: kafka
      strimzi.io/kind: Kafka
      strimzi.io/name: shop-kafka
  subject:
    organizationalUnits:
    - shop
    organizations:
    - sales
  usages:
  - digital signature
  - cert sign
  - crl sign
status: {}
---
metadata:
  annotations:
    sluice.dev/lifetime: 87600h0m0s 43800h0m0s
  labels:
    app.kubernetes.io/instance: shop
    app.kubernetes.io/managed-by: sluice
    app.kubernetes.io/name: kafka
    app.kubernetes.io/part-of: shop
    strimzi.io/cluster: shop
    strimzi.io/component-type: kafka
    strimzi.io/kind: Kafka
    strimzi.io/name: shop-kafka
  name: shop-clients-ca
  namespace: sales
  ownerReferences:
  - apiVersion: kafka.strimzi.io/v1
    controller: true
    kind: Kafka
    name: shop
    uid: "1"
spec:
  additionalOutputFormats:
  - type: CombinedPEM
  commonName: clients-ca
  duration: 87600h0m0s
  isCA: true
  issuerRef:
    group: cert-manager.io
    kind: Issuer
    name: shop-self-signed
  privateKey:
    algorithm: ECDSA
    encoding: PKCS8
    rotationPolicy: Never
    size: 256
  renewBefore: 43800h0m0s
  revisionHistoryLimit: 1
  secretName: shop-clients-ca-issued
  secretTemplate:
    labels:
      app.kubernetes.io/instance: shop
      app.kubernetes.io/managed-by: sluice
      app.kubernetes.io/name: kafka
      app.kubernetes.io/part-of: shop
      strimzi.io/cluster: shop
      strimzi.io/component-type: kafka
      strimzi.io/kind: Kafka
      strimzi.io/name: shop-kafka
  subject:
    organizationalUnits:
    - shop
    organizations:
    - sales
  usages:
  - digital signature
  - cert sign
  - crl sign
status: {}
---
metadata:
  annotations:
    sluice.dev/lifetime: ""
  labels:
    app.kubernetes.io/instance: shop
    app.kubernetes.io/managed-by: sluice
    app.kubernetes.io/name: kafka
    app.kubernetes.io/part-of: shop
    strimzi.io/cluster: shop
    strimzi.io/component-type: kafka
    strimzi.io/kind: Kafka
    strimzi.io/name: shop-kafka
  name: shop-cluster-operator
  namespace: sales
  ownerReferences:
  - apiVersion: kafka.strimzi.io/v1
    controller: true
    kind: Kafka
    name: shop
    uid: "1"
spec:
  additionalOutputFormats:
  - type: CombinedPEM
  commonName: operator
  issuerRef:
    group: cert-manager.io
    kind: Issuer
    name: shop-cluster-ca
  privateKey:
    algorithm: ECDSA
    encoding: PKCS8
    rotationPolicy: Always
    size: 256
  revisionHistoryLimit: 1
  secretName: shop-cluster-operator-tls
  secretTemplate:
    labels:
      app.kubernetes.io/instance: shop
      app.kubernetes.io/managed-by: sluice
      app.kubernetes.io/name: kafka
      app.kubernetes.io/part-of: shop
      strimzi.io/cluster: shop
      strimzi.io/component-type: kafka
      strimzi.io/kind: Kafka
      strimzi.io/name: shop-kafka
  subject:
    organizationalUnits:
    - shop
    organizations:
    - sales
  usages:
  - digital signature
  - client auth
status: {}
---
metadata:
  annotations:
    sluice.dev/lifetime: 87600h0m0s 43800h0m0s
  labels:
    app.kubernetes.io/instance: shop
    app.kubernetes.io/managed-by: sluice
    app.kubernetes.io/name: kafka
    app.kubernetes.io/part-of: shop
    strimzi.io/cluster: shop
    strimzi.io/component-type: kafka
    strimzi.io/kind: Kafka
    strimzi.io/name: shop-kafka
  name: shop-entity-user-operator
  namespace: sales
  ownerReferences:
  - apiVersion: kafka.strimzi.io/v1
    controller: true
    kind: Kafka
    name: shop
    uid: "1"
spec:
  additionalOutputFormats:
  - type: CombinedPEM
  commonName: user-operator
  duration: 87600h0m0s
  issuerRef:
    group: cert-manager.io
    kind: Issuer
    name: shop-cluster-ca
  privateKey:
    algorithm: ECDSA
    encoding: PKCS8
    rotationPolicy: Always
    size: 256
  renewBefore: 43800h0m0s
  revisionHistoryLimit: 1
  secretName: shop-entity-user-operator-tls
  secretTemplate:
    labels:
      app.kubernetes.io/instance: shop
      app.kubernetes.io/managed-by: sluice
      app.kubernetes.io/name: kafka
      app.kubernetes.io/part-of: shop
      strimzi.io/cluster: shop
      strimzi.io/component-type: kafka
      strimzi.io/kind: Kafka
      strimzi.io/name: shop-kafka
  subject:
    organizationalUnits:
    - shop
    organizations:
    - sales
  usages:
  - digital signature
  - client auth
status: {}
---
metadata:
  annotations:
    sluice.dev/lifetime: ""
  labels:
    app.kubernetes.io/instance: shop
    app.kubernetes.io/managed-by: sluice
    app.kubernetes.io/name: kafka
    app.kubernetes.io/part-of: shop
    strimzi.io/cluster: shop
    strimzi.io/component-type: kafka
    strimzi.io/kind: Kafka
    strimzi.io/name: shop-kafka
    strimzi.io/pod-name: shop-controllers-0
    strimzi.io/pool-name: controllers
  name: shop-controllers-0
  namespace: sales
  ownerReferences:
  - apiVersion: kafka.strimzi.io/v1
    controller: true
    kind: Kafka
    name: shop
    uid: "1"
spec:
  additionalOutputFormats:
  - type: CombinedPEM
  commonName: node
  dnsNames:
  - shop-controllers-0.shop-kafka-brokers.sales.svc
  - shop-controllers-0.shop-kafka-brokers.sales.svc.cluster.local
  - localhost
  issuerRef:
    group: cert-manager.io
    kind: Issuer
    name: shop-cluster-ca
  privateKey:
    algorithm: ECDSA
    encoding: PKCS8
    rotationPolicy: Always
    size: 256
  revisionHistoryLimit: 1
  secretName: shop-controllers-0-tls
  secretTemplate:
    labels:
      app.kubernetes.io/instance: shop
      app.kubernetes.io/managed-by: sluice
      app.kubernetes.io/name: kafka
      app.kubernetes.io/part-of: shop
      strimzi.io/cluster: shop
      strimzi.io/component-type: kafka
      strimzi.io/kind: Kafka
      strimzi.io/name: shop-kafka
      strimzi.io/pod-name: shop-controllers-0
      strimzi.io/pool-name: controllers
  subject:
    organizationalUnits:
    - shop
    organizations:
    - sales
  usages:
  - digital signature
  - client auth
  - server auth
status: {}
---
metadata:
  annotations:
    sluice.dev/lifetime: ""
  labels:
    app.kubernetes.io/instance: shop
    app.kubernetes.io/managed-by: sluice
    app.kubernetes.io/name: kafka
    app.kubernetes.io/part-of: shop
    strimzi.io/cluster: shop
    strimzi.io/component-type: kafka
    strimzi.io/kind: Kafka
    strimzi.io/name: shop-kafka
    strimzi.io/pod-name: shop-brokers-1
    strimzi.io/pool-name: brokers
  name: shop-brokers-1
  namespace: sales
  ownerReferences:
  - apiVersion: kafka.strimzi.io/v1
    controller: true
    kind: Kafka
    name: shop
    uid: "1"
spec:
  additionalOutputFormats:
  - type: CombinedPEM
  commonName: node
  dnsNames:
  - shop-brokers-1.shop-kafka-brokers.sales.svc
  - shop-brokers-1.shop-kafka-brokers.sales.svc.cluster.local
  - shop-kafka-bootstrap.sales.svc
  - shop-kafka-bootstrap.sales.svc.cluster.local
  - shop-kafka-bootstrap.sales
  - shop-kafka-bootstrap
  - shop-kafka-brokers.sales.svc
  - shop-kafka-brokers.sales.svc.cluster.local
  - shop-kafka-brokers.sales
  - shop-kafka-brokers
  - localhost
  issuerRef:
    group: cert-manager.io
    kind: Issuer
    name: shop-cluster-ca
  privateKey:
    algorithm: ECDSA
    encoding: PKCS8
    rotationPolicy: Always
    size: 256
  revisionHistoryLimit: 1
  secretName: shop-brokers-1-tls
  secretTemplate:
    labels:
      app.kubernetes.io/instance: shop
      app.kubernetes.io/managed-by: sluice
      app.kubernetes.io/name: kafka
      app.kubernetes.io/part-of: shop
      strimzi.io/cluster: shop
      strimzi.io/component-type: kafka
      strimzi.io/kind: Kafka
      strimzi.io/name: shop-kafka
      strimzi.io/pod-name: shop-brokers-1
      strimzi.io/pool-name: brokers
  subject:
    organizationalUnits:
    - shop
    organizations:
    - sales
  usages:
  - digital signature
  - client auth
  - server auth
status: {}
