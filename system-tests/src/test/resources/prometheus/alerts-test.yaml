# Tests of deploy/prometheus/alerts.yaml, for `promtool test rules`. Every alert has a case in which it fires, and one
# in which it does not. Samples are one minute apart, which is the longest supported scrape interval.
rule_files:
  - ../../../../../deploy/prometheus/alerts.yaml
evaluation_interval: 1m
tests:
  - name: one bookie is down, then two
    interval: 1m
    input_series:
      - {series: 'up{job="daybook", instance="b1"}', values: 0x20}
      - {series: 'up{job="daybook", instance="b2"}', values: 1x10 0x10}
      - {series: 'up{job="daybook-proxy", instance="p1"}', values: 0x20}
    alert_rule_test:
      - {alertname: DaybookBookieDown, eval_time: 2m, exp_alerts: []}
      - alertname: DaybookBookieDown
        eval_time: 8m
        exp_alerts:
          - exp_labels: {job: daybook, instance: b1, severity: warning}
            exp_annotations:
              summary: "Bookie b1 does not respond"
              action: "Run `daybook cluster status`. It says how to restart the bookie, to rejoin it with empty disks, or to replace it."
      - {alertname: DaybookTwoBookiesDown, eval_time: 8m, exp_alerts: []}
      - alertname: DaybookTwoBookiesDown
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: "2 bookies are down; if another fails, entries with three replicas may become unavailable"
              action: "Restart the bookies or restore their disks. `daybook bookie list` shows which are down."

  - name: read-only bookies
    interval: 1m
    input_series:
      - {series: 'daybook_readonly{instance="b1", reason="operator"}', values: 1x70}
      - {series: 'daybook_readonly{instance="b2", reason="disk-full"}', values: 0x10 1x60}
      - {series: 'daybook_readonly{instance="b3", reason="operator"}', values: 0x70}
    alert_rule_test:
      - {alertname: DaybookBookieReadOnly, eval_time: 30m, exp_alerts: []}
      - alertname: DaybookBookieReadOnly
        eval_time: 65m
        exp_alerts:
          - exp_labels: {instance: b1, reason: operator, severity: warning}
            exp_annotations:
              summary: "Bookie b1 has been read-only for an hour (reason: operator)"
              action: "If the maintenance is over, run `daybook bookie readonly BOOKIE --off`, or restart without bookie.read-only."
      - {alertname: DaybookDiskFull, eval_time: 5m, exp_alerts: []}
      - alertname: DaybookDiskFull
        eval_time: 15m
        exp_alerts:
          - exp_labels: {instance: b2, reason: disk-full, severity: critical}
            exp_annotations:
              summary: "Bookie b2 is read-only because a disk is nearly full"
              action: "Truncate or delete streams, then run `daybook cluster free-space`. The bookie resumes automatically."

  - name: a repair takes long and then ends
    interval: 1m
    input_series:
      - {series: 'daybook_repair_marked_ledgers{instance="b1"}', values: 7x70 0x10}
      - {series: 'daybook_repair_down_bookies{instance="b1"}', values: 1x70 0x10}
    alert_rule_test:
      - {alertname: DaybookCopiesMissing, eval_time: 30m, exp_alerts: []}
      - alertname: DaybookCopiesMissing
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "7 ledgers have been under-replicated for an hour"
              action: "`daybook cluster audit` shows why each repair is waiting."
      - {alertname: DaybookCopiesMissing, eval_time: 75m, exp_alerts: []}
      - {alertname: DaybookCopiesAtRisk, eval_time: 30m, exp_alerts: []}
      - alertname: DaybookCopiesAtRisk
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "A bookie has been down, or has had lost or damaged entries, for an hour"
              action: "`daybook cluster audit` names it. If a bookie will not return, run `daybook bookie replace BOOKIE`."

  - name: a bookie has damaged ledgers
    interval: 1m
    input_series:
      - {series: 'daybook_repair_suspect_ledgers{instance="b1"}', values: 2x70}
      - {series: 'daybook_repair_down_bookies{instance="b1"}', values: 0x70}
    alert_rule_test:
      - alertname: DaybookCopiesAtRisk
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "A bookie has been down, or has had lost or damaged entries, for an hour"
              action: "`daybook cluster audit` names it. If a bookie will not return, run `daybook bookie replace BOOKIE`."

  - name: damaged copies and lost entries
    interval: 1m
    input_series:
      - {series: 'daybook_client_read_damaged_total{instance="p1"}', values: 0x10 1x80}
      - {series: 'daybook_repair_damaged_fragments_total{instance="b1"}', values: 0x10 1x80}
      - {series: 'daybook_client_read_lost_total{instance="p1"}', values: 0x20 3x70}
    alert_rule_test:
      - {alertname: DaybookCopiesDamaged, eval_time: 5m, exp_alerts: []}
      - alertname: DaybookCopiesDamaged
        eval_time: 15m
        exp_alerts:
          - exp_labels: {instance: p1, severity: warning}
            exp_annotations:
              summary: "p1 has read entries that failed their checksum"
              action: "Run `daybook cluster audit --copies --repair`, and check the disk of the bookie that it names."
      - {alertname: DaybookCopiesDamaged, eval_time: 80m, exp_alerts: []}
      - {alertname: DaybookEntriesLost, eval_time: 5m, exp_alerts: []}
      - alertname: DaybookEntriesLost
        eval_time: 15m
        exp_alerts:
          - exp_labels: {instance: b1, severity: critical}
            exp_annotations:
              summary: "b1 has found acknowledged entries that no bookie has"
              action: "Its log names the ledger. Keep the disks of failed bookies, and follow docs/operate/repair.md."
      - alertname: DaybookEntriesLost
        eval_time: 25m
        exp_alerts:
          - exp_labels: {instance: b1, severity: critical}
            exp_annotations:
              summary: "b1 has found acknowledged entries that no bookie has"
              action: "Its log names the ledger. Keep the disks of failed bookies, and follow docs/operate/repair.md."
          - exp_labels: {instance: p1, severity: critical}
            exp_annotations:
              summary: "p1 has found acknowledged entries that no bookie has"
              action: "Its log names the ledger. Keep the disks of failed bookies, and follow docs/operate/repair.md."

  - name: the auditor stops
    interval: 1m
    input_series:
      - {series: 'daybook_repair_auditor{instance="b1"}', values: 1x20 0x20}
      - {series: 'daybook_repair_auditor{instance="b2"}', values: 0x40}
    alert_rule_test:
      - {alertname: DaybookNobodyAudits, eval_time: 19m, exp_alerts: []}
      - alertname: DaybookNobodyAudits
        eval_time: 39m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "No auditor is running, so lost replicas are not detected"
              action: "Run `daybook cluster audit` to see whether repair is disabled, and check the bookies' logs."

  - name: disks stall, fail and block flushes
    interval: 1m
    input_series:
      - {series: 'daybook_journal_slow{instance="b1", journal="/j"}', values: 1 1 0x8 1x10}
      - {series: 'daybook_directory_failed{instance="b1", directory="/d"}', values: 0x10 1x10}
      - {series: 'daybook_flush_blocked{instance="b1"}', values: 0x10 1x10}
    alert_rule_test:
      - {alertname: DaybookDiskStalls, eval_time: 8m, exp_alerts: []}
      - alertname: DaybookDiskStalls
        eval_time: 20m
        exp_alerts:
          - exp_labels: {instance: b1, severity: warning}
            exp_annotations:
              summary: "The journal disk of b1 has stalled repeatedly for 5 minutes"
              action: "Check the disk. `daybook bookie readonly BOOKIE` sends writers to other bookies."
      - {alertname: DaybookDeadDisk, eval_time: 8m, exp_alerts: []}
      - alertname: DaybookDeadDisk
        eval_time: 15m
        exp_alerts:
          - exp_labels: {instance: b1, directory: /d, severity: critical}
            exp_annotations:
              summary: "b1 is running without /d, whose disk has failed"
              action: "Replace the disk, and let the bookie rejoin; see docs/operate/repair.md#when-a-disk-dies."
      - {alertname: DaybookNoRoom, eval_time: 8m, exp_alerts: []}
      - alertname: DaybookNoRoom
        eval_time: 15m
        exp_alerts:
          - exp_labels: {instance: b1, severity: critical}
            exp_annotations:
              summary: "b1 cannot flush its write cache because its disk is full"
              action: "Free disk space. The bookie then resumes automatically."

  - name: one of the busy journals is slow
    interval: 1m
    input_series:
      - {series: 'daybook_journal_sync_recent_seconds{instance="b1", journal="/j", quantile="0.5"}', values: 0.05x20}
      - {series: 'daybook_journal_sync_seconds_count{instance="b1", journal="/j"}', values: 0+600x20}
      - {series: 'daybook_journal_sync_recent_seconds{instance="b2", journal="/j", quantile="0.5"}', values: 0.001x20}
      - {series: 'daybook_journal_sync_seconds_count{instance="b2", journal="/j"}', values: 0+600x20}
      - {series: 'daybook_journal_sync_recent_seconds{instance="b3", journal="/j", quantile="0.5"}', values: 0.001x20}
      - {series: 'daybook_journal_sync_seconds_count{instance="b3", journal="/j"}', values: 0+600x20}
      - {series: 'daybook_journal_sync_recent_seconds{instance="b4", journal="/j", quantile="0.5"}', values: 0x20}
      - {series: 'daybook_journal_sync_seconds_count{instance="b4", journal="/j"}', values: 0+0x20}
    alert_rule_test:
      - {alertname: DaybookSlowDisk, eval_time: 3m, exp_alerts: []}
      - alertname: DaybookSlowDisk
        eval_time: 15m
        exp_alerts:
          - exp_labels: {instance: b1, journal: /j, severity: warning}
            exp_annotations:
              summary: "Syncs of journal /j on b1 take ten times as long as on most other journals"
              action: "Check the disk. `daybook bookie readonly BOOKIE` sends writers to other bookies."

  - name: most journals are idle, and the busy ones are equally fast
    interval: 1m
    input_series:
      - {series: 'daybook_journal_sync_recent_seconds{instance="b1", journal="/j", quantile="0.5"}', values: 0.008x20}
      - {series: 'daybook_journal_sync_seconds_count{instance="b1", journal="/j"}', values: 0+600x20}
      - {series: 'daybook_journal_sync_recent_seconds{instance="b2", journal="/j", quantile="0.5"}', values: 0.008x20}
      - {series: 'daybook_journal_sync_seconds_count{instance="b2", journal="/j"}', values: 0+600x20}
      - {series: 'daybook_journal_sync_recent_seconds{instance="b3", journal="/j", quantile="0.5"}', values: 0x20}
      - {series: 'daybook_journal_sync_seconds_count{instance="b3", journal="/j"}', values: 0+0x20}
      - {series: 'daybook_journal_sync_recent_seconds{instance="b4", journal="/j", quantile="0.5"}', values: 0x20}
      - {series: 'daybook_journal_sync_seconds_count{instance="b4", journal="/j"}', values: 0+0x20}
      - {series: 'daybook_journal_sync_recent_seconds{instance="b5", journal="/j", quantile="0.5"}', values: 0x20}
      - {series: 'daybook_journal_sync_seconds_count{instance="b5", journal="/j"}', values: 0+0x20}
    alert_rule_test:
      - {alertname: DaybookSlowDisk, eval_time: 15m, exp_alerts: []}

  - name: a journal with few syncs is not compared
    interval: 1m
    input_series:
      - {series: 'daybook_journal_sync_recent_seconds{instance="b1", journal="/j", quantile="0.5"}', values: 0.05x20}
      - {series: 'daybook_journal_sync_seconds_count{instance="b1", journal="/j"}', values: 0+1x20}
      - {series: 'daybook_journal_sync_recent_seconds{instance="b2", journal="/j", quantile="0.5"}', values: 0.001x20}
      - {series: 'daybook_journal_sync_seconds_count{instance="b2", journal="/j"}', values: 0+600x20}
      - {series: 'daybook_journal_sync_recent_seconds{instance="b3", journal="/j", quantile="0.5"}', values: 0.001x20}
      - {series: 'daybook_journal_sync_seconds_count{instance="b3", journal="/j"}', values: 0+600x20}
    alert_rule_test:
      - {alertname: DaybookSlowDisk, eval_time: 15m, exp_alerts: []}

  - name: little free space, on a working and on a failed disk
    interval: 1m
    input_series:
      - {series: 'daybook_directory_free_bytes{instance="b1", directory="/d"}', values: 200x10 140x80}
      - {series: 'daybook_directory_size_bytes{instance="b1", directory="/d"}', values: 1000x90}
      - {series: 'daybook_directory_reserved_bytes{instance="b1", directory="/d"}', values: 50x90}
      - {series: 'daybook_directory_failed{instance="b1", directory="/d"}', values: 0x90}
      - {series: 'daybook_directory_free_bytes{instance="b2", directory="/d"}', values: 10x90}
      - {series: 'daybook_directory_size_bytes{instance="b2", directory="/d"}', values: 1000x90}
      - {series: 'daybook_directory_reserved_bytes{instance="b2", directory="/d"}', values: 50x90}
      - {series: 'daybook_directory_failed{instance="b2", directory="/d"}', values: 1x90}
    alert_rule_test:
      - {alertname: DaybookDiskSpaceLow, eval_time: 9m, exp_alerts: []}
      - alertname: DaybookDiskSpaceLow
        eval_time: 20m
        exp_alerts:
          - exp_labels: {instance: b1, directory: /d, severity: warning}
            exp_annotations:
              summary: "/d on b1 has less than 10% of its disk left for new entries"
              action: "Add bookies, or shorten the retention of large streams. `daybook stream list --long` shows their sizes."

  - name: a disk fills up, and others are steady or mostly empty
    interval: 1m
    input_series:
      - {series: 'daybook_directory_free_bytes{instance="b1", directory="/d"}', values: 450-2x90}
      - {series: 'daybook_directory_size_bytes{instance="b1", directory="/d"}', values: 1000x90}
      - {series: 'daybook_directory_reserved_bytes{instance="b1", directory="/d"}', values: 50x90}
      - {series: 'daybook_directory_failed{instance="b1", directory="/d"}', values: 0x90}
      - {series: 'daybook_directory_free_bytes{instance="b2", directory="/d"}', values: 300x90}
      - {series: 'daybook_directory_size_bytes{instance="b2", directory="/d"}', values: 1000x90}
      - {series: 'daybook_directory_reserved_bytes{instance="b2", directory="/d"}', values: 50x90}
      - {series: 'daybook_directory_failed{instance="b2", directory="/d"}', values: 0x90}
      - {series: 'daybook_directory_free_bytes{instance="b3", directory="/d"}', values: 990-3x90}
      - {series: 'daybook_directory_size_bytes{instance="b3", directory="/d"}', values: 1000x90}
      - {series: 'daybook_directory_reserved_bytes{instance="b3", directory="/d"}', values: 50x90}
      - {series: 'daybook_directory_failed{instance="b3", directory="/d"}', values: 0x90}
    alert_rule_test:
      - {alertname: DaybookDiskFillingUp, eval_time: 20m, exp_alerts: []}
      - alertname: DaybookDiskFillingUp
        eval_time: 60m
        exp_alerts:
          - exp_labels: {instance: b1, directory: /d, severity: warning}
            exp_annotations:
              summary: "At the current rate, /d on b1 is full within 6 hours"
              action: "Check that a janitor is active. Add bookies, or shorten the retention of the streams that grow."

  - name: appends are refused briefly, then continuously
    interval: 1m
    input_series:
      - {series: 'daybook_journal_refused_appends_total{instance="b1", journal="/j"}', values: 0 5x20 10+5x20}
    alert_rule_test:
      - {alertname: DaybookAppendsRefused, eval_time: 15m, exp_alerts: []}
      - alertname: DaybookAppendsRefused
        eval_time: 40m
        exp_alerts:
          - exp_labels: {instance: b1, severity: warning}
            exp_annotations:
              summary: "b1 has refused appends for 10 minutes: its disk is slower than the writers"
              action: "Add bookies, or slow the writers down."

  - name: a clock falls behind, and the metadata is restored
    interval: 1m
    input_series:
      - {series: 'daybook_clock_skew_seconds{instance="b1"}', values: 1x10 -5x10}
      - {series: 'daybook_gc_stopped{instance="b1"}', values: 0x10 1x10}
    alert_rule_test:
      - {alertname: DaybookClockSkew, eval_time: 9m, exp_alerts: []}
      - alertname: DaybookClockSkew
        eval_time: 20m
        exp_alerts:
          - exp_labels: {instance: b1, severity: warning}
            exp_annotations:
              summary: "The clock of b1 differs from ZooKeeper's by 5 seconds, which can delay retention"
              action: "Check the time synchronization of that machine, or of ZooKeeper's leader if all instances report skew."
      - {alertname: DaybookMetadataRestored, eval_time: 9m, exp_alerts: []}
      - alertname: DaybookMetadataRestored
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "The metadata was restored from a backup, so bookies delete no ledgers and their disks fill up"
              action: "Run `daybook cluster restore-report`, salvage what you need, then run `daybook cluster resume-gc`."

  - name: a certificate has 10 days left, then 1, and is renewed
    interval: 1m
    input_series:
      - {series: 'daybook_tls_certificate_expiry_seconds{instance="b1", file="/b1.pem", kind="certificate", subject="CN=b1"}', values: 864000x4 86400x4 31536000x4}
      - {series: 'daybook_tls_certificate_expiry_seconds{instance="b1", file="/ca.pem", kind="authority", subject="CN=ca"}', values: 31536000x14}
    alert_rule_test:
      - alertname: DaybookCertificateExpiring
        eval_time: 2m
        exp_alerts:
          - exp_labels: {instance: b1, file: /b1.pem, kind: certificate, subject: "CN=b1", severity: warning}
            exp_annotations:
              summary: "The certificate /b1.pem on b1 expires within 14 days"
              action: "Replace the file; no restart is needed. If you already have, the server's log says why it was rejected."
      - {alertname: DaybookCertificateAboutToExpire, eval_time: 2m, exp_alerts: []}
      - alertname: DaybookCertificateAboutToExpire
        eval_time: 7m
        exp_alerts:
          - exp_labels: {instance: b1, file: /b1.pem, kind: certificate, subject: "CN=b1", severity: critical}
            exp_annotations:
              summary: "CN=b1 in /b1.pem on b1 has expired or expires within 2 days"
              action: "Replace the file now. New connections fail once it has expired."
      - {alertname: DaybookCertificateExpiring, eval_time: 12m, exp_alerts: []}
      - {alertname: DaybookCertificateAboutToExpire, eval_time: 12m, exp_alerts: []}
      - {alertname: DaybookAuthorityExpiring, eval_time: 2m, exp_alerts: []}

  - name: a CA and a certificate have 30 days left
    interval: 1m
    input_series:
      - {series: 'daybook_tls_certificate_expiry_seconds{instance="b1", file="/b1.pem", kind="certificate", subject="CN=b1"}', values: 2592000x4}
      - {series: 'daybook_tls_certificate_expiry_seconds{instance="b1", file="/ca.pem", kind="authority", subject="CN=ca"}', values: 2592000x4}
    alert_rule_test:
      - alertname: DaybookAuthorityExpiring
        eval_time: 2m
        exp_alerts:
          - exp_labels: {instance: b1, file: /ca.pem, kind: authority, subject: "CN=ca", severity: warning}
            exp_annotations:
              summary: "The CA CN=ca in /ca.pem on b1 expires within 60 days"
              action: "Add a new CA to all bundles, renew the certificates with it, then remove the old CA."
      - {alertname: DaybookCertificateExpiring, eval_time: 2m, exp_alerts: []}

  - name: one proxy is down, then the other is drained
    interval: 1m
    input_series:
      - {series: 'up{job="daybook-proxy", instance="p1"}', values: 0x90}
      - {series: 'up{job="daybook-proxy", instance="p2"}', values: 1x90}
      - {series: 'daybook_proxy_draining{instance="p2"}', values: 0x10 1x80}
    alert_rule_test:
      - {alertname: DaybookProxyDown, eval_time: 2m, exp_alerts: []}
      - alertname: DaybookProxyDown
        eval_time: 8m
        exp_alerts:
          - exp_labels: {job: daybook-proxy, instance: p1, severity: warning}
            exp_annotations:
              summary: "Proxy p1 does not respond"
              action: "Restart it, and read its log. The other proxies take over its streams meanwhile."
      - {alertname: DaybookNoProxy, eval_time: 8m, exp_alerts: []}
      - alertname: DaybookNoProxy
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: "Every proxy is down or draining, so clients of proxies cannot append"
              action: "Start a proxy, or end a drain with `daybook proxy drain HOST:PORT --end`."
      - {alertname: DaybookProxyDraining, eval_time: 30m, exp_alerts: []}
      - alertname: DaybookProxyDraining
        eval_time: 80m
        exp_alerts:
          - exp_labels: {instance: p2, severity: warning}
            exp_annotations:
              summary: "Proxy p2 has been draining for an hour"
              action: "Stop it, or return it to service with `daybook proxy drain HOST:PORT --end`."

  - name: a cluster has bookies only, and an external ZooKeeper
    interval: 1m
    input_series:
      - {series: 'up{job="daybook", instance="b1"}', values: 1x20}
    alert_rule_test:
      - {alertname: DaybookNoProxy, eval_time: 15m, exp_alerts: []}
      - {alertname: DaybookZooKeeperNoQuorum, eval_time: 15m, exp_alerts: []}
      - {alertname: DaybookNoJanitor, eval_time: 5m, exp_alerts: []}
      - alertname: DaybookNoJanitor
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "No janitor is active, so no space is freed and consumer lag is not monitored"
              action: "Start a proxy or `daybook cluster janitor`, and let Prometheus scrape its admin port."

  - name: server errors, client errors, and a few redirects
    interval: 1m
    input_series:
      - {series: 'daybook_proxy_request_seconds_count{instance="p1", status="200"}', values: 0+480x20}
      - {series: 'daybook_proxy_request_seconds_count{instance="p1", status="503"}', values: 0+60x20}
      - {series: 'daybook_proxy_request_seconds_count{instance="p1", status="UNAVAILABLE"}', values: 0+60x20}
      - {series: 'daybook_proxy_request_seconds_count{instance="p2", status="200"}', values: 0+60x20}
      - {series: 'daybook_proxy_request_seconds_count{instance="p2", status="404"}', values: 0+600x20}
      - {series: 'daybook_proxy_request_seconds_count{instance="p3", status="UNAVAILABLE"}', values: 0+1x20}
    alert_rule_test:
      - {alertname: DaybookProxyErrors, eval_time: 5m, exp_alerts: []}
      - alertname: DaybookProxyErrors
        eval_time: 15m
        exp_alerts:
          - exp_labels: {instance: p1, severity: critical}
            exp_annotations:
              summary: "20% of the requests to proxy p1 fail"
              action: "Run `daybook cluster status`, and read the proxy's log."

  - name: a proxy becomes slow and runs out of memory
    interval: 1m
    input_series:
      - {series: 'daybook_client_append_recent_seconds{job="daybook-proxy", instance="p1", quantile="0.99"}', values: 0.01x15 2x15}
      - {series: 'daybook_proxy_memory_rejections_total{instance="p1", budget="readers"}', values: 0x30}
      - {series: 'daybook_proxy_memory_evictions_total{instance="p1", budget="readers"}', values: 0x14 1+1x15}
    alert_rule_test:
      - {alertname: DaybookProxySlow, eval_time: 14m, exp_alerts: []}
      - alertname: DaybookProxySlow
        eval_time: 30m
        exp_alerts:
          - exp_labels: {job: daybook-proxy, instance: p1, quantile: "0.99", severity: warning}
            exp_annotations:
              summary: "The 99th percentile of appends through proxy p1 is 2s"
              action: "Look for slow disks with `daybook cluster status`, and check the proxy's CPU and network."
      - {alertname: DaybookProxyMemory, eval_time: 14m, exp_alerts: []}
      - alertname: DaybookProxyMemory
        eval_time: 30m
        exp_alerts:
          - exp_labels: {instance: p1, budget: readers, severity: warning}
            exp_annotations:
              summary: "Proxy p1 rejects requests or disconnects clients because its readers budget is used up"
              action: "Raise the proxy's `memory` setting, add proxies, or find the clients that read slowly."

  - name: a lag alert continues while another janitor is elected, and ends with the cursor
    interval: 1m
    input_series:
      - {series: 'daybook_cursor_lag_seconds{stream_namespace="default", stream="orders", cursor="billing", instance="p1"}', values: 3600x10 stale}
      - {series: 'daybook_cursor_lag_seconds{stream_namespace="default", stream="orders", cursor="billing", instance="p2"}', values: _x12 3600x5 stale}
      - {series: 'daybook_cursor_lag_seconds{stream_namespace="default", stream="orders", cursor="audit", instance="p1"}', values: 30x25}
    alert_rule_test:
      - {alertname: DaybookConsumerLagging, eval_time: 2m, exp_alerts: []}
      - alertname: DaybookConsumerLagging
        eval_time: 11m
        exp_alerts:
          - exp_labels: {stream_namespace: default, stream: orders, cursor: billing, severity: warning}
            exp_annotations:
              summary: "Cursor billing of stream orders is 1h 0m 0s behind"
              action: "Start or speed up its consumer. Remove an obsolete cursor with `daybook stream cursor delete STREAM CURSOR --yes`."
      - alertname: DaybookConsumerLagging
        eval_time: 14m
        exp_alerts:
          - exp_labels: {stream_namespace: default, stream: orders, cursor: billing, severity: warning}
            exp_annotations:
              summary: "Cursor billing of stream orders is 1h 0m 0s behind"
              action: "Start or speed up its consumer. Remove an obsolete cursor with `daybook stream cursor delete STREAM CURSOR --yes`."
      - {alertname: DaybookConsumerLagging, eval_time: 23m, exp_alerts: []}

  - name: a group that lags in two partitions raises one alert
    interval: 1m
    input_series:
      - {series: 'daybook_group_lag_seconds{stream_namespace="default", stream="orders", topic="orders", partition="0", group="billing", instance="p1"}', values: 1800x70}
      - {series: 'daybook_group_lag_seconds{stream_namespace="default", stream="orders/1", topic="orders", partition="1", group="billing", instance="p1"}', values: 3600x70}
      - {series: 'daybook_group_lag_seconds{stream_namespace="default", stream="orders", topic="orders", partition="0", group="audit", instance="p1"}', values: 30x70}
      - {series: 'daybook_janitor_omitted_group_offsets{stream_namespace="default", instance="p1"}', values: 7x70}
    alert_rule_test:
      - alertname: DaybookConsumerLagging
        eval_time: 10m
        exp_alerts:
          - exp_labels: {stream_namespace: default, topic: orders, group: billing, severity: warning}
            exp_annotations:
              summary: "Group billing of topic orders is 1h 0m 0s behind"
              action: "Start or speed up its consumer. `daybook group describe GROUP` shows the lag of each partition."
      - {alertname: DaybookGroupOffsetsOmitted, eval_time: 30m, exp_alerts: []}
      - alertname: DaybookGroupOffsetsOmitted
        eval_time: 65m
        exp_alerts:
          - exp_labels: {stream_namespace: default, severity: warning}
            exp_annotations:
              summary: "7 offsets of Kafka consumer groups in namespace default have no metrics"
              action: "Raise janitor.metrics.cursors-max on all proxies and janitors, or delete obsolete groups."

  - name: consumers die, with and without unread records
    interval: 1m
    input_series:
      - {series: 'daybook_cursor_lag_records{stream_namespace="default", stream="orders", cursor="billing", instance="p1"}', values: 40x20}
      - {series: 'daybook_cursor_expired{stream_namespace="default", stream="orders", cursor="billing", instance="p1"}', values: 0x10 1x10}
      - {series: 'daybook_cursor_lag_records{stream_namespace="default", stream="orders", cursor="audit", instance="p1"}', values: 0x20}
      - {series: 'daybook_cursor_expired{stream_namespace="default", stream="orders", cursor="audit", instance="p1"}', values: 1x20}
      - {series: 'daybook_cursor_truncated_records{stream_namespace="default", stream="orders", cursor="billing", instance="p1"}', values: 0x10 9x10}
    alert_rule_test:
      - {alertname: DaybookConsumerDead, eval_time: 9m, exp_alerts: []}
      - alertname: DaybookConsumerDead
        eval_time: 20m
        exp_alerts:
          - exp_labels: {stream_namespace: default, stream: orders, cursor: billing, severity: warning}
            exp_annotations:
              summary: "The consumer of cursor billing of stream orders has died, and 40 records are unread"
              action: "Restart the consumer. `daybook stream cursor list STREAM` shows the last holder."
      - {alertname: DaybookConsumerMissedRecords, eval_time: 9m, exp_alerts: []}
      - alertname: DaybookConsumerMissedRecords
        eval_time: 15m
        exp_alerts:
          - exp_labels: {stream_namespace: default, stream: orders, cursor: billing, severity: critical}
            exp_annotations:
              summary: "9 records of stream orders were deleted before cursor billing read them"
              action: "Move the cursor to the head that `daybook stream info STREAM` shows with `daybook stream cursor set STREAM CURSOR OFFSET`, and lengthen the stream's retention."

  - name: the only janitor of one namespace disappears
    interval: 1m
    input_series:
      - {series: 'daybook_janitor_active{stream_namespace="default", instance="p1"}', values: 1x40}
      - {series: 'daybook_janitor_active{stream_namespace="default", instance="p2"}', values: 0x40}
      - {series: 'daybook_janitor_active{stream_namespace="other", instance="j1"}', values: 1x15 stale}
    alert_rule_test:
      - {alertname: DaybookNoJanitor, eval_time: 14m, exp_alerts: []}
      - alertname: DaybookNoJanitor
        eval_time: 30m
        exp_alerts:
          - exp_labels: {stream_namespace: other, severity: warning}
            exp_annotations:
              summary: "No janitor is active in namespace other, so no space is freed and consumer lag is not monitored"
              action: "Start a proxy or `daybook cluster janitor`, and let Prometheus scrape its admin port."

  - name: scans fail in one namespace, and stop in another
    interval: 1m
    input_series:
      - {series: 'daybook_janitor_scan_failed_streams{stream_namespace="default", instance="p1"}', values: 0x15 1x55}
      - {series: 'daybook_janitor_scan_age_seconds{stream_namespace="default", instance="p1"}', values: 20x70}
      - {series: 'daybook_janitor_scan_failed_streams{stream_namespace="other", instance="p2"}', values: 0x70}
      - {series: 'daybook_janitor_scan_age_seconds{stream_namespace="other", instance="p2"}', values: 0+60x70}
      - {series: 'daybook_janitor_omitted_cursors{stream_namespace="default", instance="p1"}', values: 12x70}
      - {series: 'daybook_janitor_omitted_cursors{stream_namespace="other", instance="p2"}', values: 0x70}
    alert_rule_test:
      - {alertname: DaybookLagMetricsOutdated, eval_time: 14m, exp_alerts: []}
      - alertname: DaybookLagMetricsOutdated
        eval_time: 30m
        exp_alerts:
          - exp_labels: {stream_namespace: default, severity: warning}
            exp_annotations:
              summary: "The janitor of namespace default cannot read all streams, so their consumer lag is outdated"
              action: "Run `daybook cluster status`. The janitor's log names a stream and the reason."
      - alertname: DaybookLagMetricsOutdated
        eval_time: 50m
        exp_alerts:
          - exp_labels: {stream_namespace: default, severity: warning}
            exp_annotations:
              summary: "The janitor of namespace default cannot read all streams, so their consumer lag is outdated"
              action: "Run `daybook cluster status`. The janitor's log names a stream and the reason."
          - exp_labels: {stream_namespace: other, severity: warning}
            exp_annotations:
              summary: "The janitor of namespace other cannot read all streams, so their consumer lag is outdated"
              action: "Run `daybook cluster status`. The janitor's log names a stream and the reason."
      - {alertname: DaybookCursorsOmitted, eval_time: 30m, exp_alerts: []}
      - alertname: DaybookCursorsOmitted
        eval_time: 65m
        exp_alerts:
          - exp_labels: {stream_namespace: default, severity: warning}
            exp_annotations:
              summary: "12 cursors of namespace default have no metrics"
              action: "Raise janitor.metrics.cursors-max on all proxies and janitors, or delete obsolete cursors."

  - name: ZooKeeper becomes slow and unreachable
    interval: 1m
    input_series:
      - {series: 'daybook_metadata_connected{instance="b1"}', values: 1x15 0x15}
      - {series: 'daybook_metadata_recent_seconds{instance="b1", quantile="0.5"}', values: 0.002x15 0.5x15}
    alert_rule_test:
      - {alertname: DaybookMetadataUnreachable, eval_time: 14m, exp_alerts: []}
      - alertname: DaybookMetadataUnreachable
        eval_time: 20m
        exp_alerts:
          - exp_labels: {instance: b1, severity: critical}
            exp_annotations:
              summary: "b1 is not connected to ZooKeeper"
              action: "Run `daybook cluster status`. If ZooKeeper has a quorum, check this machine's network and certificate."
      - {alertname: DaybookMetadataSlow, eval_time: 14m, exp_alerts: []}
      - alertname: DaybookMetadataSlow
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "The median request to ZooKeeper takes 500ms"
              action: "Check the disks of the ZooKeeper servers. They should not be shared with bookies."

  - name: a ZooKeeper member is down, then the quorum is lost
    interval: 1m
    input_series:
      - {series: 'up{job="daybook-zookeeper", instance="z1"}', values: 0x30}
      - {series: 'up{job="daybook-zookeeper", instance="z2"}', values: 1x30}
      - {series: 'daybook_zookeeper_serving{job="daybook-zookeeper", instance="z2"}', values: 1x15 0x15}
    alert_rule_test:
      - {alertname: DaybookZooKeeperDown, eval_time: 2m, exp_alerts: []}
      - alertname: DaybookZooKeeperDown
        eval_time: 10m
        exp_alerts:
          - exp_labels: {job: daybook-zookeeper, instance: z1, severity: warning}
            exp_annotations:
              summary: "ZooKeeper server z1 is down or is not part of a quorum"
              action: "Restart it, and read its log. Stop no other member until it is back."
      - {alertname: DaybookZooKeeperNoQuorum, eval_time: 10m, exp_alerts: []}
      - alertname: DaybookZooKeeperNoQuorum
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: "No ZooKeeper server is serving, so streams cannot be opened, and open writers stop when their lease ends"
              action: "Start the members that are down, and check the network between them. See docs/operate/zookeeper.md."
      - alertname: DaybookZooKeeperDown
        eval_time: 25m
        exp_alerts:
          - exp_labels: {job: daybook-zookeeper, instance: z1, severity: warning}
            exp_annotations:
              summary: "ZooKeeper server z1 is down or is not part of a quorum"
              action: "Restart it, and read its log. Stop no other member until it is back."
          - exp_labels: {job: daybook-zookeeper, instance: z2, severity: warning}
            exp_annotations:
              summary: "ZooKeeper server z2 is down or is not part of a quorum"
              action: "Restart it, and read its log. Stop no other member until it is back."

  - name: the leader loses a follower, and its disk fills up
    interval: 1m
    input_series:
      - {series: 'daybook_zookeeper_members{instance="z1"}', values: 3x30}
      - {series: 'daybook_zookeeper_leader{instance="z1"}', values: 1x30}
      - {series: 'daybook_zookeeper_followers_synced{instance="z1"}', values: 2x15 1x15}
      - {series: 'daybook_zookeeper_members{instance="z2"}', values: 3x30}
      - {series: 'daybook_zookeeper_leader{instance="z2"}', values: 0x30}
      - {series: 'daybook_zookeeper_followers_synced{instance="z2"}', values: 0x30}
      - {series: 'daybook_zookeeper_disk_free_bytes{instance="z1"}', values: 500x15 50x15}
      - {series: 'daybook_zookeeper_disk_total_bytes{instance="z1"}', values: 1000x30}
    alert_rule_test:
      - {alertname: DaybookZooKeeperFollowerMissing, eval_time: 14m, exp_alerts: []}
      - alertname: DaybookZooKeeperFollowerMissing
        eval_time: 30m
        exp_alerts:
          - exp_labels: {instance: z1, severity: warning}
            exp_annotations:
              summary: "1 ZooKeeper members are not in sync with the leader z1"
              action: "`daybook cluster status` names them. Stop no other member until they are back."
      - {alertname: DaybookZooKeeperDiskSpaceLow, eval_time: 14m, exp_alerts: []}
      - alertname: DaybookZooKeeperDiskSpaceLow
        eval_time: 30m
        exp_alerts:
          - exp_labels: {instance: z1, severity: critical}
            exp_annotations:
              summary: "ZooKeeper server z1 has less than 10% of its disk free"
              action: "Free space on the disk of zookeeper.data. A server stops when it cannot write its log."

  - name: pods disappear, so that their series end
    interval: 1m
    input_series:
      - {series: 'up{job="daybook", instance="b1"}', values: 1x30}
      - {series: 'daybook_repair_down_bookies{job="daybook", instance="b1"}', values: 0x10 2x20}
      - {series: 'up{job="daybook", instance="b2"}', values: 1x10 stale}
      - {series: 'up{job="daybook", instance="b3"}', values: 1x10 stale}
      - {series: 'up{job="daybook-proxy", instance="p1"}', values: 1x10 stale}
      - {series: 'up{job="daybook-zookeeper", instance="z1"}', values: 1x10 stale}
      - {series: 'daybook_zookeeper_serving{instance="z1"}', values: 1x10 stale}
    promql_expr_test:
      - {expr: 'count(ALERTS{severity="critical"})', eval_time: 9m, exp_samples: []}
      - expr: count(ALERTS{alertstate="firing", alertname=~"Daybook(BookieDown|TwoBookiesDown|NoProxy|ZooKeeperNoQuorum)"})
        eval_time: 30m
        exp_samples: [{labels: '{}', value: 4}]

  - name: the pods of all bookies disappear, and with them the auditor
    interval: 1m
    input_series:
      - {series: 'up{job="daybook", instance="b1"}', values: 1x10 stale}
      - {series: 'up{job="daybook", instance="b2"}', values: 1x10 stale}
    promql_expr_test:
      - expr: count(ALERTS{alertstate="firing", alertname="DaybookTwoBookiesDown"})
        eval_time: 30m
        exp_samples: [{labels: '{}', value: 1}]

  - name: backups stop
    interval: 1m
    input_series:
      - {series: 'daybook_janitor_last_backup_seconds{instance="p1"}', values: 0x60 3600x1800}
    alert_rule_test:
      - {alertname: DaybookBackupOutdated, eval_time: 26h, exp_alerts: []}
      - alertname: DaybookBackupOutdated
        eval_time: 30h
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "No backup of the metadata has succeeded for more than a day"
              action: "Run `daybook cluster backup FILE`, and check the job that should run it regularly."

  - name: compaction keeps failing on one proxy, and fails once on another
    interval: 1m
    input_series:
      - {series: 'daybook_janitor_compaction_passes_total{instance="p1", outcome="failed"}', values: 0x5 1x32 2x32 3x32}
      - {series: 'daybook_janitor_compaction_passes_total{instance="p2", outcome="failed"}', values: 0x5 1x100}
      - {series: 'daybook_janitor_compaction_passes_total{instance="p2", outcome="completed"}', values: 0+1x100}
      - {series: 'daybook_janitor_compaction_due_seconds{instance="p1"}', values: 0+60x420}
      - {series: 'daybook_janitor_compaction_due_seconds{instance="p2"}', values: 0+60x210 0+60x210}
    alert_rule_test:
      - {alertname: DaybookCompactionFailing, eval_time: 45m, exp_alerts: []}
      - alertname: DaybookCompactionFailing
        eval_time: 70m
        exp_alerts:
          - exp_labels: {instance: p1, severity: warning}
            exp_annotations:
              summary: "Key compaction on p1 fails repeatedly"
              action: "The log names the stream and the reason. Run `daybook stream check STREAM --records`."
      - {alertname: DaybookCompactionBehind, eval_time: 6h, exp_alerts: []}
      - alertname: DaybookCompactionBehind
        eval_time: 7h
        exp_alerts:
          - exp_labels: {instance: p1, severity: warning}
            exp_annotations:
              summary: "A compaction pass on p1 has been due for more than 6 hours"
              action: "Check for failed passes or an unfinished restore. Otherwise raise janitor.rewrite.rate, or add janitors."

  - name: the archive refuses one proxy, and rarely fails for another
    interval: 1m
    input_series:
      - {series: 'daybook_janitor_archive_failing_streams{instance="p1"}', values: 0x5 2x100}
      - {series: 'daybook_janitor_archive_failing_streams{instance="p2"}', values: 0x5 1x5 0x100}
      - {series: 'daybook_janitor_archive_uncopied_seconds{instance="p1"}', values: 0+60x100}
      - {series: 'daybook_janitor_archive_uncopied_seconds{instance="p2"}', values: 0+60x70 0x30}
      - {series: 'daybook_archive_exposure_exceeded_streams{instance="p1", stream_namespace="/a"}', values: 0x5 2x100}
      - {series: 'daybook_archive_exposure_exceeded_streams{instance="p1", stream_namespace="/b"}', values: 0x5 1x2 0x100}
      - {series: 'daybook_archive_requests_total{instance="p1", outcome="ok"}', values: 5x100}
      - {series: 'daybook_archive_requests_total{instance="p1", outcome="denied"}', values: 0x5 2+2x100}
      - {series: 'daybook_archive_requests_total{instance="p2", outcome="ok"}', values: 0+100x100}
      - {series: 'daybook_archive_requests_total{instance="p2", outcome="absent"}', values: 0+50x100}
      - {series: 'daybook_archive_requests_total{instance="p2", outcome="unavailable"}', values: 0+1x100}
    alert_rule_test:
      - {alertname: DaybookArchiveFailing, eval_time: 15m, exp_alerts: []}
      - alertname: DaybookArchiveFailing
        eval_time: 25m
        exp_alerts:
          - exp_labels: {instance: p1, severity: warning}
            exp_annotations:
              summary: "Streams cannot be archived by p1"
              action: "Run `daybook archive status`, which shows the reason. Watch the free space of the bookies."
      - {alertname: DaybookArchiveBehind, eval_time: 80m, exp_alerts: []}
      - alertname: DaybookArchiveBehind
        eval_time: 95m
        exp_alerts:
          - exp_labels: {instance: p1, severity: warning}
            exp_annotations:
              summary: "A closed segment has waited more than an hour for p1 to copy it"
              action: "Check for failures or an unfinished restore. Otherwise raise janitor.rewrite.rate, or add janitors."
      - {alertname: DaybookArchiveExposureExceeded, eval_time: 8m, exp_alerts: []}
      - alertname: DaybookArchiveExposureExceeded
        eval_time: 15m
        exp_alerts:
          - exp_labels: {stream_namespace: /a, severity: warning}
            exp_annotations:
              summary: "Records in /a stay outside the archive for longer than their stream permits"
              action: "Run `daybook archive status`, which shows each stream's exposure and last failure."
      - {alertname: DaybookArchiveRequestsFailing, eval_time: 10m, exp_alerts: []}
      - alertname: DaybookArchiveRequestsFailing
        eval_time: 25m
        exp_alerts:
          - exp_labels: {instance: p1, severity: warning}
            exp_annotations:
              summary: "More than 10% of the requests from p1 to the archive fail"
              action: "The log has the response of the store. Check the store, the network and the credentials."
