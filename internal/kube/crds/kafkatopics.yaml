apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    helm.sh/resource-policy: keep
  name: kafkatopics.kafka.strimzi.io
spec:
  group: kafka.strimzi.io
  names:
    categories:
    - strimzi
    kind: KafkaTopic
    listKind: KafkaTopicList
    plural: kafkatopics
    shortNames:
    - kt
    singular: kafkatopic
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: The name of the Kafka cluster this topic belongs to
      jsonPath: .metadata.labels.strimzi\.io/cluster
      name: Cluster
      type: string
    - description: The desired number of partitions in the topic
      jsonPath: .spec.partitions
      name: Partitions
      type: integer
    - description: The desired number of replicas of each partition
      jsonPath: .spec.replicas
      name: Replication factor
      type: integer
    - description: The state of the custom resource
      jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - description: Why the topic is not ready or not managed, or a warning
      jsonPath: .status.conditions[*].reason
      name: Reason
      type: string
    - description: The partitions that the topic has in Kafka
      jsonPath: .status.partitions
      name: Observed partitions
      priority: 1
      type: integer
    - description: The replicas that each partition has in Kafka
      jsonPath: .status.replicas
      name: Observed replicas
      priority: 1
      type: integer
    - description: What the reason means, and what to do
      jsonPath: .status.conditions[*].message
      name: Message
      priority: 1
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1
    schema:
      openAPIV3Schema:
        description: KafkaTopic is a topic in a Kafka cluster.
        properties:
          apiVersion:
            description: |-
              APIVersion defines the versioned schema of this representation of an object.
              Servers should convert recognized schemas to the latest internal value, and
              may reject unrecognized values.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources
            type: string
          kind:
            description: |-
              Kind is a string value representing the REST resource this object represents.
              Servers may infer this from the endpoint the client submits requests to.
              Cannot be updated.
              In CamelCase.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
            type: string
          metadata:
            type: object
          spec:
            description: Spec is the desired state.
            properties:
              config:
                description: Config holds topic configs, such as retention.ms.
                type: object
                x-kubernetes-preserve-unknown-fields: true
              partitions:
                description: Partitions is the number of partitions. The default is
                  the broker config num.partitions.
                format: int64
                type: integer
              replicas:
                description: Replicas is the replication factor. The default is the
                  broker config default.replication.factor.
                format: int64
                type: integer
              topicName:
                description: TopicName is the name of the topic in Kafka. The default
                  is metadata.name.
                type: string
            type: object
            x-kubernetes-preserve-unknown-fields: true
          status:
            description: Status is the observed state.
            properties:
              conditions:
                description: Conditions of the topic. The first is its state, such
                  as Ready. Warnings follow.
                items:
                  description: Condition is a status condition in Strimzi's format.
                  properties:
                    lastTransitionTime:
                      description: |-
                        LastTransitionTime is when the status last changed, as
                        yyyy-MM-ddTHH:mm:ssZ in UTC.
                      type: string
                    message:
                      description: Message explains the condition to users.
                      type: string
                    reason:
                      description: Reason names the cause, as one word in CamelCase.
                      type: string
                    status:
                      description: Status is True, False or Unknown.
                      type: string
                    type:
                      description: Type of the condition, such as Ready or Warning.
                      type: string
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                type: array
              observedGeneration:
                description: ObservedGeneration is the generation that was last reconciled.
                format: int64
                type: integer
              partitions:
                description: Partitions is the number of partitions in Kafka.
                format: int64
                type: integer
              replicas:
                description: Replicas is the replication factor in Kafka.
                format: int64
                type: integer
              replicasChange:
                description: ReplicasChange is the progress of a replication factor
                  change.
                properties:
                  message:
                    description: Message explains an error or a delay.
                    type: string
                  sessionId:
                    description: SessionID identifies the change once it has started.
                    type: string
                  state:
                    description: State is pending until the change starts, and then
                      ongoing.
                    type: string
                  targetReplicas:
                    description: TargetReplicas is the new replication factor.
                    format: int64
                    type: integer
                type: object
                x-kubernetes-preserve-unknown-fields: true
              topicId:
                description: TopicID is Kafka's ID of the topic. It changes only if
                  the topic is deleted and created again.
                type: string
              topicName:
                description: TopicName is the name of the topic in Kafka. It is set
                  once this resource manages the topic.
                type: string
            type: object
            x-kubernetes-preserve-unknown-fields: true
        type: object
        x-kubernetes-preserve-unknown-fields: true
    served: true
    storage: true
    subresources:
      status: {}
