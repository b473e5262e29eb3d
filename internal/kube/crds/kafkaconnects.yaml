apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    helm.sh/resource-policy: keep
  name: kafkaconnects.kafka.strimzi.io
spec:
  group: kafka.strimzi.io
  names:
    categories:
    - strimzi
    kind: KafkaConnect
    listKind: KafkaConnectList
    plural: kafkaconnects
    shortNames:
    - kc
    singular: kafkaconnect
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: The desired number of Kafka Connect replicas
      jsonPath: .spec.replicas
      name: Desired replicas
      type: integer
    - description: The state of the custom resource
      jsonPath: .status.conditions[?(@.type=="Ready")].status
      name: Ready
      type: string
    name: v1
    schema:
      openAPIV3Schema:
        description: |-
          KafkaConnect is a Kafka Connect cluster that Strimzi runs. Sluice validates the resource and adds templated (per-pod)
          volumes to the pods.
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
              authentication:
                description: Authentication configures how the workers authenticate
                  to Kafka.
                x-kubernetes-preserve-unknown-fields: true
              mirrors:
                description: Mirrors list the Kafka clusters that MirrorMaker 2 copies
                  from.
                x-kubernetes-preserve-unknown-fields: true
              replicas:
                description: Replicas is the number of workers.
                format: int64
                type: integer
              target:
                description: Target is the Kafka cluster that MirrorMaker 2 copies
                  to.
                x-kubernetes-preserve-unknown-fields: true
              template:
                description: Template customizes the generated resources.
                properties:
                  buildPod:
                    description: |-
                      BuildPod customizes the pod that builds the Connect image. Unlike a worker pod, it cannot have templated volumes, so
                      it has the reduced type OtherPodTemplate instead of PodTemplate.
                    properties:
                      metadata:
                        description: Metadata of the pod.
                        x-kubernetes-preserve-unknown-fields: true
                      templatedVolumes:
                        description: TemplatedVolumes are not supported here. The
                          field exists so that Sluice can reject them.
                        x-kubernetes-preserve-unknown-fields: true
                      volumes:
                        description: Volumes are additional volumes of the pod.
                        x-kubernetes-preserve-unknown-fields: true
                    type: object
                    x-kubernetes-preserve-unknown-fields: true
                  connectContainer:
                    description: ConnectContainer customizes the worker's container.
                    properties:
                      env:
                        description: Env lists additional environment variables. They
                          cannot override the variables that Sluice sets.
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
                              description: Path within the container at which the
                                volume should be mounted.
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
                  initContainer:
                    description: InitContainer customizes the init container named
                      kafka-init.
                    properties:
                      env:
                        description: Env lists additional environment variables. They
                          cannot override the variables that Sluice sets.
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
                              description: Path within the container at which the
                                volume should be mounted.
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
                  pod:
                    description: Pod customizes the worker pods.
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
                        description: HostAliases are entries for /etc/hosts, as in
                          a pod spec.
                        items:
                          x-kubernetes-preserve-unknown-fields: true
                        type: array
                      hostUsers:
                        description: HostUsers, if false, runs the pod in its own
                          user namespace.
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
                            description: Labels to add. They cannot override the operator's
                              own labels.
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
                              description: ConfigMap to mount. Its name, and the keys
                                and paths of its items, may contain placeholders.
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
                              description: CSI is not supported here. The field exists
                                so that Sluice can reject it.
                              x-kubernetes-preserve-unknown-fields: true
                            emptyDir:
                              description: EmptyDir is not supported here. The field
                                exists so that Sluice can reject it.
                              x-kubernetes-preserve-unknown-fields: true
                            image:
                              description: Image is not supported here. The field
                                exists so that Sluice can reject it.
                              x-kubernetes-preserve-unknown-fields: true
                            name:
                              description: Name of the volume, the same in every pod.
                              type: string
                            persistentVolumeClaim:
                              description: PersistentVolumeClaim to mount. Its claimName
                                may contain placeholders.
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
                              description: Secret to mount. Its name, and the keys
                                and paths of its items, may contain placeholders.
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
                                  description: optional field specify whether the
                                    Secret or its keys must be defined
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
                        description: TerminationGracePeriodSeconds is how long the
                          pod may take to stop. The default is 30.
                        format: int64
                        type: integer
                      tmpDirSizeLimit:
                        description: TmpDirSizeLimit is the size limit of /tmp, such
                          as 100Mi.
                        type: string
                      tolerations:
                        description: Tolerations of the pod, as in a pod spec.
                        items:
                          x-kubernetes-preserve-unknown-fields: true
                        type: array
                      topologySpreadConstraints:
                        description: TopologySpreadConstraints of the pod, as in a
                          pod spec.
                        items:
                          x-kubernetes-preserve-unknown-fields: true
                        type: array
                      volumes:
                        description: Volumes are additional volumes that are the same
                          in every pod.
                        items:
                          description: AdditionalVolume is a volume that is the same
                            in every pod.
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
                                  description: optional field specify whether the
                                    Secret or its keys must be defined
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
                type: object
                x-kubernetes-preserve-unknown-fields: true
              tls:
                description: TLS configures the encryption of the connection to Kafka.
                x-kubernetes-preserve-unknown-fields: true
            type: object
            x-kubernetes-preserve-unknown-fields: true
          status:
            description: Status is the observed state.
            properties:
              conditions:
                description: Conditions of the workers.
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
              labelSelector:
                description: LabelSelector selects the pods of the workers.
                type: string
              observedGeneration:
                description: ObservedGeneration is the generation that was last reconciled.
                format: int64
                type: integer
              replicas:
                description: Replicas is the number of workers that exist.
                format: int64
                type: integer
            type: object
            x-kubernetes-preserve-unknown-fields: true
        type: object
        x-kubernetes-preserve-unknown-fields: true
    served: true
    storage: true
    subresources:
      scale:
        labelSelectorPath: .status.labelSelector
        specReplicasPath: .spec.replicas
        statusReplicasPath: .status.replicas
      status: {}
