# Changes of a KafkaTopic, or of its Kafka if there is a newKafka. Without new and newKafka, the topic is deleted.
# Admission and `sluice validate --old` must both find exactly these errors and warnings.
- name: seven days to seven seconds
  old: {retention.ms: 604800000}
  new: {retention.ms: 7000}
  warnings: [topic-retention-shorter]
- name: longer retention
  old: {retention.ms: 86400000}
  new: {retention.ms: 604800000}
- name: one millisecond less
  old: {retention.ms: 604800000}
  new: {retention.ms: 604799999}
  warnings: [topic-retention-shorter]
- name: unlimited to a month
  old: {retention.ms: -1}
  new: {retention.ms: 2592000000}
  warnings: [topic-retention-shorter]
- name: a day to unlimited
  old: {retention.ms: 86400000}
  new: {retention.ms: -1}
- name: unlimited as a string
  old: {retention.ms: "-1"}
  new: {retention.ms: 86400000}
  warnings: [topic-retention-shorter]
- name: two ways to say unlimited
  old: {retention.ms: -1}
  new: {retention.ms: "9223372036854775807"}
- name: a number becomes a string
  old: {retention.ms: 86400000}
  new: {retention.ms: "86400000"}
- name: strings are compared as numbers
  old: {retention.ms: "10000"}
  new: {retention.ms: "9000"}
  warnings: [topic-retention-shorter]
- name: retention of zero
  old: {retention.ms: 86400000}
  new: {retention.ms: 0}
  warnings: [topic-retention-shorter]
- name: an invalid value is only refused
  old: {retention.ms: 604800000}
  new: {retention.ms: 1d}
  errors: [topic-option-value]
- name: removed, and the built-in default is shorter
  kafka: {}
  old: {retention.ms: 2592000000}
  new: {}
  warnings: [topic-retention-shorter]
- name: removed, and the built-in default is longer
  kafka: {}
  old: {retention.ms: 86400000}
  new: {}
- name: removed, and the default in hours is shorter
  kafka: {log.retention.hours: 12}
  old: {retention.ms: 86400000}
  new: {}
  warnings: [topic-retention-shorter]
- name: removed, and the default is unlimited
  kafka: {log.retention.hours: -1}
  old: {retention.ms: 2592000000}
  new: {}
- name: minutes win over hours
  kafka: {log.retention.hours: 1000, log.retention.minutes: 5}
  old: {retention.ms: 86400000}
  new: {}
  warnings: [topic-retention-shorter]
- name: milliseconds win over minutes
  kafka: {log.retention.ms: "-1", log.retention.minutes: 5}
  old: {retention.ms: 2592000000}
  new: {}
- name: the inherited value is written down
  kafka: {log.retention.hours: 24}
  old: {}
  new: {retention.ms: 86400000}
- name: set below the default
  kafka: {log.retention.hours: "8760"}
  old: {}
  new: {retention.ms: 2592000000}
  warnings: [topic-retention-shorter]
- name: set above the default
  kafka: {log.retention.hours: 1}
  old: {}
  new: {retention.ms: 86400000}
- name: set below the likely default of an unknown cluster
  old: {}
  new: {retention.ms: 86400000}
  warnings: [topic-retention-shorter]
- name: set above the likely default of an unknown cluster
  old: {}
  new: {retention.ms: 2592000000}
- name: a size limit is added
  kafka: {}
  old: {}
  new: {retention.bytes: 1073741824}
  warnings: [topic-retention-smaller]
- name: a smaller size
  old: {retention.bytes: 2000000}
  new: {retention.bytes: "1000000"}
  warnings: [topic-retention-smaller]
- name: a larger size
  old: {retention.bytes: 1000000}
  new: {retention.bytes: 2000000}
- name: the size limit is lifted
  old: {retention.bytes: 1000000}
  new: {retention.bytes: -1}
- name: the inherited size is smaller
  kafka: {log.retention.bytes: 1000}
  old: {retention.bytes: -1}
  new: {}
  warnings: [topic-retention-smaller]
