# Rules for topics that others have published, each written anew as a policy and as a CEL expression.
# The expressions get the topic's Kafka as their params, so that they can find inherited values too.
variables:
  - name: name
    expression: object.spec.?topicName.orValue(object.metadata.name)
  - name: own
    expression: object.spec.?config.orValue({})
  - name: broker
    expression: params.spec.kafka.?config.orValue({})
  - name: unmanaged
    expression: object.metadata.?annotations[?"sluice.dev/unmanaged-config"].orValue("").split(",")
  - name: factor
    expression: int(object.spec.?replicas.orValue(variables.broker[?"default.replication.factor"].orValue(dyn(1))))
  - name: cleanup
    expression: |-
      [variables.own[?"cleanup.policy"].orValue(variables.broker[?"log.cleanup.policy"].orValue("delete"))]
      .map(v, type(v) == list ? dyn(v).join(",") : string(v))[0]
  - name: retention
    expression: |-
      "retention.ms" in variables.own ? int(variables.own["retention.ms"]) :
      "log.retention.ms" in variables.broker ? int(variables.broker["log.retention.ms"]) :
      "log.retention.minutes" in variables.broker ? int(variables.broker["log.retention.minutes"]) * 60000 :
      int(variables.broker[?"log.retention.hours"].orValue(dyn(168))) * 3600000
rules:
  # michelin/ns4kafka
  - name: three-replicas
    policy: {replicas: 3}
    cel: variables.factor == 3
    kafka: {default.replication.factor: 3}
    good: [{replicas: 3}, {}]
    bad: [{replicas: 2}, {replicas: 4}]
  - name: few-partitions
    policy: {partitions: {min: 3, max: 6}}
    cel: int(object.spec.?partitions.orValue(variables.broker[?"num.partitions"].orValue(dyn(1)))) in [3, 4, 5, 6]
    good: [{partitions: 3}, {partitions: 6}]
    bad: [{partitions: 7}, {}]
  - name: minute-to-week
    policy: {config: {retention.ms: {min: 1m, max: 1w}}}
    cel: |-
      !variables.cleanup.contains("delete") ||
      !("retention.ms" in variables.unmanaged) && variables.retention >= 60000 && variables.retention <= 604800000
    kafka: {log.retention.hours: 720}
    good: [{retention.ms: 60000}, {retention.ms: "604800000"}, {cleanup.policy: compact, retention.ms: -1}]
    bad: [{retention.ms: 59999}, {retention.ms: -1}, {}, {retention.ms: 60000, sluice.dev/unmanaged-config: retention.ms}]
  - name: listed-configs
    policy: {config: {retention.ms: {}, cleanup.policy: {}}, otherConfig: refuse}
    cel: variables.own.all(key, key in ["retention.ms", "cleanup.policy"])
    good: [{}, {retention.ms: 1000}]
    bad: [{segment.ms: 1000}]
  - name: own-names
    policy: {topicName: '{namespace}\..+'}
    cel: variables.name.startsWith(object.metadata.namespace + ".")
    good: [{topicName: own-names.orders}]
    bad: [{}, {topicName: other.own-names.orders}]
  - name: partition-quota
    policy: {budget: {partitions: 10}}
    cel: object.spec.?partitions.orValue(11) <= 10 # CEL sees one object at a time
    existing: {partitions: 6}
    good: [{partitions: 4}]
    bad: [{partitions: 5}, {partitions: 11}, {}]
  # utilitywarehouse/tflint-ruleset-kafka-config
  - name: team-or-alias
    policy: {topicName: '(payments|pay)\..+'}
    cel: variables.name.matches("^(payments|pay)[.].+$")
    good: [{topicName: pay.cards}, {topicName: payments.Cards}]
    bad: [{topicName: payroll.cards}]
  - name: zstd
    policy: {config: {compression.type: zstd}}
    cel: variables.own[?"compression.type"].orValue(variables.broker[?"compression.type"].orValue("producer")) == "zstd"
    kafka: {compression.type: zstd}
    good: [{compression.type: zstd}, {}]
    bad: [{compression.type: producer}]
  - name: one-cleanup
    policy: {config: {cleanup.policy: [delete, compact]}}
    cel: variables.cleanup in ["delete", "compact"]
    good: [{}, {cleanup.policy: [compact]}]
    bad: [{cleanup.policy: "compact,delete"}, {cleanup.policy: [delete, compact]}]
  - name: small-messages
    policy: {config: {max.message.bytes: {max: 3MiB}}}
    cel: int(variables.own[?"max.message.bytes"].orValue(variables.broker[?"message.max.bytes"].orValue(dyn(1048588)))) <= 3145728
    kafka: {message.max.bytes: 10000000}
    good: [{max.message.bytes: 3145728}]
    bad: [{max.message.bytes: "3145729"}, {}]
  - name: not-endless
    policy: {action: warn, config: {retention.ms: {noneOf: [unlimited]}}}
    cel: '!variables.cleanup.contains("delete") || variables.retention >= 0'
    kafka: {log.retention.hours: -1}
    good: [{retention.ms: 31536000000}, {cleanup.policy: compact}]
    bad: [{retention.ms: "-1"}, {}]
  # conduktor/self-service-template
  - name: four-labels
    policy: {labels: {owner: {}, domain: {}, tier: [gold, basic], data: [public, personal]}}
    cel: |-
      ["owner", "domain"].all(key, object.metadata.labels[?key].orValue("") != "") &&
      object.metadata.labels.?tier.orValue("") in ["gold", "basic"] &&
      object.metadata.labels.?data.orValue("") in ["public", "personal"]
    good: [{label/owner: a, label/domain: b, label/tier: gold, label/data: public}]
    bad: [{}, {label/owner: a, label/domain: b, label/tier: silver, label/data: public}]
  - name: stated-retention
    policy: {config: {retention.ms: {required: true, min: 1h}}}
    cel: |-
      !variables.cleanup.contains("delete") ||
      "retention.ms" in variables.own && (variables.retention < 0 || variables.retention >= 3600000)
    good: [{retention.ms: 3600000}, {retention.ms: -1}]
    bad: [{retention.ms: "1000"}, {}]
  # streamthoughts/jikkou
  - name: never-deleted
    policy: {protected: true}
    cel: |-
      object.metadata.?annotations[?"sluice.dev/deletion-policy"].orValue("") == "protect" &&
      object.metadata.?annotations[?"strimzi.io/managed"].orValue("") != "false"
    good: [{sluice.dev/deletion-policy: protect}]
    bad: [{}, {sluice.dev/deletion-policy: retain}, {sluice.dev/deletion-policy: protect, strimzi.io/managed: "false"}]
  # Strimzi's blog, 1 September 2020
  - name: durable
    policy: {replicas: {min: 3}, config: {min.insync.replicas: {min: 2}}}
    cel: |-
      variables.factor >= 3 &&
      int(variables.own[?"min.insync.replicas"].orValue(variables.broker[?"min.insync.replicas"].orValue(dyn(1)))) >= 2
    kafka: {min.insync.replicas: 2, default.replication.factor: 2}
    good: [{replicas: 3}, {replicas: 5, min.insync.replicas: "3"}]
    bad: [{replicas: 3, min.insync.replicas: 1}, {}]
