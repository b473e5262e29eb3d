apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    helm.sh/resource-policy: keep
  name: kafkarebalances.kafka.strimzi.io
spec:
  group: kafka.strimzi.io
  names:
    categories:
    - strimzi
    kind: KafkaRebalance
    listKind: KafkaRebalanceList
    plural: kafkarebalances
    shortNames:
    - kr
    singular: kafkarebalance
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: The name of the Kafka cluster this resource rebalances
      jsonPath: .metadata.labels.strimzi\.io/cluster
      name: Cluster
      type: string
    - description: If this rebalance resource is a template
      jsonPath: .metadata.annotations.strimzi\.io/rebalance-template
      name: Template
      type: string
    - description: Status of the current rebalancing operation
      jsonPath: .status.conditions[*].type
      name: Status
      type: string
    - description: How much of the data has been moved
      jsonPath: .status.progress.moved
      name: Moved
      type: string
    - description: How fast data is being moved
      jsonPath: .status.progress.rate
      name: Rate
      type: string
    - description: How long the rest is expected to take
      jsonPath: .status.progress.timeLeft
      name: Time left
      type: string
    - description: What keeps partitions from being moved
      jsonPath: .status.progress.waitingFor
      name: Waiting for
      type: string
    name: v1
    schema:
      openAPIV3Schema:
        description: KafkaRebalance moves replicas between the brokers of a Kafka
          cluster.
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
              brokers:
                description: Brokers are the IDs of the brokers to fill (mode add-brokers)
                  or to empty (mode remove-brokers).
                items:
                  format: int64
                  type: integer
                type: array
              concurrentIntraBrokerPartitionMovements:
                description: ConcurrentIntraBrokerPartitionMovements limits how many
                  replicas move between the disks of a broker at a time.
                format: int64
                type: integer
              concurrentLeaderMovements:
                description: ConcurrentLeaderMovements limits how many partitions
                  change their leader at a time.
                format: int64
                type: integer
              concurrentPartitionMovementsPerBroker:
                description: ConcurrentPartitionMovementsPerBroker limits how many
                  replicas are copied to and from a broker at a time.
                format: int64
                type: integer
              excludedTopics:
                description: ExcludedTopics is a regular expression. The replicas
                  of topics whose whole name matches it are not moved.
                type: string
              goals:
                description: Goals are the optimization goals of Cruise Control, such
                  as RackAwareGoal.
                items:
                  type: string
                type: array
              mode:
                description: Mode is full (the default), add-brokers, remove-brokers
                  or remove-disks.
                type: string
              moveReplicasOffVolumes:
                description: MoveReplicasOffVolumes lists the disks to empty in mode
                  remove-disks.
                items:
                  description: BrokerVolumes names disks of one broker.
                  properties:
                    brokerId:
                      description: BrokerID is the ID of the broker.
                      format: int64
                      type: integer
                    volumeIds:
                      description: VolumeIDs are the IDs of the broker's JBOD volumes.
                      items:
                        format: int64
                        type: integer
                      type: array
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                type: array
              rebalanceDisk:
                description: RebalanceDisk, if true, moves replicas only between the
                  disks of each broker.
                type: boolean
              replicaMovementStrategies:
                description: ReplicaMovementStrategies decide the order in which Cruise
                  Control moves replicas.
                items:
                  type: string
                type: array
              replicationThrottle:
                description: |-
                  ReplicationThrottle limits the bytes per second that each broker sends and receives to move replicas. By default,
                  Sluice's built-in engine adapts the throttle to the cluster's spare bandwidth.
                format: int64
                type: integer
              skipHardGoalCheck:
                description: SkipHardGoalCheck, if true, allows a list of goals that
                  omits some of Cruise Control's hard goals.
                type: boolean
            type: object
            x-kubernetes-preserve-unknown-fields: true
          status:
            description: Status is the observed state.
            properties:
              conditions:
                description: Conditions of the rebalance. Its state, such as ProposalReady,
                  is the type of a condition.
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
              optimizationResult:
                description: OptimizationResult is a summary of the proposal.
                type: object
                x-kubernetes-preserve-unknown-fields: true
              progress:
                description: Progress of the rebalance.
                properties:
                  moved:
                    description: Moved is the percentage of the data that has been
                      moved, such as 42%.
                    type: string
                  rate:
                    description: Rate at which data is being moved, such as 95 MB/s.
                    type: string
                  rebalanceProgressConfigMap:
                    description: RebalanceProgressConfigMap names the ConfigMap with
                      the progress.
                    type: string
                  timeLeft:
                    description: TimeLeft is the estimated remaining time, such as
                      2h10m.
                    type: string
                  waitingFor:
                    description: WaitingFor says why partitions cannot be moved at
                      the moment.
                    type: string
                type: object
                x-kubernetes-preserve-unknown-fields: true
              sessionId:
                description: SessionID identifies the rebalance proposal, or the Cruise
                  Control task.
                type: string
            type: object
            x-kubernetes-preserve-unknown-fields: true
        type: object
        x-kubernetes-preserve-unknown-fields: true
    served: true
    storage: true
    subresources:
      status: {}