- name: time and size at once
  old: {retention.ms: 604800000, retention.bytes: -1}
  new: {retention.ms: 86400000, retention.bytes: 1000}
  warnings: [topic-retention-smaller, topic-retention-shorter]
- name: retention of a compacted topic
  old: {cleanup.policy: compact, retention.ms: 604800000}
  new: {cleanup.policy: compact, retention.ms: 86400000}
- name: retention where compaction is inherited
  kafka: {log.cleanup.policy: compact}
  old: {retention.ms: 604800000}
  new: {retention.ms: 86400000}
- name: retention with both policies
  old: {cleanup.policy: "compact, delete", retention.ms: 604800000}
  new: {cleanup.policy: [delete, compact], retention.ms: 86400000}
  warnings: [topic-retention-shorter]
- name: local retention
  old: {local.retention.ms: 86400000}
  new: {local.retention.ms: 1000}
- name: compact to delete
  kafka: {}
  old: {cleanup.policy: compact}
  new: {cleanup.policy: delete}
  warnings: [topic-cleanup-deletes]
- name: the policy is removed
  kafka: {}
  old: {cleanup.policy: compact}
  new: {}
  warnings: [topic-cleanup-deletes]
- name: delete with unlimited retention
  kafka: {}
  old: {cleanup.policy: compact, retention.ms: -1}
  new: {cleanup.policy: delete, retention.ms: -1}
- name: delete and a shorter retention are one warning
  kafka: {}
  old: {cleanup.policy: compact, retention.ms: 604800000}
  new: {cleanup.policy: delete, retention.ms: 86400000}
  warnings: [topic-cleanup-deletes]
- name: compaction is added
  kafka: {}
  old: {}
  new: {cleanup.policy: "delete,compact"}
  warnings: [topic-cleanup-compacts]
- name: deletion is dropped
  old: {cleanup.policy: "compact,delete"}
  new: {cleanup.policy: compact}
- name: the default policy is written down
  old: {}
  new: {cleanup.policy: delete}
- name: remote storage is deleted
  old: {remote.storage.enable: true}
  new: {remote.storage.enable: "false", remote.log.delete.on.disable: true}
  warnings: [topic-remote-storage-deleted]
- name: an unknown operator may reset tiered storage
  old: {remote.storage.enable: true}
  new: {remote.log.delete.on.disable: true}
  warnings: [topic-remote-storage-deleted]
- name: more partitions
  old: {partitions: 3}
  new: {partitions: 6}
  warnings: [topic-partitions-added]
- name: the partitions are written down
  old: {}
  new: {partitions: 6}
- name: with a topic name
  old: {topicName: Shop_Orders, retention.ms: 604800000}
  new: {topicName: Shop_Orders, retention.ms: 86400000}
  warnings: [topic-retention-shorter]
- name: the topic name is written down
  old: {retention.ms: 604800000}
  new: {topicName: orders, retention.ms: 86400000}
  warnings: [topic-retention-shorter]
- name: another topic name
  old: {topicName: a, retention.ms: 604800000}
  new: {topicName: b, retention.ms: 86400000}
- name: an unmanaged topic
  old: {strimzi.io/managed: "false", retention.ms: 604800000, partitions: 1}
  new: {strimzi.io/managed: "false", retention.ms: 86400000, partitions: 2}
- name: a paused topic
  old: {retention.ms: 604800000}
  new: {strimzi.io/pause-reconciliation: "true", retention.ms: 86400000}
  warnings: [topic-retention-shorter]
- name: the config becomes unmanaged
  kafka: {sluice.dev/topics: "true"}
  old: {retention.ms: 2592000000}
  new: {sluice.dev/unmanaged-config: retention.ms}
- name: the config is kept
  kafka: {sluice.dev/topics: "true"}
  old: {retention.ms: 2592000000}
  new: {sluice.dev/kept-config: retention.ms}
- name: an unmanaged config is edited
  kafka: {sluice.dev/topics: "true"}
  old: {sluice.dev/unmanaged-config: retention.ms, retention.ms: 604800000}
  new: {sluice.dev/unmanaged-config: retention.ms, retention.ms: 86400000}
  warnings: [topic-option-left-alone]
