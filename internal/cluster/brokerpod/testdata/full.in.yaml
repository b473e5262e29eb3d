# A broker with everything that can be said of it.
rack: zone-b
kafka:
  apiVersion: kafka.strimzi.io/v1
  kind: Kafka
  metadata: {name: my-cluster, namespace: team-a, uid: 11111111-1111-1111-1111-111111111111}
  spec:
    kafka:
      image: registry.example.com/kafka:4.3.1-ours
      rack: {topologyKey: topology.kubernetes.io/zone}
      jvmOptions: {-Xmx: 512m}
      listeners:
        - {name: plain, port: 9092, type: internal}
        - {name: intern, port: 9095, type: internal}
        - {name: tls, port: 9093, type: internal, tls: true}
      template:
        bootstrapService:
          metadata: {labels: {team: a, strimzi.io/kind: Mine}, annotations: {note: bootstrap}}
          ipFamilyPolicy: PreferDualStack
          ipFamilies: [IPv4]
        brokersService:
          metadata: {annotations: {note: headless}}
        podDisruptionBudget:
          metadata: {labels: {team: a}}
        kafkaContainer:
          env:
            - {name: TZ, value: UTC}
            - {name: KAFKA_RACK, value: wrong}
            - {name: TOKEN, valueFrom: {secretKeyRef: {name: tokens, key: token}}}
          securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: creds, mountPath: /mnt/creds, readOnly: true}
            - {name: extra, mountPath: /mnt/extra}
            - {name: scratch, mountPath: /mnt/scratch}
pool:
  apiVersion: kafka.strimzi.io/v1
  kind: KafkaNodePool
  metadata: {name: brokers, namespace: team-a, labels: {strimzi.io/cluster: my-cluster}}
  spec:
    replicas: 3
    roles: [broker]
    resources:
      requests: {cpu: 500m, memory: 4Gi}
      limits: {memory: 8Gi}
    jvmOptions:
      gcLoggingEnabled: true
      -XX: {UseZGC: "true", ZUncommit: false, UnlockDiagnosticVMOptions: true, ConcGCThreads: 2}
      javaSystemProperties:
        - {name: greeting, value: "hello world $(HOME) 'x'"}
    storage:
      type: jbod
      volumes:
        - {id: 7, type: persistent-claim, size: 1Ti, class: fast, deleteClaim: true, selector: {disk: nvme}, volumeAttributesClass: gold}
        - {id: 0, type: persistent-claim, size: 500Gi}
        - {id: 3, type: ephemeral, sizeLimit: 10Gi}
    template:
      persistentVolumeClaim:
        metadata: {labels: {backup: weekly}, annotations: {note: claim}}
      pod:
        metadata:
          labels: {team: a, strimzi.io/cluster: other}
          annotations: {scrape: "true", strimzi.io/kafka-version: "1.0"}
        imagePullSecrets: [{name: pull}]
        securityContext: {runAsNonRoot: true, runAsUser: 4711, fsGroup: 4711, seccompProfile: {type: RuntimeDefault}}
        terminationGracePeriodSeconds: 120
        affinity:
          nodeAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
              nodeSelectorTerms:
                - matchExpressions: [{key: pool, operator: In, values: [kafka]}]
                - matchFields: [{key: metadata.name, operator: In, values: [node-1]}]
          podAntiAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
              - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {strimzi.io/name: my-cluster-kafka}}}
        tolerations: [{key: dedicated, operator: Equal, value: kafka, effect: NoSchedule}]
        topologySpreadConstraints:
          - {maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {strimzi.io/name: my-cluster-kafka}}}
        priorityClassName: high
        schedulerName: mine
        hostAliases: [{ip: 10.0.0.1, hostnames: [a.example.com]}]
        dnsPolicy: ClusterFirst
        dnsConfig: {searches: [example.com], options: [{name: ndots, value: "2"}]}
        enableServiceLinks: true
        hostUsers: false
        tmpDirSizeLimit: 100Mi
        volumes:
          - {name: extra, configMap: {name: extra}}
          - {name: scratch, emptyDir: {sizeLimit: 1Gi}}
        templatedVolumes:
          - {name: creds, secret: {secretName: "creds-{nodeId}", items: [{key: "{nodePodName}.key", path: tls.key}]}}
