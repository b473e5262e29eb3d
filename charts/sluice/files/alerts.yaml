# Prometheus rules for Sluice. docs/guides/alerts.md says what to do about each alert.
# The chart replaces the job sluice/sluice with the namespace and the name of its release.
# No alert keeps the label of a pod, so that it goes on when another replica becomes the leader.
#
# A critical alert about a Kafka cluster must not resolve because Sluice has lost sight of the cluster. Each of these rules
# therefore repeats its own firing ALERTS series while Sluice reports a gap that can hide the problem, and for 15 minutes after
# the cluster's metrics have disappeared. If the operator is gone, SluiceDown or SluiceNoLeader fires within that time.
groups:
  - name: sluice
    rules:
      - alert: SluiceDown
        expr: absent(up{job="sluice/sluice"} == 1)
        for: 5m
        labels: {severity: critical, job: "sluice/sluice"}
        annotations:
          summary: Prometheus cannot reach any Sluice pod.
          description: Kafka resources cannot be changed, and pods that need Sluice are not created. Check the Sluice pods.
          runbook_url: https://github.com/sluice-kafka/sluice/blob/main/docs/guides/alerts.md#sluicedown

      # Only the API server knows about calls that never arrive.
      - alert: SluiceWebhookUnreachable
        expr: |
          sum by (name) (rate(apiserver_admission_webhook_rejection_count{name=~".+[.]sluice[.]dev", error_type="calling_webhook_error"}[5m])) > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: The API server cannot call Sluice.
          description: Requests for the webhook {{ $labels.name }} are refused. Check the Sluice pods, and the network between them and the API server.
          runbook_url: https://github.com/sluice-kafka/sluice/blob/main/docs/guides/alerts.md#sluicewebhookunreachable

      - alert: SluiceAdmissionFailing
        expr: |
          sum by (job, kind) (rate(sluice_admission_requests_total{job="sluice/sluice", verdict=~"unavailable|failed"}[5m])) > 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: Sluice refuses requests that it cannot check.
          description: Requests for the kind {{ $labels.kind }} fail. Check the Sluice log for the cause.
          runbook_url: https://github.com/sluice-kafka/sluice/blob/main/docs/guides/alerts.md#sluiceadmissionfailing

      - alert: SluiceNoLeader
        expr: max by (job) (leader_election_master_status{job="sluice/sluice"}) == 0
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: No Sluice pod is running the controllers.
          description: Topics are not applied, and missing Kafka pods are not created. Check the Sluice log and the Lease sluice-leader.
          runbook_url: https://github.com/sluice-kafka/sluice/blob/main/docs/guides/alerts.md#sluicenoleader

      # A Kafka without node pools is only not ready.
      - alert: SluiceClusterUnreachable
        expr: |
          max by (job, namespace, cluster) (sluice_cluster_reachable{job="sluice/sluice"}) == 0
          and on (job, namespace, cluster) sluice_cluster_nodes{job="sluice/sluice"} > 0
          or max by (job, namespace, cluster) (ALERTS{job="sluice/sluice", alertname="SluiceClusterUnreachable", alertstate="firing"}) and on (job, namespace, cluster) (
            last_over_time(sluice_cluster_reachable{job="sluice/sluice"}[15m]) unless on (job, namespace, cluster) sluice_cluster_reachable{job="sluice/sluice"}
          )
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: A Kafka cluster is not responding.
          description: Run kubectl describe kafka -n {{ $labels.namespace }} {{ $labels.cluster }} to find out which pods are down.
          runbook_url: https://github.com/sluice-kafka/sluice/blob/main/docs/guides/alerts.md#sluiceclusterunreachable

      - alert: SluiceClusterDataAtRisk
        expr: |
          max by (job, namespace, cluster, reason) (
            sluice_cluster_condition{job="sluice/sluice", reason=~"DiskTerminating|LogDirOffline|MetadataMissing"}
            or ALERTS{job="sluice/sluice", alertname="SluiceClusterDataAtRisk", alertstate="firing"} and on (job, namespace, cluster) (
              sluice_health_problem{job="sluice/sluice", problem=~"BrokersDown|BrokersNotAnswering"}
              or last_over_time(sluice_cluster_reachable{job="sluice/sluice"}[15m]) unless on (job, namespace, cluster) sluice_cluster_reachable{job="sluice/sluice"} == 1
            )
          )
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: A Kafka cluster may lose data.
          description: Before you delete any pod, read the warning {{ $labels.reason }} in kubectl describe kafka -n {{ $labels.namespace }} {{ $labels.cluster }}.
          runbook_url: https://github.com/sluice-kafka/sluice/blob/main/docs/guides/alerts.md#sluiceclusterdataatrisk

      - alert: SluiceNoActiveController
        expr: |
          max by (job, namespace, cluster) (
            sluice_health_problem{job="sluice/sluice", problem="NoActiveController"}
            or ALERTS{job="sluice/sluice", alertname="SluiceNoActiveController", alertstate="firing"} and on (job, namespace, cluster) (
              sluice_health_problem{job="sluice/sluice", problem=~"NotObserved|UnknownQuorum"}
              or last_over_time(sluice_health_state{job="sluice/sluice"}[15m]) unless on (job, namespace, cluster) sluice_health_state{job="sluice/sluice"}
            )
          )
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: The cluster has no active controller.
          description: Brokers answer, but no leader can be elected. Check the pods of the controllers, and restart no broker. Run sluice status -n {{ $labels.namespace }} {{ $labels.cluster }} for the details.
          runbook_url: https://github.com/sluice-kafka/sluice/blob/main/docs/guides/alerts.md#sluicenoactivecontroller

      # The next three are timed for each broker, so that a long rolling restart does not add up to an alert.
      - alert: SluicePartitionsOffline
        expr: |
          max by (job, namespace, cluster, broker) (
            sluice_health_problem{job="sluice/sluice", problem="OfflinePartitions"}
            or ALERTS{job="sluice/sluice", alertname="SluicePartitionsOffline", alertstate="firing"} and on (job, namespace, cluster) (
              sluice_health_problem{job="sluice/sluice", problem=~"NotObserved|NoActiveController|StaleMetadata|HiddenTopics"}
              or last_over_time(sluice_health_state{job="sluice/sluice"}[15m]) unless on (job, namespace, cluster) sluice_health_state{job="sluice/sluice"}
            )
          )
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Partitions have no leader.
          description: Clients cannot read or write partitions on broker {{ $labels.broker }}. Start that broker with its disks. Run sluice status -n {{ $labels.namespace }} {{ $labels.cluster }} for the details.
          runbook_url: https://github.com/sluice-kafka/sluice/blob/main/docs/guides/alerts.md#sluicepartitionsoffline

      - alert: SluicePartitionsUnderMinISR
        expr: |
          max by (job, namespace, cluster, broker) (
            sluice_health_problem{job="sluice/sluice", problem="UnderMinISR"}
            or ALERTS{job="sluice/sluice", alertname="SluicePartitionsUnderMinISR", alertstate="firing"} and on (job, namespace, cluster) (
              sluice_health_problem{job="sluice/sluice", problem=~"NotObserved|NoActiveController|StaleMetadata|HiddenTopics|UnknownMinISR"}
              or last_over_time(sluice_health_state{job="sluice/sluice"}[15m]) unless on (job, namespace, cluster) sluice_health_state{job="sluice/sluice"}
            )
          )
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Partitions are below min.insync.replicas.
          description: Writes with acks=all fail, because replicas on broker {{ $labels.broker }} are not in sync. Check its pod. Run sluice status -n {{ $labels.namespace }} {{ $labels.cluster }} for the details.
          runbook_url: https://github.com/sluice-kafka/sluice/blob/main/docs/guides/alerts.md#sluicepartitionsunderminisr

      - alert: SluicePartitionsUnderReplicated
        expr: |
          max by (job, namespace, cluster, broker) (sluice_health_problem{job="sluice/sluice", problem="UnderReplicated"})
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: Partitions are under-replicated.
          description: Replicas on broker {{ $labels.broker }} are not in sync. Check its pod and its disks. Run sluice status -n {{ $labels.namespace }} {{ $labels.cluster }} for the details.
          runbook_url: https://github.com/sluice-kafka/sluice/blob/main/docs/guides/alerts.md#sluicepartitionsunderreplicated

      - alert: SluiceDiskNearlyFull
        expr: |
          max by (job, namespace, cluster, broker) (sluice_health_problem{job="sluice/sluice", problem="DisksNearlyFull"})
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A broker disk is nearly full.
          description: Enlarge the disk of broker {{ $labels.broker }}, or move replicas away from it. Run sluice status -n {{ $labels.namespace }} {{ $labels.cluster }} for the details.
          runbook_url: https://github.com/sluice-kafka/sluice/blob/main/docs/guides/alerts.md#sluicedisknearlyfull

      - alert: SluiceDiskFull
        expr: |
          max by (job, namespace, cluster, broker) (
            sluice_health_disk_used_ratio{job="sluice/sluice"} >= 0.95
            or ALERTS{job="sluice/sluice", alertname="SluiceDiskFull", alertstate="firing"} and on (job, namespace, cluster, broker)
              sluice_health_problem{job="sluice/sluice", problem=~"BrokersDown|BrokersNotAnswering|DisksOffline|UnknownDiskUsage"}
            or ALERTS{job="sluice/sluice", alertname="SluiceDiskFull", alertstate="firing"} and on (job, namespace, cluster) (
              sluice_health_problem{job="sluice/sluice", problem="NotObserved"}
              or last_over_time(sluice_health_state{job="sluice/sluice"}[15m]) unless on (job, namespace, cluster) sluice_health_state{job="sluice/sluice"}
            )
          )
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: A broker is running out of disk space.
          description: A disk of broker {{ $labels.broker }} is at least 95% full. Enlarge it now, or move replicas while the broker still runs. Run sluice status -n {{ $labels.namespace }} {{ $labels.cluster }} for the details.
          runbook_url: https://github.com/sluice-kafka/sluice/blob/main/docs/guides/alerts.md#sluicediskfull

      # The operator also exports NotObserved if its last report is too old.
      - alert: SluiceHealthReportOutdated
        expr: |
          max by (job, namespace, cluster) (sluice_health_observed_timestamp_seconds{job="sluice/sluice"})
          and on (job, namespace, cluster) sluice_health_problem{job="sluice/sluice", problem="NotObserved"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Sluice's last observation of a Kafka cluster is too old.
          description: Sluice has not observed the cluster {{ if gt $value 0.0 }}since {{ $value | humanizeTimestamp }}{{ else }}yet{{ end }}, so new problems cause no alerts. Run sluice status -n {{ $labels.namespace }} {{ $labels.cluster }} for the cause.
          runbook_url: https://github.com/sluice-kafka/sluice/blob/main/docs/guides/alerts.md#sluicehealthreportoutdated

      - alert: SluiceHealthUnknown
        expr: |
          max by (job, namespace, cluster) (
            sluice_health_state{job="sluice/sluice", state="Unknown"} or sluice_health_problem{job="sluice/sluice", problem="NewConnectionsFail"}
          )
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Sluice cannot determine the health of a Kafka cluster.
          description: The alerts for its partitions and disks may not fire. Check the brokers, and Sluice's credentials. Run sluice status -n {{ $labels.namespace }} {{ $labels.cluster }} for the details.
          runbook_url: https://github.com/sluice-kafka/sluice/blob/main/docs/guides/alerts.md#sluicehealthunknown

      # A rolling update may take hours. It is fine as long as it reaches one node after the other.
      - alert: SluiceClusterNotReady
        expr: |
          max by (job, namespace, cluster) (sluice_cluster_condition{job="sluice/sluice", type="NotReady"})
          unless on (job, namespace, cluster) increase(sluice_cluster_restarts_total{job="sluice/sluice"}[15m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A Kafka cluster is not ready.
          description: Run kubectl describe kafka -n {{ $labels.namespace }} {{ $labels.cluster }} to find out why.
          runbook_url: https://github.com/sluice-kafka/sluice/blob/main/docs/guides/alerts.md#sluiceclusternotready

      # The condition leaves out short-lived certificates that are renewed on time.
      - alert: SluiceClusterCertificateExpiring
        expr: |
          min by (job, namespace, cluster) (sluice_cluster_certificate_expiration_timestamp_seconds{job="sluice/sluice"}) < time() + 86400
          and on (job, namespace, cluster) sluice_cluster_condition{job="sluice/sluice", reason=~"CertificateNotRenewed|CertificateExpired|CertManagerMissing"}
          or min by (job, namespace, cluster) (last_over_time(sluice_cluster_certificate_expiration_timestamp_seconds{job="sluice/sluice"}[15m]))
          and on (job, namespace, cluster) ALERTS{job="sluice/sluice", alertname="SluiceClusterCertificateExpiring", alertstate="firing"}
          unless on (job, namespace, cluster) sluice_cluster_reachable{job="sluice/sluice"}
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A Kafka cluster certificate or its CA expires within a day, or has expired.
          description: TLS connections fail from {{ $value | humanizeTimestamp }}. Read the warnings in kubectl describe kafka -n {{ $labels.namespace }} {{ $labels.cluster }}.
          runbook_url: https://github.com/sluice-kafka/sluice/blob/main/docs/guides/alerts.md#sluiceclustercertificateexpiring

      - alert: SluiceClusterCertificateNotRenewed
        expr: |
          max by (job, namespace, cluster, reason) (sluice_cluster_condition{job="sluice/sluice", reason=~"CertificateNotRenewed|CertificateExpired|CertificateMissing|CertManagerMissing"})
          or on (job, namespace, cluster) max by (job, namespace, cluster) (sluice_health_problem{job="sluice/sluice", problem=~"CertificatesExpiring|CertificatesExpired"})
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A Kafka cluster certificate has not been renewed.
          description: Check your CAs, and cert-manager or Strimzi. Run sluice status -n {{ $labels.namespace }} {{ $labels.cluster }} for the details.
          runbook_url: https://github.com/sluice-kafka/sluice/blob/main/docs/guides/alerts.md#sluiceclustercertificatenotrenewed

      - alert: SluiceServingCertificateNotRenewed
        expr: min by (job) (sluice_serving_certificate_renewal_timestamp_seconds{job="sluice/sluice"} > 0) < time()
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Sluice's webhook certificate has not been renewed.
          description: Renewal was due at {{ $value | humanizeTimestamp }}, and admission fails when the certificate expires. Check the Sluice log, or cert-manager.
          runbook_url: https://github.com/sluice-kafka/sluice/blob/main/docs/guides/alerts.md#sluiceservingcertificatenotrenewed

      # Without topics nothing is missed, and Sluice makes no calls that would show a recovery.
      - alert: SluiceTopicsNotApplied
        expr: |
          max by (job, cluster) (sluice_topic_cluster_reachable{job="sluice/sluice"}) == 0
          and on (job, cluster) sluice_topic_resources{job="sluice/sluice", state!~"paused|unmanaged"} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Sluice cannot apply KafkaTopics.
          description: Sluice cannot connect to the Kafka cluster {{ $labels.cluster }}. Run sluice status -A, or check the cluster's Events, for the cause.
          runbook_url: https://github.com/sluice-kafka/sluice/blob/main/docs/guides/alerts.md#sluicetopicsnotapplied

      # Empty partitions finish without any copied bytes.
      - alert: SluiceRebalanceStuck
        expr: |
          max by (job, namespace, name) (sluice_rebalance_moved_ratio{job="sluice/sluice"})
          unless on (job, namespace, name) changes(sluice_rebalance_copied_bytes{job="sluice/sluice"}[15m]) > 0
          unless on (job, namespace, name) changes(sluice_rebalance_partitions{job="sluice/sluice", state="finished"}[15m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A rebalance is making no progress.
          description: The rebalance {{ $labels.name }} in {{ $labels.namespace }} is not moving any data. Run sluice status -n {{ $labels.namespace }} to see what it is waiting for.
          runbook_url: https://github.com/sluice-kafka/sluice/blob/main/docs/guides/alerts.md#sluicerebalancestuck