- name: Strimzi ignores the annotation
  kafka: {entityOperator: {topicOperator: {}}}
  old: {retention.ms: 2592000000}
  new: {sluice.dev/unmanaged-config: retention.ms}
  warnings: [annotation-without-effect, topic-retention-shorter]
- name: Strimzi does not retain a topic
  kafka: {entityOperator: {topicOperator: {}}}
  old: {partitions: 1}
  new: {partitions: 1, sluice.dev/deletion-policy: retain}
  warnings: [annotation-without-effect]
- name: an unmanaged config is written down
  kafka: {sluice.dev/topics: "true"}
  old: {sluice.dev/unmanaged-config: retention.ms}
  new: {sluice.dev/unmanaged-config: "", retention.ms: 86400000}
- name: protected, shorter
  old: {sluice.dev/deletion-policy: protect, retention.ms: 604800000}
  new: {sluice.dev/deletion-policy: protect, retention.ms: 86400000}
  errors: [topic-protected-change]
- name: protected, longer
  old: {sluice.dev/deletion-policy: protect, retention.ms: 86400000}
  new: {sluice.dev/deletion-policy: protect, retention.ms: 604800000}
- name: protected, compacted
  kafka: {entityOperator: {topicOperator: {}}}
  old: {sluice.dev/deletion-policy: protect}
  new: {sluice.dev/deletion-policy: protect, cleanup.policy: compact}
  errors: [topic-protected-change]
- name: protected, more partitions
  old: {sluice.dev/deletion-policy: protect, partitions: 1}
  new: {sluice.dev/deletion-policy: protect, partitions: 2}
  warnings: [topic-partitions-added]
- name: protection is lifted alone
  old: {sluice.dev/deletion-policy: protect, retention.ms: 604800000}
  new: {retention.ms: 604800000}
  warnings: [topic-protection-lifted]
- name: protection is lifted with the change
  old: {sluice.dev/deletion-policy: protect, retention.ms: 604800000}
  new: {retention.ms: 86400000}
  errors: [topic-protected-change]
- name: protection is added with the change
  old: {retention.ms: 604800000}
  new: {sluice.dev/deletion-policy: protect, retention.ms: 86400000}
  warnings: [topic-retention-shorter]
- name: protected, from an unknown default
  old: {sluice.dev/deletion-policy: protect}
  new: {sluice.dev/deletion-policy: protect, retention.ms: 2592000000}
  errors: [topic-protected-change]
- name: protected, from a known default
  kafka: {}
  old: {sluice.dev/deletion-policy: protect}
  new: {sluice.dev/deletion-policy: protect, retention.ms: 2592000000}
- name: protected, from an unknown default to unlimited
  old: {sluice.dev/deletion-policy: protect}
  new: {sluice.dev/deletion-policy: protect, retention.ms: -1}
- name: protected, an unmanaged config is reset, which the controller checks
  kafka: {sluice.dev/topics: "true"}
  old: {sluice.dev/deletion-policy: protect, sluice.dev/unmanaged-config: retention.ms}
  new: {sluice.dev/deletion-policy: protect, sluice.dev/unmanaged-config: ""}
  warnings: [topic-option-reset]
- name: protected, an unmanaged config is reset by an unknown operator
  kafka: {}
  old: {sluice.dev/deletion-policy: protect, sluice.dev/unmanaged-config: retention.ms}
  new: {sluice.dev/deletion-policy: protect, sluice.dev/unmanaged-config: ""}
  errors: [topic-protected-change]
  warnings: [topic-option-reset]
- name: protected, an unmanaged config is written down, which the controller checks
  kafka: {sluice.dev/topics: "true"}
  old: {sluice.dev/deletion-policy: protect, sluice.dev/unmanaged-config: retention.ms}
  new: {sluice.dev/deletion-policy: protect, sluice.dev/unmanaged-config: "", retention.ms: 2592000000}
- name: protected, shorter, with Sluice
  kafka: {sluice.dev/topics: "true"}
  old: {sluice.dev/deletion-policy: protect, retention.ms: 604800000}
  new: {sluice.dev/deletion-policy: protect, retention.ms: 86400000}
  errors: [topic-protected-change]
