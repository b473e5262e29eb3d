# warned
kind: Kafka
spec:
  kafka:
    listeners:
      - {name: plain, port: 9092, type: internal, tls: false}
      - name: outside
        port: 9094
        type: loadbalancer
        tls: false
        configuration:
          bootstrap:
            annotations: {service.beta.kubernetes.io/azure-load-balancer-internal: "true"}
---
# fixed
kind: Kafka
spec:
  kafka:
    listeners:
      - {name: plain, port: 9092, type: internal, tls: false}
      - name: outside
        port: 9094
        type: loadbalancer
        tls: false
        configuration:
          bootstrap:
            annotations: {service.beta.kubernetes.io/azure-load-balancer-internal: "true"}
          perBrokerAnnotationsTemplate: {service.beta.kubernetes.io/azure-load-balancer-internal: "true"}
