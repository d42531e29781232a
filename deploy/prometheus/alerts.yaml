# Alerts that need an operator. Each has a summary and an action; docs/reference/metrics.md lists them. Name this file in
# `rule_files`, and use the job names of prometheus.yaml: daybook (the bookies), daybook-proxy, daybook-janitor and
# daybook-zookeeper. The rules assume one cluster per Prometheus, and a scrape interval of at most one minute.
groups:
  - name: daybook
    rules:
      - alert: DaybookBookieDown
        expr: up{job="daybook"} == 0 or (max(daybook_repair_down_bookies) > 0 unless count(up{job="daybook"} == 0))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ with $labels.instance }}Bookie {{ . }}{{ else }}A bookie that is no longer a target{{ end }} does not respond"
          action: Run `daybook cluster status`. It says how to restart the bookie, to rejoin it with empty disks, or to replace it.

      # A pod that is pending or deleted is not a target, so it has no `up` series. The auditor still counts it.
      - alert: DaybookTwoBookiesDown
        expr: |
          count(up{job="daybook"} == 0) >= 2
          or max(daybook_repair_down_bookies) >= 2
          or (count(last_over_time(up{job="daybook"}[1d])) >= 2 unless count(up{job="daybook"}))
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} bookies are down; if another fails, entries with three replicas may become unavailable"
          action: Restart the bookies or restore their disks. `daybook bookie list` shows which are down.

      - alert: DaybookBookieReadOnly
        expr: daybook_readonly{reason!="disk-full"} == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Bookie {{ $labels.instance }} has been read-only for an hour (reason: {{ $labels.reason }})"
          action: If the maintenance is over, run `daybook bookie readonly BOOKIE --off`, or restart without bookie.read-only.

      - alert: DaybookCopiesMissing
        expr: max(daybook_repair_marked_ledgers) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} ledgers have been under-replicated for an hour"
          action: "`daybook cluster audit` shows why each repair is waiting."

      - alert: DaybookCopiesAtRisk
        expr: max(daybook_repair_down_bookies) > 0 or max(daybook_repair_suspect_ledgers) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: A bookie has been down, or has had lost or damaged entries, for an hour
          action: "`daybook cluster audit` names it. If a bookie will not return, run `daybook bookie replace BOOKIE`."

      - alert: DaybookCopiesDamaged
        expr: increase(daybook_client_read_damaged_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has read entries that failed their checksum"
          action: Run `daybook cluster audit --copies --repair`, and check the disk of the bookie that it names.

      - alert: DaybookEntriesLost
        expr: increase(daybook_repair_damaged_fragments_total[6h]) > 0 or increase(daybook_client_read_lost_total[6h]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has found acknowledged entries that no bookie has"
          action: Its log names the ledger. Keep the disks of failed bookies, and follow docs/operate/repair.md.

      - alert: DaybookNobodyAudits
        expr: sum(daybook_repair_auditor) == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: No auditor is running, so lost replicas are not detected
          action: Run `daybook cluster audit` to see whether repair is disabled, and check the bookies' logs.

      - alert: DaybookDiskStalls
        expr: max by (instance) (daybook_journal_slow) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The journal disk of {{ $labels.instance }} has stalled repeatedly for 5 minutes
          action: Check the disk. `daybook bookie readonly BOOKIE` sends writers to other bookies.

      - alert: DaybookDeadDisk
        expr: max by (instance, directory) (daybook_directory_failed) == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is running without {{ $labels.directory }}, whose disk has failed"
          action: Replace the disk, and let the bookie rejoin; see docs/operate/repair.md#when-a-disk-dies.

      # Only busy journals are compared. An idle journal reports a latency of 0, and a few syncs have no useful median.
      - alert: DaybookSlowDisk
        expr: |
          max by (instance, journal) (
            daybook_journal_sync_recent_seconds{quantile="0.5"} > 0.005
            and on (instance, journal) rate(daybook_journal_sync_seconds_count[5m]) > 0.3
          ) > 10 * scalar(quantile(0.5,
            daybook_journal_sync_recent_seconds{quantile="0.5"} > 0
            and on (instance, journal) rate(daybook_journal_sync_seconds_count[5m]) > 0.3
          ))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Syncs of journal {{ $labels.journal }} on {{ $labels.instance }} take ten times as long as on most other journals
          action: Check the disk. `daybook bookie readonly BOOKIE` sends writers to other bookies.

      - alert: DaybookDiskSpaceLow
        expr: |
          (daybook_directory_free_bytes - daybook_directory_reserved_bytes) / daybook_directory_size_bytes < 0.1
          unless daybook_directory_failed == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.directory }} on {{ $labels.instance }} has less than 10% of its disk left for new entries"
          action: Add bookies, or shorten the retention of large streams. `daybook stream list --long` shows their sizes.

      - alert: DaybookDiskFillingUp
        expr: |
          predict_linear(daybook_directory_free_bytes[1h], 6 * 3600) < daybook_directory_reserved_bytes
          and daybook_directory_free_bytes / daybook_directory_size_bytes < 0.5
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: At the current rate, {{ $labels.directory }} on {{ $labels.instance }} is full within 6 hours
          action: Check that a janitor is active. Add bookies, or shorten the retention of the streams that grow.

      - alert: DaybookDiskFull
        expr: daybook_readonly{reason="disk-full"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Bookie {{ $labels.instance }} is read-only because a disk is nearly full
          action: Truncate or delete streams, then run `daybook cluster free-space`. The bookie resumes automatically.

      - alert: DaybookNoRoom
        expr: daybook_flush_blocked == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot flush its write cache because its disk is full"
          action: Free disk space. The bookie then resumes automatically.

      - alert: DaybookAppendsRefused
        expr: sum by (instance) (rate(daybook_journal_refused_appends_total[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has refused appends for 10 minutes: its disk is slower than the writers"
          action: Add bookies, or slow the writers down.

      - alert: DaybookClockSkew
        expr: abs(daybook_clock_skew_seconds) > 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The clock of {{ $labels.instance }} differs from ZooKeeper's by {{ $value }} seconds, which can delay retention
          action: Check the time synchronization of that machine, or of ZooKeeper's leader if all instances report skew.

      - alert: DaybookMetadataRestored
        expr: max(daybook_gc_stopped) == 1
        labels: {severity: warning}
        annotations:
          summary: The metadata was restored from a backup, so bookies delete no ledgers and their disks fill up
          action: Run `daybook cluster restore-report`, salvage what you need, then run `daybook cluster resume-gc`.

      - alert: DaybookBackupOutdated
        expr: time() - max(last_over_time(daybook_janitor_last_backup_seconds[1d])) > 26 * 3600
        for: 2h
        labels: {severity: warning}
        annotations:
          summary: No backup of the metadata has succeeded for more than a day
          action: Run `daybook cluster backup FILE`, and check the job that should run it regularly.

  - name: daybook-certificates
    rules:
      - alert: DaybookCertificateExpiring
        expr: daybook_tls_certificate_expiry_seconds{kind="certificate"} - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: The certificate {{ $labels.file }} on {{ $labels.instance }} expires within 14 days
          action: Replace the file; no restart is needed. If you already have, the server's log says why it was rejected.

      - alert: DaybookAuthorityExpiring
        expr: daybook_tls_certificate_expiry_seconds{kind="authority"} - time() < 60 * 86400
        labels: {severity: warning}
        annotations:
          summary: The CA {{ $labels.subject }} in {{ $labels.file }} on {{ $labels.instance }} expires within 60 days
          action: Add a new CA to all bundles, renew the certificates with it, then remove the old CA.

      - alert: DaybookCertificateAboutToExpire
        expr: daybook_tls_certificate_expiry_seconds - time() < 2 * 86400
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.subject }} in {{ $labels.file }} on {{ $labels.instance }} has expired or expires within 2 days"
          action: Replace the file now. New connections fail once it has expired.

  - name: daybook-proxies
    rules:
      - alert: DaybookProxyDown
        expr: up{job="daybook-proxy"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Proxy {{ $labels.instance }} does not respond
          action: Restart it, and read its log. The other proxies take over its streams meanwhile.

      - alert: DaybookNoProxy
        expr: count(last_over_time(up{job="daybook-proxy"}[1d])) unless count(up{job="daybook-proxy"} == 1 unless on (instance) daybook_proxy_draining == 1)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Every proxy is down or draining, so clients of proxies cannot append
          action: Start a proxy, or end a drain with `daybook proxy drain HOST:PORT --end`.

      - alert: DaybookProxyDraining
        expr: daybook_proxy_draining == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: Proxy {{ $labels.instance }} has been draining for an hour
          action: Stop it, or return it to service with `daybook proxy drain HOST:PORT --end`.

      # A gRPC redirect to a stream's owner also has the status UNAVAILABLE, so a few such responses are normal.
      - alert: DaybookProxyErrors
        expr: |
          (sum by (instance) (rate(daybook_proxy_request_seconds_count{status=~"5..|UNAVAILABLE|INTERNAL|UNKNOWN|DATA_LOSS|DEADLINE_EXCEEDED"}[5m])) > 0.1)
          / sum by (instance) (rate(daybook_proxy_request_seconds_count[5m])) > 0.05
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to proxy {{ $labels.instance }} fail"
          action: Run `daybook cluster status`, and read the proxy's log.

      # The duration of a request includes waiting for new records, and whole sessions. The latency of appends does not.
      - alert: DaybookProxySlow
        expr: daybook_client_append_recent_seconds{job="daybook-proxy", quantile="0.99"} > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The 99th percentile of appends through proxy {{ $labels.instance }} is {{ $value | humanizeDuration }}
          action: Look for slow disks with `daybook cluster status`, and check the proxy's CPU and network.

      - alert: DaybookProxyMemory
        expr: rate(daybook_proxy_memory_rejections_total[5m]) + rate(daybook_proxy_memory_evictions_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Proxy {{ $labels.instance }} rejects requests or disconnects clients because its {{ $labels.budget }} budget is used up
          action: Raise the proxy's `memory` setting, add proxies, or find the clients that read slowly.

  # The active janitor exports the metrics of cursors and Kafka consumer groups. Aggregating away its instance keeps an
  # alert firing when another janitor is elected, and last_over_time bridges the gap until that janitor has finished its
  # first scan. All records of a partition in which a group has not committed count as unread. To exclude such
  # partitions, add `and daybook_group_offset` directly after the second last_over_time(...).
  - name: daybook-consumers
    rules:
      - alert: DaybookConsumerLagging
        expr: |
          max by (stream_namespace, stream, cursor) (last_over_time(daybook_cursor_lag_seconds[3m])) > 15 * 60
          or max by (stream_namespace, topic, group) (last_over_time(daybook_group_lag_seconds[3m])) > 15 * 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ if $labels.topic }}Group {{ $labels.group }} of topic {{ $labels.topic }}{{ else }}Cursor {{ $labels.cursor }} of stream {{ $labels.stream }}{{ end }} is {{ $value | humanizeDuration }} behind"
          action: Start or speed up its consumer. {{ if $labels.topic }}`daybook group describe GROUP` shows the lag of each partition.{{ else }}Remove an obsolete cursor with `daybook stream cursor delete STREAM CURSOR --yes`.{{ end }}

      - alert: DaybookConsumerDead
        expr: |
          max by (stream_namespace, stream, cursor) (last_over_time(daybook_cursor_lag_records[3m])) > 0
          and max by (stream_namespace, stream, cursor) (last_over_time(daybook_cursor_expired[3m])) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The consumer of cursor {{ $labels.cursor }} of stream {{ $labels.stream }} has died, and {{ $value }} records are unread
          action: Restart the consumer. `daybook stream cursor list STREAM` shows the last holder.

      - alert: DaybookConsumerMissedRecords
        expr: max by (stream_namespace, stream, cursor) (last_over_time(daybook_cursor_truncated_records[3m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} records of stream {{ $labels.stream }} were deleted before cursor {{ $labels.cursor }} read them"
          action: Move the cursor to the head that `daybook stream info STREAM` shows with `daybook stream cursor set STREAM CURSOR OFFSET`, and lengthen the stream's retention.

      # The first line finds a namespace whose janitors are all gone or on standby, and the second a cluster without any.
      - alert: DaybookNoJanitor
        expr: |
          (group by (stream_namespace) (last_over_time(daybook_janitor_active[1d])) unless on (stream_namespace) daybook_janitor_active == 1)
          or absent_over_time(daybook_janitor_active[1d])
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: No janitor is active{{ with $labels.stream_namespace }} in namespace {{ . }}{{ end }}, so no space is freed and consumer lag is not monitored
          action: Start a proxy or `daybook cluster janitor`, and let Prometheus scrape its admin port.

      - alert: DaybookLagMetricsOutdated
        expr: max by (stream_namespace) (daybook_janitor_scan_failed_streams > 0 or daybook_janitor_scan_age_seconds > 30 * 60)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The janitor of namespace {{ $labels.stream_namespace }} cannot read all streams, so their consumer lag is outdated
          action: Run `daybook cluster status`. The janitor's log names a stream and the reason.

      - alert: DaybookCursorsOmitted
        expr: max by (stream_namespace) (daybook_janitor_omitted_cursors) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} cursors of namespace {{ $labels.stream_namespace }} have no metrics"
          action: Raise janitor.metrics.cursors-max on all proxies and janitors, or delete obsolete cursors.

      - alert: DaybookGroupOffsetsOmitted
        expr: max by (stream_namespace) (daybook_janitor_omitted_group_offsets) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} offsets of Kafka consumer groups in namespace {{ $labels.stream_namespace }} have no metrics"
          action: Raise janitor.metrics.cursors-max on all proxies and janitors, or delete obsolete groups.

  - name: daybook-compaction
    rules:
      # The window is longer than the backoff between failed passes, and a single failure leaves it before the alert fires.
      - alert: DaybookCompactionFailing
        expr: sum by (instance) (increase(daybook_janitor_compaction_passes_total{outcome="failed"}[45m])) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: Key compaction on {{ $labels.instance }} fails repeatedly
          action: The log names the stream and the reason. Run `daybook stream check STREAM --records`.

      - alert: DaybookCompactionBehind
        expr: max by (instance) (daybook_janitor_compaction_due_seconds) > 6 * 3600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: A compaction pass on {{ $labels.instance }} has been due for more than 6 hours
          action: Check for failed passes or an unfinished restore. Otherwise raise janitor.rewrite.rate, or add janitors.

  - name: daybook-archive
    rules:
      - alert: DaybookArchiveFailing
        expr: max by (instance) (daybook_janitor_archive_failing_streams) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Streams cannot be archived by {{ $labels.instance }}
          action: Run `daybook archive status`, which shows the reason. Watch the free space of the bookies.

      - alert: DaybookArchiveBehind
        expr: max by (instance) (daybook_janitor_archive_uncopied_seconds) > 3600
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: A closed segment has waited more than an hour for {{ $labels.instance }} to copy it
          action: Check for failures or an unfinished restore. Otherwise raise janitor.rewrite.rate, or add janitors.

      - alert: DaybookArchiveExposureExceeded
        expr: max by (stream_namespace) (daybook_archive_exposure_exceeded_streams) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Records in {{ $labels.stream_namespace }} stay outside the archive for longer than their stream permits
          action: Run `daybook archive status`, which shows each stream's exposure and last failure.

      - alert: DaybookArchiveRequestsFailing
        expr: >-
          sum by (instance) (rate(daybook_archive_requests_total{outcome!~"ok|absent"}[5m]))
          / sum by (instance) (rate(daybook_archive_requests_total[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: More than 10% of the requests from {{ $labels.instance }} to the archive fail
          action: The log has the response of the store. Check the store, the network and the credentials.

  - name: daybook-zookeeper
    rules:
      - alert: DaybookMetadataUnreachable
        expr: daybook_metadata_connected == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not connected to ZooKeeper"
          action: Run `daybook cluster status`. If ZooKeeper has a quorum, check this machine's network and certificate.

      - alert: DaybookMetadataSlow
        expr: max(daybook_metadata_recent_seconds{quantile="0.5"}) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The median request to ZooKeeper takes {{ $value | humanizeDuration }}
          action: Check the disks of the ZooKeeper servers. They should not be shared with bookies.

      - alert: DaybookZooKeeperDown
        expr: up{job="daybook-zookeeper"} == 0 or daybook_zookeeper_serving == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: ZooKeeper server {{ $labels.instance }} is down or is not part of a quorum
          action: Restart it, and read its log. Stop no other member until it is back.

      - alert: DaybookZooKeeperNoQuorum
        expr: count(last_over_time(up{job="daybook-zookeeper"}[1d])) unless count(daybook_zookeeper_serving == 1)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No ZooKeeper server is serving, so streams cannot be opened, and open writers stop when their lease ends
          action: Start the members that are down, and check the network between them. See docs/operate/zookeeper.md.

      - alert: DaybookZooKeeperFollowerMissing
        expr: daybook_zookeeper_members - 1 - daybook_zookeeper_followers_synced > 0 and daybook_zookeeper_leader == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} ZooKeeper members are not in sync with the leader {{ $labels.instance }}"
          action: "`daybook cluster status` names them. Stop no other member until they are back."

      - alert: DaybookZooKeeperDiskSpaceLow
        expr: daybook_zookeeper_disk_free_bytes / daybook_zookeeper_disk_total_bytes < 0.1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: ZooKeeper server {{ $labels.instance }} has less than 10% of its disk free
          action: Free space on the disk of zookeeper.data. A server stops when it cannot write its log.