- name: protected, the annotation that Sluice restores is dropped
  kafka: {sluice.dev/topics: "true"}
  old: {sluice.dev/deletion-policy: protect, sluice.dev/unmanaged-config: retention.ms}
  new: {sluice.dev/deletion-policy: protect}
- name: protected, edited while unmanaged
  old: {sluice.dev/deletion-policy: protect, strimzi.io/managed: "false", retention.ms: 604800000}
  new: {sluice.dev/deletion-policy: protect, strimzi.io/managed: "false", retention.ms: 86400000}
  errors: [topic-protected-change]
- name: protected, deleted
  kafka: {entityOperator: {topicOperator: {}}}
  old: {sluice.dev/deletion-policy: protect}
  errors: [topic-protected-deletion]
- name: protected in capitals, deleted
  kafka: {}
  old: {sluice.dev/deletion-policy: Protect}
  errors: [topic-protected-deletion]
- name: protected and unmanaged, deleted
  kafka: {}
  old: {sluice.dev/deletion-policy: protect, strimzi.io/managed: "false"}
  warnings: [topic-protection-lifted]
  admissionWarnings: [topic-kept]
- name: unmanaged, deleted
  kafka: {}
  old: {strimzi.io/managed: "false"}
  admissionWarnings: [topic-kept]
- name: retained, deleted
  kafka: {sluice.dev/topics: "true"}
  old: {sluice.dev/deletion-policy: retain}
  admissionWarnings: [topic-kept]
- name: a shorter default
  kafka: {log.retention.hours: 168}
  newKafka: {log.retention.hours: 24}
  old: {}
  warnings: [kafka-default-deletes-records]
- name: the same default in another unit
  kafka: {log.retention.hours: 24}
  newKafka: {log.retention.ms: 86400000}
  old: {}
- name: a long default is removed
  kafka: {log.retention.hours: 720}
  newKafka: {}
  old: {}
  warnings: [kafka-default-deletes-records]
- name: an overridden synonym
  kafka: {log.retention.ms: -1, log.retention.hours: 24}
  newKafka: {log.retention.ms: -1, log.retention.hours: 1}
  old: {}
- name: a default size
  kafka: {}
  newKafka: {log.retention.bytes: 1000000}
  old: {}
  warnings: [kafka-default-deletes-records]
- name: compaction by default
  kafka: {}
  newKafka: {log.cleanup.policy: compact}
  old: {}
  warnings: [kafka-default-deletes-records]
- name: a shorter default that only one topic uses
  kafka: {log.cleanup.policy: compact}
  newKafka: {log.cleanup.policy: compact, log.retention.hours: 1}
  old: {cleanup.policy: delete}
  warnings: [kafka-default-deletes-records]
- name: a shorter default of a protected topic
  kafka: {}
  newKafka: {log.retention.hours: 24}
  old: {sluice.dev/deletion-policy: protect}
  errors: [topic-protected-change]
- name: a shorter default that a protected topic overrides
  kafka: {}
  newKafka: {log.retention.hours: 24}
  old: {sluice.dev/deletion-policy: protect, retention.ms: 604800000}
  warnings: [kafka-default-deletes-records]
- name: a shorter default that equals the value of a protected topic, which Strimzi does not write
  kafka: {entityOperator: {topicOperator: {}}}
  newKafka: {entityOperator: {topicOperator: {}}, log.retention.hours: 24}
  old: {sluice.dev/deletion-policy: protect, retention.ms: 604800000}
  errors: [topic-protected-change]
- name: a shorter default that a protected topic of Strimzi overrides
  kafka: {entityOperator: {topicOperator: {}}}
  newKafka: {entityOperator: {topicOperator: {}}, log.retention.hours: 24}
  old: {sluice.dev/deletion-policy: protect, retention.ms: 691200000}
  warnings: [kafka-default-deletes-records]
- name: a shorter default while the value of a protected topic may not be applied
  kafka: {sluice.dev/topics: "true"}
  newKafka: {sluice.dev/topics: "true", log.retention.hours: 24}
  old: {sluice.dev/deletion-policy: protect, strimzi.io/pause-reconciliation: "true", retention.ms: -1}
  errors: [topic-protected-change]
