#!/bin/sh
# Initializes the cluster after install.sh has run on its hosts, and admits the administrator and the first application.
# It can be repeated: once that is done, it only waits for the servers.
set -eu
umask 077
unset CDPATH

here=$(cd "$(dirname "$0")" && pwd)
DAYBOOK_CONFIG=$here/daybook.yaml
export DAYBOOK_CONFIG
unset DAYBOOK_METADATA DAYBOOK_METADATA_URI

# Repeats a command for up to three minutes while it fails because servers are still starting. Prints its last output.
retry() {
    deadline=$(($(date +%s) + 180))
    while :; do
        status=0
        output=$("$@" 2>&1) || status=$?
        case $status in 5 | 7) [ "$(date +%s)" -lt "$deadline" ] || break ;; *) break ;; esac
        sleep 2
    done
    printf '%s\n' "$output"
    return "$status"
}

# Succeeds if the servers of all hosts have registered. They restart every few seconds until the cluster exists.
registered() {
    servers=$(daybook bookie list && daybook proxy list) || return
    for host in {{hosts}}; do
        for server in "$host:3181" "$host:3180"; do
            printf '%s\n' "$servers" | grep -qwF "$server" ||
                { echo "$server has not started; on that host, see journalctl -u 'daybook-*'"; return 5; }
        done
    done
    daybook cluster status
}

# A second run must neither restore permissions that were removed, nor create an empty cluster in place of a lost one.
if [ -f "$here/initialized" ]; then
    echo "the cluster was initialized on $(cat "$here/initialized"); if ZooKeeper has lost its data, restore a backup"
else
    echo "waiting for ZooKeeper"
    retry daybook cluster init --acl
    daybook access allow client/admin >/dev/null
    daybook access allow client/{{application}} --streams {{application}} --to create,append,read,truncate,cursor >/dev/null
    daybook access allow client/{{application}} --streams .groups/{{application}} --to cursor
    date -u +%Y-%m-%d >"$here/initialized"
fi
echo "waiting for the bookies and proxies"
retry registered
