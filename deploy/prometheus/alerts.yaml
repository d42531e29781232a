# Alerts that need an operator: data is under-replicated, or writes are delayed. List this file in `rule_files`, and
# scrape the bookies in a job named `daybook`.
groups:
  - name: daybook
    rules:
      - alert: DaybookTwoBookiesDown
        expr: count(up{job="daybook"} == 0) >= 2
        for: 1m
        annotations:
          summary: "{{ $value }} bookies are down; if another fails, entries with three replicas may become unavailable"
          action: Restart the bookies or restore their disks. `daybook bookie list` shows which are down.

      - alert: DaybookCopiesMissing
        expr: max(daybook_repair_marked_ledgers) > 0
        for: 1h
        annotations:
          summary: "{{ $value }} ledgers have been under-replicated for an hour"
          action: "`daybook cluster audit` shows why each repair is waiting."

      - alert: DaybookCopiesAtRisk
        expr: max(daybook_repair_down_bookies) > 0 or max(daybook_repair_suspect_ledgers) > 0
        for: 1h
        annotations:
          summary: A bookie has been down, or has had lost or damaged entries, for an hour
          action: "`daybook cluster audit` names it. Decommission a bookie that will not return."

      - alert: DaybookNobodyAudits
        expr: sum(daybook_repair_auditor) == 0
        for: 15m
        annotations:
          summary: No auditor is running, so lost replicas are not detected
          action: Run `daybook cluster audit` to see whether repair is disabled, and check the bookies' logs.

      - alert: DaybookDiskStalls
        expr: max by (instance) (daybook_journal_slow) == 1
        for: 5m
        annotations:
          summary: The journal disk of {{ $labels.instance }} has stalled repeatedly for 5 minutes
          action: Check the disk. `daybook bookie readonly` sends writers to other bookies.

      - alert: DaybookDeadDisk
        expr: max by (instance, directory) (daybook_directory_failed) == 1
        annotations:
          summary: "{{ $labels.instance }} is running without {{ $labels.directory }}, whose disk has failed"
          action: Replace the disk, then restart the bookie with bookie.accept-data-loss.

      - alert: DaybookSlowDisk
        expr: max by (instance, journal) (daybook_journal_sync_recent_seconds{quantile="0.5"}) > 10 * scalar(quantile(0.5, daybook_journal_sync_recent_seconds{quantile="0.5"})) > 0.005
        for: 5m
        annotations:
          summary: Syncs of journal {{ $labels.journal }} on {{ $labels.instance }} take ten times as long as on most other journals
          action: Check the disk. `daybook bookie readonly` sends writers to other bookies.

      - alert: DaybookNoRoom
        expr: daybook_flush_blocked == 1
        for: 1m
        annotations:
          summary: "{{ $labels.instance }} cannot flush its write cache because its disk is full"
          action: Free disk space. The bookie then resumes automatically.

      - alert: DaybookAppendsRefused
        expr: sum by (instance) (rate(daybook_journal_refused_appends_total[5m])) > 0
        for: 10m
        annotations:
          summary: "{{ $labels.instance }} has refused appends for 10 minutes: its disk is slower than the writers"
          action: Add bookies, or slow the writers down.

      - alert: DaybookClockSkew
        expr: abs(daybook_clock_skew_seconds) > 2
        for: 5m
        annotations:
          summary: The clock of {{ $labels.instance }} differs from ZooKeeper's by {{ $value }} seconds, which can delay retention
          action: Check the time synchronization of that machine, or of ZooKeeper's leader if all instances report skew.

      - alert: DaybookMetadataRestored
        expr: max(daybook_gc_stopped) == 1
        annotations:
          summary: The metadata was restored from a backup, so bookies delete no ledgers and their disks fill up
          action: Run `daybook cluster restore-report`, salvage what you need, then run `daybook cluster resume-gc`.