- name: protected and unmanaged in capitals, deleted
  kafka: {entityOperator: {topicOperator: {}}}
  old: {sluice.dev/deletion-policy: protect, strimzi.io/managed: "False"}
  errors: [topic-protected-deletion]
- name: protected with a kept config, handed back to Strimzi
  kafka: {sluice.dev/topics: "true"}
  newKafka: {sluice.dev/topics: "true", entityOperator: {topicOperator: {}}}
  old: {sluice.dev/deletion-policy: protect, sluice.dev/unmanaged-config: retention.ms}
  errors: [topic-protected-change]
  warnings: [annotation-without-effect]
- name: a kept config, handed back to Strimzi
  kafka: {sluice.dev/topics: "true"}
  newKafka: {sluice.dev/topics: "true", entityOperator: {topicOperator: {}}}
  old: {sluice.dev/kept-config: retention.ms}
  warnings: [annotation-without-effect, kafka-topic-handover]
- name: protected with a kept config that deletes nothing, handed back to Strimzi
  kafka: {sluice.dev/topics: "true"}
  newKafka: {sluice.dev/topics: "true", entityOperator: {topicOperator: {}}}
  old: {sluice.dev/deletion-policy: protect, sluice.dev/unmanaged-config: segment.bytes}
  warnings: [annotation-without-effect]
- name: protected with a kept config, and Sluice stops managing the topics
  kafka: {sluice.dev/topics: "true"}
  newKafka: {}
  old: {sluice.dev/deletion-policy: protect, sluice.dev/unmanaged-config: retention.ms}
  warnings: [kafka-topic-handover]
- name: Strimzi ignores the annotation during a handover
  kafka: {sluice.dev/topics: "true", entityOperator: {topicOperator: {}}}
  old: {sluice.dev/deletion-policy: protect, retention.ms: -1}
  new: {sluice.dev/deletion-policy: protect, sluice.dev/unmanaged-config: retention.ms}
  errors: [topic-protected-change]
  warnings: [annotation-without-effect]
- name: retention applies to remote storage with an empty cleanup policy
  kafka: {}
  old: {sluice.dev/deletion-policy: protect, cleanup.policy: "", remote.storage.enable: true, retention.ms: -1}
  new: {sluice.dev/deletion-policy: protect, cleanup.policy: "", remote.storage.enable: true}
  errors: [topic-protected-change]
- name: tiered storage makes the retention apply
  kafka: {}
  old: {cleanup.policy: ""}
  new: {cleanup.policy: "", remote.storage.enable: true}
  warnings: [topic-cleanup-deletes]
- name: protected, tiered storage is disabled before its deletion is allowed
  kafka: {entityOperator: {topicOperator: {}}}
  old: {sluice.dev/deletion-policy: protect, remote.storage.enable: true}
  new: {sluice.dev/deletion-policy: protect, remote.storage.enable: false}
  errors: [topic-protected-change]
- name: the compaction lag is removed
  kafka: {}
  old: {cleanup.policy: compact, min.compaction.lag.ms: 31536000000}
  new: {cleanup.policy: compact}
  warnings: [topic-compaction-lag-shorter]
- name: protected, the compaction lag is removed
  old: {sluice.dev/deletion-policy: protect, cleanup.policy: compact, min.compaction.lag.ms: 31536000000}
  new: {sluice.dev/deletion-policy: protect, cleanup.policy: compact}
  errors: [topic-protected-change]
- name: the compaction lag of a topic that is not compacted
  kafka: {}
  old: {min.compaction.lag.ms: 31536000000}
  new: {}
- name: tombstones are deleted sooner
  kafka: {}
  old: {cleanup.policy: compact}
  new: {cleanup.policy: compact, delete.retention.ms: 1000}
  warnings: [topic-tombstone-retention-shorter]
- name: the pause and the protection are dropped together
  kafka: {sluice.dev/topics: "true"}
  old: {sluice.dev/deletion-policy: protect, strimzi.io/pause-reconciliation: "true"}
  new: {}
  errors: [topic-protected-change]
