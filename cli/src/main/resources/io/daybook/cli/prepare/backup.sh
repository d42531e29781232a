#!/bin/sh
# Saves the cluster's metadata in the working directory, and keeps the 48 newest backups. daybook-backup.timer runs it.
set -eu
daybook cluster backup "$(date -u +%Y%m%dT%H%M%SZ).backup" --config /etc/daybook/proxy.yaml
# Old files are deleted only after a successful backup, so failures never use up the good ones.
ls -r ????????T??????Z.backup | tail -n +49 | xargs -r rm -v
