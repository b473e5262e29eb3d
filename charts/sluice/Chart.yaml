apiVersion: v2
name: sluice
description: Admission webhooks and controllers that keep Apache Kafka on Kubernetes safe to change
type: application
version: 0.6.0
appVersion: 0.6.0
kubeVersion: ">=1.31.0-0"
