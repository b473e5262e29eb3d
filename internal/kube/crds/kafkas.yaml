apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    helm.sh/resource-policy: keep
  name: kafkas.kafka.strimzi.io
spec:
  group: kafka.strimzi.io
  names:
    categories:
    - strimzi
    kind: Kafka
    listKind: KafkaList
    plural: kafkas
    shortNames:
    - k
    singular: kafka
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: The state of the custom resource
      jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    - description: Warnings related to the custom resource
      jsonPath: .status.conditions[?(@.type=="Warning")].status
      name: Warnings
      type: string
    - description: The Kafka version used by the cluster
      jsonPath: .status.kafkaVersion
      name: Kafka version
      type: string
    - description: The Kafka metadata version used by the cluster
      jsonPath: .status.kafkaMetadataVersion
      name: Metadata version
      type: string
    - description: Reasons of all conditions
      jsonPath: .status.conditions[*].reason
      name: Reasons
      type: string
    - description: Messages of all conditions
      jsonPath: .status.conditions[*].message
      name: Messages
      priority: 1
      type: string
    name: v1
    schema:
      openAPIV3Schema:
        description: Kafka is a Kafka cluster.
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
              clientsCa:
                description: ClientsCA configures the CA that issues client certificates.
                x-kubernetes-preserve-unknown-fields: true
              clusterCa:
                description: ClusterCA configures the CA that issues the certificates
                  of the nodes.
                x-kubernetes-preserve-unknown-fields: true
              cruiseControl:
                description: CruiseControl configures Cruise Control.
                properties:
                  apiUsers:
                    description: APIUsers are additional users of Cruise Control's
                      REST API.
                    x-kubernetes-preserve-unknown-fields: true
                  autoRebalance:
                    description: AutoRebalance lists the rebalances that start automatically,
                      such as after a scale-up.
                    items:
                      description: AutoRebalance enables one mode of automatic rebalancing.
                      properties:
                        mode:
                          description: Mode is add-brokers (after a scale-up), remove-brokers
                            (before a scale-down) or imbalance (when load is uneven).
                          type: string
                        template:
                          description: Template names a KafkaRebalance whose spec
                            the automatic rebalance copies.
                          properties:
                            name:
                              description: Name of the KafkaRebalance.
                              type: string
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    type: array
                  config:
                    description: Config holds Cruise Control's configuration properties.
                    x-kubernetes-preserve-unknown-fields: true
                  jvmOptions:
                    description: JVMOptions configure Cruise Control's JVM.
                    x-kubernetes-preserve-unknown-fields: true
                  logging:
                    description: Logging configures Cruise Control's log levels.
                    x-kubernetes-preserve-unknown-fields: true
                  metricsConfig:
                    description: MetricsConfig configures Cruise Control's metrics
                      exporter.
                    x-kubernetes-preserve-unknown-fields: true
                  resources:
                    description: Resources of the Cruise Control container.
                    x-kubernetes-preserve-unknown-fields: true
                  template:
                    description: Template customizes the generated resources.
                    properties:
                      container:
                        description: Container customizes the Kafka Exporter's container.
                        x-kubernetes-preserve-unknown-fields: true
                      cruiseControlContainer:
                        description: CruiseControlContainer customizes Cruise Control's
                          container.
                        x-kubernetes-preserve-unknown-fields: true
                      pod:
                        description: Pod customizes the component's pod.
                        properties:
                          metadata:
                            description: Metadata of the pod.
                            x-kubernetes-preserve-unknown-fields: true
                          templatedVolumes:
                            description: TemplatedVolumes are not supported here.
                              The field exists so that Sluice can reject them.
                            x-kubernetes-preserve-unknown-fields: true
                          volumes:
                            description: Volumes are additional volumes of the pod.
                            x-kubernetes-preserve-unknown-fields: true
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      topicOperatorContainer:
                        description: TopicOperatorContainer customizes the Topic Operator's
                          container.
                        x-kubernetes-preserve-unknown-fields: true
                      userOperatorContainer:
                        description: UserOperatorContainer customizes the User Operator's
                          container.
                        x-kubernetes-preserve-unknown-fields: true
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                type: object
                x-kubernetes-preserve-unknown-fields: true
              entityOperator:
                description: EntityOperator configures Strimzi's topic and user operators.
                properties:
                  template:
                    description: Template customizes the generated resources.
                    properties:
                      container:
                        description: Container customizes the Kafka Exporter's container.
                        x-kubernetes-preserve-unknown-fields: true
                      cruiseControlContainer:
                        description: CruiseControlContainer customizes Cruise Control's
                          container.
                        x-kubernetes-preserve-unknown-fields: true
                      pod:
                        description: Pod customizes the component's pod.
                        properties:
                          metadata:
                            description: Metadata of the pod.
                            x-kubernetes-preserve-unknown-fields: true
                          templatedVolumes:
                            description: TemplatedVolumes are not supported here.
                              The field exists so that Sluice can reject them.
                            x-kubernetes-preserve-unknown-fields: true
                          volumes:
                            description: Volumes are additional volumes of the pod.
                            x-kubernetes-preserve-unknown-fields: true
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      topicOperatorContainer:
                        description: TopicOperatorContainer customizes the Topic Operator's
                          container.
                        x-kubernetes-preserve-unknown-fields: true
                      userOperatorContainer:
                        description: UserOperatorContainer customizes the User Operator's
                          container.
                        x-kubernetes-preserve-unknown-fields: true
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                  topicOperator:
                    description: TopicOperator, if set, makes Strimzi run its Topic
                      Operator.
                    x-kubernetes-preserve-unknown-fields: true
                  userOperator:
                    description: |-
                      UserOperator, if set, makes Strimzi run its User Operator. In a cluster that Sluice runs, it provides a
                      certificate and network access for a User Operator that you deploy yourself.
                    x-kubernetes-preserve-unknown-fields: true
                type: object
                x-kubernetes-preserve-unknown-fields: true
              kafka:
                description: 'Kafka configures the Kafka nodes: the brokers and controllers.'
                properties:
                  authorization:
                    description: Authorization configures how clients are authorized.
                    x-kubernetes-preserve-unknown-fields: true
                  brokerRackInitImage:
                    description: BrokerRackInitImage is the image of Strimzi's init
                      container that looks up the rack.
                    x-kubernetes-preserve-unknown-fields: true
                  config:
                    description: Config holds broker configs, such as min.insync.replicas.
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                  image:
                    description: Image is the container image of the Kafka nodes.
                    type: string
                  jmxOptions:
                    description: JMXOptions configure the nodes' JMX port.
                    x-kubernetes-preserve-unknown-fields: true
                  jvmOptions:
                    description: JVMOptions configure the JVM of the nodes. If a KafkaNodePool
                      sets jvmOptions, its nodes ignore this field.
                    properties:
                      -XX:
                        description: |-
                          XX maps the names of -XX options to their values. Use true or false to turn a flag on or off. Setting any option drops
                          all of the default -XX options.
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      -Xms:
                        description: Xms is the initial heap size, such as 2g.
                        type: string
                      -Xmx:
                        description: Xmx is the maximum heap size, such as 2g.
                        type: string
                      gcLoggingEnabled:
                        description: GCLoggingEnabled enables garbage collection logging.
                        type: boolean
                      javaSystemProperties:
                        description: JavaSystemProperties are passed to the JVM as
                          -D options.
                        items:
                          description: SystemProperty is a Java system property.
                          properties:
                            name:
                              description: Name of the property.
                              type: string
                            value:
                              description: Value of the property.
                              type: string
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                        type: array
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                  listeners:
                    description: Listeners are the endpoints that clients connect
                      to.
                    items:
                      description: KafkaListener is an endpoint that clients connect
                        to.
                      properties:
                        authentication:
                          description: Authentication configures how clients authenticate.
                          x-kubernetes-preserve-unknown-fields: true
                        configuration:
                          description: Configuration holds further settings of the
                            listener.
                          x-kubernetes-preserve-unknown-fields: true
                        name:
                          description: Name of the listener. It must be unique in
                            the Kafka cluster.
                          type: string
                        networkPolicyPeers:
                          description: NetworkPolicyPeers are the clients that the
                            NetworkPolicy lets connect.
                          x-kubernetes-preserve-unknown-fields: true
                        port:
                          description: Port of the listener inside Kubernetes. It
                            must be unique in the Kafka cluster.
                          format: int64
                          type: integer
                        tls:
                          description: TLS, if true, encrypts the listener's connections.
                          type: boolean
                        type:
                          description: Type is internal, cluster-ip, nodeport, loadbalancer,
                            ingress or route.
                          type: string
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    type: array
                  livenessProbe:
                    description: LivenessProbe of the nodes.
                    x-kubernetes-preserve-unknown-fields: true
                  logging:
                    description: Logging configures the nodes' log levels.
                    x-kubernetes-preserve-unknown-fields: true
                  metadataVersion:
                    description: MetadataVersion is the KRaft metadata version (metadata.version)
                      that the cluster should use.
                    type: string
                  metricsConfig:
                    description: MetricsConfig configures a metrics exporter in the
                      nodes.
                    x-kubernetes-preserve-unknown-fields: true
                  quotas:
                    description: Quotas configure a quota plugin.
                    x-kubernetes-preserve-unknown-fields: true
                  rack:
                    description: Rack says how a broker finds its rack (broker.rack).
                    properties:
                      envVarName:
                        description: EnvVarName is the environment variable that holds
                          the rack, if type is environment-variable.
                        x-kubernetes-preserve-unknown-fields: true
                      topologyKey:
                        description: TopologyKey is the Kubernetes node label whose
                          value is the rack, such as topology.kubernetes.io/zone.
                        type: string
                      type:
                        description: Type is topology-label (the default) or environment-variable.
                        type: string
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                  readinessProbe:
                    description: ReadinessProbe of the nodes.
                    x-kubernetes-preserve-unknown-fields: true
                  template:
                    description: |-
                      Template customizes the generated resources. If a KafkaNodePool sets template.pod, its nodes ignore the template.pod
                      here.
                    properties:
                      bootstrapService:
                        description: BootstrapService customizes the Service that
                          clients first connect to.
                        properties:
                          ipFamilies:
                            description: IPFamilies are IPv4, IPv6 or both.
                            items:
                              type: string
                            type: array
                          ipFamilyPolicy:
                            description: IPFamilyPolicy is SingleStack, PreferDualStack
                              or RequireDualStack.
                            type: string
                          metadata:
                            description: Metadata of the object.
                            properties:
                              annotations:
                                description: Annotations to add. They cannot override
                                  the operator's own annotations.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                              labels:
                                description: Labels to add. They cannot override the
                                  operator's own labels.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      brokersService:
                        description: BrokersService customizes the headless Service
                          that gives pods their DNS names.
                        properties:
                          ipFamilies:
                            description: IPFamilies are IPv4, IPv6 or both.
                            items:
                              type: string
                            type: array
                          ipFamilyPolicy:
                            description: IPFamilyPolicy is SingleStack, PreferDualStack
                              or RequireDualStack.
                            type: string
                          metadata:
                            description: Metadata of the object.
                            properties:
                              annotations:
                                description: Annotations to add. They cannot override
                                  the operator's own annotations.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                              labels:
                                description: Labels to add. They cannot override the
                                  operator's own labels.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      clusterCaCert:
                        description: ClusterCACert customizes the Secret with the
                          cluster CA certificate.
                        x-kubernetes-preserve-unknown-fields: true
                      clusterRoleBinding:
                        description: ClusterRoleBinding customizes the binding that
                          lets pods look up their rack.
                        x-kubernetes-preserve-unknown-fields: true
                      externalBootstrapIngress:
                        description: ExternalBootstrapIngress customizes bootstrap
                          Ingresses.
                        x-kubernetes-preserve-unknown-fields: true
                      externalBootstrapRoute:
                        description: ExternalBootstrapRoute customizes OpenShift bootstrap
                          Routes.
                        x-kubernetes-preserve-unknown-fields: true
                      externalBootstrapService:
                        description: ExternalBootstrapService customizes external
                          bootstrap Services.
                        x-kubernetes-preserve-unknown-fields: true
                      initContainer:
                        description: InitContainer customizes Strimzi's kafka-init
                          container.
                        properties:
                          env:
                            description: Env lists additional environment variables.
                              They cannot override the variables that Sluice sets.
                            items:
                              x-kubernetes-preserve-unknown-fields: true
                            type: array
                          securityContext:
                            description: |-
                              SecurityContext of the container. In pods that Sluice creates, unset fields default to the values that the restricted Pod
                              Security Standard requires.
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                          volumeMounts:
                            description: VolumeMounts are added to the container.
                            items:
                              description: VolumeMount describes a mounting of a Volume
                                within a container.
                              properties:
                                bindMountOptions:
                                  description: |-
                                    bindMountOptions is the list of additional bind mount options to apply when
                                    mounting this volume into the container. Allowed values are noexec,
                                    nodev, and nosuid. These are Linux mount options and have no effect on
                                    Windows nodes.
                                    This field is not supported with image volumes.
                                    This is an alpha field and requires enabling the VolumeBindMountOptions feature gate.
                                  items:
                                    type: string
                                  type: array
                                mountPath:
                                  description: Path within the container at which
                                    the volume should be mounted.
                                  type: string
                                mountPropagation:
                                  description: |-
                                    mountPropagation determines how mounts are propagated from the host
                                    to container and the other way around.
                                    When not set, MountPropagationNone is used.
                                    This field is beta in 1.10.
                                    When RecursiveReadOnly is set to IfPossible or to Enabled, MountPropagation must be None or unspecified
                                    (which defaults to None).
                                  type: string
                                name:
                                  description: This must match the Name of a Volume.
                                  type: string
                                readOnly:
                                  description: |-
                                    Mounted read-only if true, read-write otherwise (false or unspecified).
                                    Defaults to false.
                                  type: boolean
                                recursiveReadOnly:
                                  description: |-
                                    RecursiveReadOnly specifies whether read-only mounts should be handled
                                    recursively.

                                    If ReadOnly is false, this field has no meaning and must be unspecified.

                                    If ReadOnly is true, and this field is set to Disabled, the mount is not made
                                    recursively read-only.  If this field is set to IfPossible, the mount is made
                                    recursively read-only, if it is supported by the container runtime.  If this
                                    field is set to Enabled, the mount is made recursively read-only if it is
                                    supported by the container runtime, otherwise the pod will not be started and
                                    an error will be generated to indicate the reason.

                                    If this field is set to IfPossible or Enabled, MountPropagation must be set to
                                    None (or be unspecified, which defaults to None).

                                    If this field is not specified, it is treated as an equivalent of Disabled.
                                  type: string
                                subPath:
                                  description: |-
                                    Path within the volume from which the container's volume should be mounted.
                                    Defaults to "" (volume's root).
                                  type: string
                                subPathExpr:
                                  description: |-
                                    Expanded path within the volume from which the container's volume should be mounted.
                                    Behaves similarly to SubPath but environment variable references $(VAR_NAME) are expanded using the container's environment.
                                    Defaults to "" (volume's root).
                                    SubPathExpr and SubPath are mutually exclusive.
                                  type: string
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                            type: array
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      jmxSecret:
                        description: JMXSecret customizes the Secret with the JMX
                          credentials.
                        x-kubernetes-preserve-unknown-fields: true
                      kafkaContainer:
                        description: KafkaContainer customizes the container named
                          kafka.
                        properties:
                          env:
                            description: Env lists additional environment variables.
                              They cannot override the variables that Sluice sets.
                            items:
                              x-kubernetes-preserve-unknown-fields: true
                            type: array
                          securityContext:
                            description: |-
                              SecurityContext of the container. In pods that Sluice creates, unset fields default to the values that the restricted Pod
                              Security Standard requires.
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                          volumeMounts:
                            description: VolumeMounts are added to the container.
                            items:
                              description: VolumeMount describes a mounting of a Volume
                                within a container.
                              properties:
                                bindMountOptions:
                                  description: |-
                                    bindMountOptions is the list of additional bind mount options to apply when
                                    mounting this volume into the container. Allowed values are noexec,
                                    nodev, and nosuid. These are Linux mount options and have no effect on
                                    Windows nodes.
                                    This field is not supported with image volumes.
                                    This is an alpha field and requires enabling the VolumeBindMountOptions feature gate.
                                  items:
                                    type: string
                                  type: array
                                mountPath:
                                  description: Path within the container at which
                                    the volume should be mounted.
                                  type: string
                                mountPropagation:
                                  description: |-
                                    mountPropagation determines how mounts are propagated from the host
                                    to container and the other way around.
                                    When not set, MountPropagationNone is used.
                                    This field is beta in 1.10.
                                    When RecursiveReadOnly is set to IfPossible or to Enabled, MountPropagation must be None or unspecified
                                    (which defaults to None).
                                  type: string
                                name:
                                  description: This must match the Name of a Volume.
                                  type: string
                                readOnly:
                                  description: |-
                                    Mounted read-only if true, read-write otherwise (false or unspecified).
                                    Defaults to false.
                                  type: boolean
                                recursiveReadOnly:
                                  description: |-
                                    RecursiveReadOnly specifies whether read-only mounts should be handled
                                    recursively.

                                    If ReadOnly is false, this field has no meaning and must be unspecified.

                                    If ReadOnly is true, and this field is set to Disabled, the mount is not made
                                    recursively read-only.  If this field is set to IfPossible, the mount is made
                                    recursively read-only, if it is supported by the container runtime.  If this
                                    field is set to Enabled, the mount is made recursively read-only if it is
                                    supported by the container runtime, otherwise the pod will not be started and
                                    an error will be generated to indicate the reason.

                                    If this field is set to IfPossible or Enabled, MountPropagation must be set to
                                    None (or be unspecified, which defaults to None).

                                    If this field is not specified, it is treated as an equivalent of Disabled.
                                  type: string
                                subPath:
                                  description: |-
                                    Path within the volume from which the container's volume should be mounted.
                                    Defaults to "" (volume's root).
                                  type: string
                                subPathExpr:
                                  description: |-
                                    Expanded path within the volume from which the container's volume should be mounted.
                                    Behaves similarly to SubPath but environment variable references $(VAR_NAME) are expanded using the container's environment.
                                    Defaults to "" (volume's root).
                                    SubPathExpr and SubPath are mutually exclusive.
                                  type: string
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                            type: array
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      perPodIngress:
                        description: PerPodIngress customizes each broker's Ingresses.
                        x-kubernetes-preserve-unknown-fields: true
                      perPodRoute:
                        description: PerPodRoute customizes each broker's Routes.
                        x-kubernetes-preserve-unknown-fields: true
                      perPodService:
                        description: PerPodService customizes each broker's external
                          Services.
                        x-kubernetes-preserve-unknown-fields: true
                      persistentVolumeClaim:
                        description: PersistentVolumeClaim customizes the nodes' PVCs.
                        properties:
                          metadata:
                            description: Metadata of the object.
                            properties:
                              annotations:
                                description: Annotations to add. They cannot override
                                  the operator's own annotations.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                              labels:
                                description: Labels to add. They cannot override the
                                  operator's own labels.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      pod:
                        description: Pod customizes the Kafka pods.
                        properties:
                          affinity:
                            description: Affinity of the pod, as in a pod spec.
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                          dnsConfig:
                            description: DNSConfig of the pod, as in a pod spec.
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                          dnsPolicy:
                            description: DNSPolicy of the pod.
                            type: string
                          enableServiceLinks:
                            description: EnableServiceLinks adds environment variables
                              for the Services in the namespace.
                            type: boolean
                          hostAliases:
                            description: HostAliases are entries for /etc/hosts, as
                              in a pod spec.
                            items:
                              x-kubernetes-preserve-unknown-fields: true
                            type: array
                          hostUsers:
                            description: HostUsers, if false, runs the pod in its
                              own user namespace.
                            type: boolean
                          imagePullSecrets:
                            description: ImagePullSecrets name the Secrets for pulling
                              images, as in a pod spec.
                            items:
                              x-kubernetes-preserve-unknown-fields: true
                            type: array
                          metadata:
                            description: Metadata of the pod.
                            properties:
                              annotations:
                                description: Annotations to add. They cannot override
                                  the operator's own annotations.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                              labels:
                                description: Labels to add. They cannot override the
                                  operator's own labels.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                          priorityClassName:
                            description: PriorityClassName of the pod.
                            type: string
                          schedulerName:
                            description: SchedulerName of the pod.
                            type: string
                          securityContext:
                            description: |-
                              SecurityContext of the pod, as in a pod spec. In pods that Sluice creates, unset fields default to the values that the
                              restricted Pod Security Standard requires.
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                          templatedVolumes:
                            description: |-
                              TemplatedVolumes are additional volumes that differ between pods. The placeholders {nodeId} and {nodePodName} stand for
                              each pod's node ID and name.
                            items:
                              description: |-
                                TemplatedVolume is a volume whose source differs between pods: the placeholders {nodeId} and {nodePodName} are replaced for
                                each pod. Set exactly one of secret, configMap and persistentVolumeClaim.
                              properties:
                                configMap:
                                  description: ConfigMap to mount. Its name, and the
                                    keys and paths of its items, may contain placeholders.
                                  properties:
                                    defaultMode:
                                      description: |-
                                        defaultMode is optional: mode bits used to set permissions on created files by default.
                                        Must be an octal value between 0000 and 0777 or a decimal value between 0 and 511.
                                        YAML accepts both octal and decimal values, JSON requires decimal values for mode bits.
                                        Defaults to 0644.
                                        Directories within the path are not affected by this setting.
                                        This might be in conflict with other options that affect the file
                                        mode, like fsGroup, and the result can be other mode bits set.
                                      type: integer
                                    defaultUser:
                                      description: |-
                                        defaultUser is Optional: The owner UID of the created files by default.
                                        The defaultUser field is only used as a fallback when the item-level user field is unset.
                                        (Alpha) This field requires the AtomicWriteVolumeUserFields feature gate to be enabled.
                                      format: int64
                                      type: integer
                                    items:
                                      description: |-
                                        items if unspecified, each key-value pair in the Data field of the referenced
                                        ConfigMap will be projected into the volume as a file whose name is the
                                        key and content is the value. If specified, the listed keys will be
                                        projected into the specified paths, and unlisted keys will not be
                                        present. If a key is specified which is not present in the ConfigMap,
                                        the volume setup will error unless it is marked optional. Paths must be
                                        relative and may not contain the '..' path or start with '..'.
                                      items:
                                        description: Maps a string key to a path within
                                          a volume.
                                        properties:
                                          key:
                                            description: key is the key to project.
                                            type: string
                                          mode:
                                            description: |-
                                              mode is Optional: mode bits used to set permissions on this file.
                                              Must be an octal value between 0000 and 0777 or a decimal value between 0 and 511.
                                              YAML accepts both octal and decimal values, JSON requires decimal values for mode bits.
                                              If not specified, the volume defaultMode will be used.
                                              This might be in conflict with other options that affect the file
                                              mode, like fsGroup, and the result can be other mode bits set.
                                            type: integer
                                          path:
                                            description: |-
                                              path is the relative path of the file to map the key to.
                                              May not be an absolute path.
                                              May not contain the path element '..'.
                                              May not start with the string '..'.
                                            type: string
                                          user:
                                            description: |-
                                              user is Optional: The owner UID of the created file.
                                              If specified, the item-level user field takes precedence over defaultUser.
                                              (Alpha) This field requires the AtomicWriteVolumeUserFields feature gate to be enabled.
                                            format: int64
                                            type: integer
                                        type: object
                                        x-kubernetes-preserve-unknown-fields: true
                                      type: array
                                    name:
                                      description: |-
                                        Name of the referent.
                                        This field is effectively required, but due to backwards compatibility is
                                        allowed to be empty. Instances of this type with an empty value here are
                                        almost certainly wrong.
                                        More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names
                                      type: string
                                    optional:
                                      description: optional specify whether the ConfigMap
                                        or its keys must be defined
                                      type: boolean
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                csi:
                                  description: CSI is not supported here. The field
                                    exists so that Sluice can reject it.
                                  x-kubernetes-preserve-unknown-fields: true
                                emptyDir:
                                  description: EmptyDir is not supported here. The
                                    field exists so that Sluice can reject it.
                                  x-kubernetes-preserve-unknown-fields: true
                                image:
                                  description: Image is not supported here. The field
                                    exists so that Sluice can reject it.
                                  x-kubernetes-preserve-unknown-fields: true
                                name:
                                  description: Name of the volume, the same in every
                                    pod.
                                  type: string
                                persistentVolumeClaim:
                                  description: PersistentVolumeClaim to mount. Its
                                    claimName may contain placeholders.
                                  properties:
                                    claimName:
                                      description: |-
                                        claimName is the name of a PersistentVolumeClaim in the same namespace as the pod using this volume.
                                        More info: https://kubernetes.io/docs/concepts/storage/persistent-volumes#persistentvolumeclaims
                                      type: string
                                    readOnly:
                                      description: |-
                                        readOnly Will force the ReadOnly setting in VolumeMounts.
                                        Default false.
                                      type: boolean
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                secret:
                                  description: Secret to mount. Its name, and the
                                    keys and paths of its items, may contain placeholders.
                                  properties:
                                    defaultMode:
                                      description: |-
                                        defaultMode is Optional: mode bits used to set permissions on created files by default.
                                        Must be an octal value between 0000 and 0777 or a decimal value between 0 and 511.
                                        YAML accepts both octal and decimal values, JSON requires decimal values
                                        for mode bits. Defaults to 0644.
                                        Directories within the path are not affected by this setting.
                                        This might be in conflict with other options that affect the file
                                        mode, like fsGroup, and the result can be other mode bits set.
                                      type: integer
                                    defaultUser:
                                      description: |-
                                        defaultUser is Optional: The owner UID of the created files by default.
                                        The defaultUser field is only used as a fallback when the item-level user field is unset.
                                        (Alpha) This field requires the AtomicWriteVolumeUserFields feature gate to be enabled.
                                      format: int64
                                      type: integer
                                    items:
                                      description: |-
                                        items If unspecified, each key-value pair in the Data field of the referenced
                                        Secret will be projected into the volume as a file whose name is the
                                        key and content is the value. If specified, the listed keys will be
                                        projected into the specified paths, and unlisted keys will not be
                                        present. If a key is specified which is not present in the Secret,
                                        the volume setup will error unless it is marked optional. Paths must be
                                        relative and may not contain the '..' path or start with '..'.
                                      items:
                                        description: Maps a string key to a path within
                                          a volume.
                                        properties:
                                          key:
                                            description: key is the key to project.
                                            type: string
                                          mode:
                                            description: |-
                                              mode is Optional: mode bits used to set permissions on this file.
                                              Must be an octal value between 0000 and 0777 or a decimal value between 0 and 511.
                                              YAML accepts both octal and decimal values, JSON requires decimal values for mode bits.
                                              If not specified, the volume defaultMode will be used.
                                              This might be in conflict with other options that affect the file
                                              mode, like fsGroup, and the result can be other mode bits set.
                                            type: integer
                                          path:
                                            description: |-
                                              path is the relative path of the file to map the key to.
                                              May not be an absolute path.
                                              May not contain the path element '..'.
                                              May not start with the string '..'.
                                            type: string
                                          user:
                                            description: |-
                                              user is Optional: The owner UID of the created file.
                                              If specified, the item-level user field takes precedence over defaultUser.
                                              (Alpha) This field requires the AtomicWriteVolumeUserFields feature gate to be enabled.
                                            format: int64
                                            type: integer
                                        type: object
                                        x-kubernetes-preserve-unknown-fields: true
                                      type: array
                                    optional:
                                      description: optional field specify whether
                                        the Secret or its keys must be defined
                                      type: boolean
                                    secretName:
                                      description: |-
                                        secretName is the name of the secret in the pod's namespace to use.
                                        More info: https://kubernetes.io/docs/concepts/storage/volumes#secret
                                      type: string
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                            type: array
                          terminationGracePeriodSeconds:
                            description: TerminationGracePeriodSeconds is how long
                              the pod may take to stop. The default is 30.
                            format: int64
                            type: integer
                          tmpDirSizeLimit:
                            description: TmpDirSizeLimit is the size limit of /tmp,
                              such as 100Mi.
                            type: string
                          tolerations:
                            description: Tolerations of the pod, as in a pod spec.
                            items:
                              x-kubernetes-preserve-unknown-fields: true
                            type: array
                          topologySpreadConstraints:
                            description: TopologySpreadConstraints of the pod, as
                              in a pod spec.
                            items:
                              x-kubernetes-preserve-unknown-fields: true
                            type: array
                          volumes:
                            description: Volumes are additional volumes that are the
                              same in every pod.
                            items:
                              description: AdditionalVolume is a volume that is the
                                same in every pod.
                              properties:
                                configMap:
                                  description: ConfigMap to mount.
                                  properties:
                                    defaultMode:
                                      description: |-
                                        defaultMode is optional: mode bits used to set permissions on created files by default.
                                        Must be an octal value between 0000 and 0777 or a decimal value between 0 and 511.
                                        YAML accepts both octal and decimal values, JSON requires decimal values for mode bits.
                                        Defaults to 0644.
                                        Directories within the path are not affected by this setting.
                                        This might be in conflict with other options that affect the file
                                        mode, like fsGroup, and the result can be other mode bits set.
                                      type: integer
                                    defaultUser:
                                      description: |-
                                        defaultUser is Optional: The owner UID of the created files by default.
                                        The defaultUser field is only used as a fallback when the item-level user field is unset.
                                        (Alpha) This field requires the AtomicWriteVolumeUserFields feature gate to be enabled.
                                      format: int64
                                      type: integer
                                    items:
                                      description: |-
                                        items if unspecified, each key-value pair in the Data field of the referenced
                                        ConfigMap will be projected into the volume as a file whose name is the
                                        key and content is the value. If specified, the listed keys will be
                                        projected into the specified paths, and unlisted keys will not be
                                        present. If a key is specified which is not present in the ConfigMap,
                                        the volume setup will error unless it is marked optional. Paths must be
                                        relative and may not contain the '..' path or start with '..'.
                                      items:
                                        description: Maps a string key to a path within
                                          a volume.
                                        properties:
                                          key:
                                            description: key is the key to project.
                                            type: string
                                          mode:
                                            description: |-
                                              mode is Optional: mode bits used to set permissions on this file.
                                              Must be an octal value between 0000 and 0777 or a decimal value between 0 and 511.
                                              YAML accepts both octal and decimal values, JSON requires decimal values for mode bits.
                                              If not specified, the volume defaultMode will be used.
                                              This might be in conflict with other options that affect the file
                                              mode, like fsGroup, and the result can be other mode bits set.
                                            type: integer
                                          path:
                                            description: |-
                                              path is the relative path of the file to map the key to.
                                              May not be an absolute path.
                                              May not contain the path element '..'.
                                              May not start with the string '..'.
                                            type: string
                                          user:
                                            description: |-
                                              user is Optional: The owner UID of the created file.
                                              If specified, the item-level user field takes precedence over defaultUser.
                                              (Alpha) This field requires the AtomicWriteVolumeUserFields feature gate to be enabled.
                                            format: int64
                                            type: integer
                                        type: object
                                        x-kubernetes-preserve-unknown-fields: true
                                      type: array
                                    name:
                                      description: |-
                                        Name of the referent.
                                        This field is effectively required, but due to backwards compatibility is
                                        allowed to be empty. Instances of this type with an empty value here are
                                        almost certainly wrong.
                                        More info: https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names
                                      type: string
                                    optional:
                                      description: optional specify whether the ConfigMap
                                        or its keys must be defined
                                      type: boolean
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                csi:
                                  description: CSI volume to mount.
                                  x-kubernetes-preserve-unknown-fields: true
                                emptyDir:
                                  description: EmptyDir to mount.
                                  x-kubernetes-preserve-unknown-fields: true
                                image:
                                  description: Image volume to mount.
                                  x-kubernetes-preserve-unknown-fields: true
                                name:
                                  description: Name of the volume, which volumeMounts
                                    refer to.
                                  type: string
                                persistentVolumeClaim:
                                  description: PersistentVolumeClaim to mount.
                                  properties:
                                    claimName:
                                      description: |-
                                        claimName is the name of a PersistentVolumeClaim in the same namespace as the pod using this volume.
                                        More info: https://kubernetes.io/docs/concepts/storage/persistent-volumes#persistentvolumeclaims
                                      type: string
                                    readOnly:
                                      description: |-
                                        readOnly Will force the ReadOnly setting in VolumeMounts.
                                        Default false.
                                      type: boolean
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                                secret:
                                  description: Secret to mount.
                                  properties:
                                    defaultMode:
                                      description: |-
                                        defaultMode is Optional: mode bits used to set permissions on created files by default.
                                        Must be an octal value between 0000 and 0777 or a decimal value between 0 and 511.
                                        YAML accepts both octal and decimal values, JSON requires decimal values
                                        for mode bits. Defaults to 0644.
                                        Directories within the path are not affected by this setting.
                                        This might be in conflict with other options that affect the file
                                        mode, like fsGroup, and the result can be other mode bits set.
                                      type: integer
                                    defaultUser:
                                      description: |-
                                        defaultUser is Optional: The owner UID of the created files by default.
                                        The defaultUser field is only used as a fallback when the item-level user field is unset.
                                        (Alpha) This field requires the AtomicWriteVolumeUserFields feature gate to be enabled.
                                      format: int64
                                      type: integer
                                    items:
                                      description: |-
                                        items If unspecified, each key-value pair in the Data field of the referenced
                                        Secret will be projected into the volume as a file whose name is the
                                        key and content is the value. If specified, the listed keys will be
                                        projected into the specified paths, and unlisted keys will not be
                                        present. If a key is specified which is not present in the Secret,
                                        the volume setup will error unless it is marked optional. Paths must be
                                        relative and may not contain the '..' path or start with '..'.
                                      items:
                                        description: Maps a string key to a path within
                                          a volume.
                                        properties:
                                          key:
                                            description: key is the key to project.
                                            type: string
                                          mode:
                                            description: |-
                                              mode is Optional: mode bits used to set permissions on this file.
                                              Must be an octal value between 0000 and 0777 or a decimal value between 0 and 511.
                                              YAML accepts both octal and decimal values, JSON requires decimal values for mode bits.
                                              If not specified, the volume defaultMode will be used.
                                              This might be in conflict with other options that affect the file
                                              mode, like fsGroup, and the result can be other mode bits set.
                                            type: integer
                                          path:
                                            description: |-
                                              path is the relative path of the file to map the key to.
                                              May not be an absolute path.
                                              May not contain the path element '..'.
                                              May not start with the string '..'.
                                            type: string
                                          user:
                                            description: |-
                                              user is Optional: The owner UID of the created file.
                                              If specified, the item-level user field takes precedence over defaultUser.
                                              (Alpha) This field requires the AtomicWriteVolumeUserFields feature gate to be enabled.
                                            format: int64
                                            type: integer
                                        type: object
                                        x-kubernetes-preserve-unknown-fields: true
                                      type: array
                                    optional:
                                      description: optional field specify whether
                                        the Secret or its keys must be defined
                                      type: boolean
                                    secretName:
                                      description: |-
                                        secretName is the name of the secret in the pod's namespace to use.
                                        More info: https://kubernetes.io/docs/concepts/storage/volumes#secret
                                      type: string
                                  type: object
                                  x-kubernetes-preserve-unknown-fields: true
                              type: object
                              x-kubernetes-preserve-unknown-fields: true
                            type: array
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      podDisruptionBudget:
                        description: PodDisruptionBudget customizes the nodes' PDB.
                        properties:
                          maxUnavailable:
                            description: MaxUnavailable is how many pods may be unavailable
                              at the same time.
                            x-kubernetes-preserve-unknown-fields: true
                          metadata:
                            description: Metadata of the object.
                            properties:
                              annotations:
                                description: Annotations to add. They cannot override
                                  the operator's own annotations.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                              labels:
                                description: Labels to add. They cannot override the
                                  operator's own labels.
                                type: object
                                x-kubernetes-preserve-unknown-fields: true
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      podSet:
                        description: PodSet customizes the StrimziPodSet.
                        x-kubernetes-preserve-unknown-fields: true
                      serviceAccount:
                        description: ServiceAccount customizes the pods' ServiceAccount.
                        x-kubernetes-preserve-unknown-fields: true
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                  tieredStorage:
                    description: TieredStorage configures a remote storage manager.
                    x-kubernetes-preserve-unknown-fields: true
                  version:
                    description: Version of Kafka. The default is the newest supported
                      version.
                    type: string
                type: object
                x-kubernetes-preserve-unknown-fields: true
              kafkaExporter:
                description: KafkaExporter configures the Kafka Exporter.
                properties:
                  resources:
                    description: Resources of the Kafka Exporter container.
                    x-kubernetes-preserve-unknown-fields: true
                  template:
                    description: Template customizes the generated resources.
                    properties:
                      container:
                        description: Container customizes the Kafka Exporter's container.
                        x-kubernetes-preserve-unknown-fields: true
                      cruiseControlContainer:
                        description: CruiseControlContainer customizes Cruise Control's
                          container.
                        x-kubernetes-preserve-unknown-fields: true
                      pod:
                        description: Pod customizes the component's pod.
                        properties:
                          metadata:
                            description: Metadata of the pod.
                            x-kubernetes-preserve-unknown-fields: true
                          templatedVolumes:
                            description: TemplatedVolumes are not supported here.
                              The field exists so that Sluice can reject them.
                            x-kubernetes-preserve-unknown-fields: true
                          volumes:
                            description: Volumes are additional volumes of the pod.
                            x-kubernetes-preserve-unknown-fields: true
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      topicOperatorContainer:
                        description: TopicOperatorContainer customizes the Topic Operator's
                          container.
                        x-kubernetes-preserve-unknown-fields: true
                      userOperatorContainer:
                        description: UserOperatorContainer customizes the User Operator's
                          container.
                        x-kubernetes-preserve-unknown-fields: true
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                type: object
                x-kubernetes-preserve-unknown-fields: true
              maintenanceTimeWindows:
                description: MaintenanceTimeWindows are cron expressions that limit
                  when an automatic rebalance of mode imbalance may start.
                x-kubernetes-preserve-unknown-fields: true
            type: object
            x-kubernetes-preserve-unknown-fields: true
          status:
            description: Status is the observed state.
            properties:
              autoRebalance:
                description: AutoRebalance is the state of automatic rebalancing.
                properties:
                  lastTransitionTime:
                    description: LastTransitionTime is when a rebalance last began
                      or ended.
                    type: string
                  modes:
                    description: Modes lists the automatic rebalances that are running
                      or waiting.
                    items:
                      description: AutoRebalanceModeStatus is an automatic rebalance
                        that is running or waiting.
                      properties:
                        brokers:
                          description: Brokers are the IDs of the brokers to fill
                            or to empty.
                          items:
                            format: int64
                            type: integer
                          type: array
                        mode:
                          description: Mode is add-brokers or remove-brokers.
                          type: string
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    type: array
                  state:
                    description: State is Idle, RebalanceOnScaleDown or RebalanceOnScaleUp.
                    type: string
                type: object
                x-kubernetes-preserve-unknown-fields: true
              clusterId:
                description: ClusterID is Kafka's own cluster ID.
                type: string
              conditions:
                description: Conditions of the cluster.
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
              kafkaMetadataVersion:
                description: KafkaMetadataVersion is the KRaft metadata version in
                  use.
                type: string
              kafkaNodePools:
                description: KafkaNodePools lists the cluster's node pools.
                items:
                  description: UsedNodePool names one of the cluster's KafkaNodePools,
                    in the same namespace.
                  properties:
                    name:
                      description: Name of the KafkaNodePool.
                      type: string
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                type: array
              kafkaVersion:
                description: KafkaVersion is the Kafka version in use.
                type: string
              listeners:
                description: Listeners lists the addresses of each listener.
                items:
                  description: ListenerStatus has the addresses of a listener.
                  properties:
                    addresses:
                      description: Addresses of the listener.
                      items:
                        description: ListenerAddress is one address of a listener.
                        properties:
                          host:
                            description: Host is a DNS name or an IP address.
                            type: string
                          port:
                            description: Port of the listener.
                            format: int64
                            type: integer
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      type: array
                    bootstrapServers:
                      description: BootstrapServers is a comma-separated list of host:port.
                      type: string
                    certificates:
                      description: Certificates are the CA certificates, in PEM format,
                        that clients of a TLS listener must trust.
                      items:
                        type: string
                      type: array
                    name:
                      description: Name of the listener.
                      type: string
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                type: array
              observedGeneration:
                description: ObservedGeneration is the generation that was last reconciled.
                format: int64
                type: integer
            type: object
            x-kubernetes-preserve-unknown-fields: true
        type: object
        x-kubernetes-preserve-unknown-fields: true
    served: true
    storage: true
    subresources:
      status: {}
