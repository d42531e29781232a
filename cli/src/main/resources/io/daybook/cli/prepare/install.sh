#!/bin/sh
# Installs the files of this directory on {{host}}, and starts its services. Run it there as root, after installing
# Daybook. Run it again to install changed files, such as renewed certificates. Files that you changed on the host are kept.
# With --keep-data, the first installation accepts data in /var/lib/daybook, as after the loss of the system disk.
set -eu
unset CDPATH
cd "$(dirname "$0")"
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin

host={{host}}
identity="host $host of cluster {{cluster}}"
# The identity, and the checksum of each file as it was last installed. It has the suffix .new until that is complete.
record=/etc/daybook/installed

fail() { echo "install.sh: $*" >&2; exit 1; }
checksum() { [ ! -f "$1" ] || sha256sum <"$1" | cut -d' ' -f1; }
recorded() { cat "$record.new" "$record" 2>/dev/null | awk -v file="$1" '$2 == file { print $1; exit }'; }
target() { case $1 in systemd/*) echo "/etc/systemd/system/${1#systemd/}" ;; *) echo "/etc/daybook/$1" ;; esac; }

case $* in
    "" | --keep-data) ;;
    -h | --help) sed -n '2,4s/^# //p' install.sh && exit ;;
    *) fail "the only option is --keep-data" ;;
esac
[ "$(id -u)" -eq 0 ] || fail "run this script as root, for example with sudo"
command -v daybook >/dev/null ||
    fail "daybook is not installed; install the Debian package, or link bin/daybook of the tarball into /usr/local/bin"
addresses=$(getent ahostsv4 "$host" | cut -d' ' -f1)
echo "$addresses" | grep -q '^127\.' || { [ -n "$addresses" ] && hostname -I | grep -qwF "$addresses"; } ||
    fail "this directory is for $host, and this machine does not have that address; behind NAT, use a host name, and map it to 127.0.1.1 in /etc/hosts"

installed=$(cat "$record" "$record.new" 2>/dev/null | head -n 1)
if [ -n "$installed" ]; then
    [ "$installed" = "$identity" ] ||
        fail "this directory is for $identity, but this machine is $installed; to reuse the machine, disable its services, and move /etc/daybook and its data away"
elif ls /etc/systemd/system/multi-user.target.wants/daybook-* >/dev/null 2>&1; then
    fail "this machine has enabled Daybook services; to reuse it, disable them, and move their data away"
elif [ "$*" != --keep-data ] && [ -n "$(find /var/lib/daybook/ -mindepth 1 -maxdepth 1 ! -name lost+found 2>/dev/null)" ]; then
    fail "this machine has data in /var/lib/daybook; add --keep-data if it is the data of $identity, or move it away"
fi

files=
for file in $(find -L . -type f ! -name install.sh ! -name '.*' | cut -c3- | sort); do
    # A package's own units are left to the package, which updates them.
    case $file in systemd/*) [ ! -f "/lib/systemd/system/${file#systemd/}" ] || continue ;; esac
    files="$files $file"
done
required="{{files}}"
[ ! -f zookeeper.yaml ] || required="$required tls/zookeeper.pem systemd/daybook-zookeeper.service"
for file in $required; do
    [ -f "$file" ] || fail "$file is missing; run 'cluster prepare' again, and copy the whole directory"
done

changed=
for file in $files; do
    new=$(checksum "$file") present=$(checksum "$(target "$file")") last=$(recorded "$file")
    if [ "$new" = "$present" ]; then
        continue
    elif [ -z "$present" ] || [ -z "$last" ] || [ "$present" = "$last" ]; then
        changed="$changed $file"
    elif [ "$new" = "$last" ]; then
        echo "keeping $(target "$file"), which was changed on this host"
    else
        fail "$file was changed both in this directory and on this host; make it equal to $(target "$file"), or delete that file"
    fi
done

getent passwd daybook >/dev/null ||
    useradd --system --user-group --home-dir /var/lib/daybook --shell /usr/sbin/nologin daybook
# The services get JAVA_HOME only from this file.
java_home=$(sed -n 's/^JAVA_HOME=//p' /etc/daybook/environment 2>/dev/null | tr -d "\"'")
JAVA_HOME=$java_home setpriv --reuid daybook --regid daybook --clear-groups daybook --version >/dev/null ||
    fail "the user daybook cannot run Daybook; install Java 25 or later, or set JAVA_HOME in /etc/daybook/environment, and unpack the tarball where all users can read it, such as /opt"

install -d -m 755 /etc/daybook /etc/daybook/tls
for file in $changed; do
    case $file in systemd/*) access="-m 644" ;; *) access="-m 640 -g daybook" ;; esac
    # Running servers reload some of these files, so each is replaced in one step.
    # shellcheck disable=SC2086 # the options are split into words on purpose
    install -D $access "$file" "$(target "$file").new"
    if [ -f "$(target "$file")" ] && [ -z "$(recorded "$file")" ]; then
        cp -p "$(target "$file")" "$(target "$file").orig"
        echo "saved the previous file as $(target "$file").orig"
    fi
    mv -f "$(target "$file").new" "$(target "$file")"
    [ ! -f "$record" ] || echo "installed $(target "$file")"
done
{
    echo "$identity"
    for file in $files; do echo "$(checksum "$file") $file"; done
} >"$record.new"

# Only the first installation starts services. Later, the operator may have stopped one on purpose.
units="daybook-bookie.service daybook-proxy.service"
[ ! -f zookeeper.yaml ] || units="daybook-zookeeper.service $units"
[ ! -f backup.sh ] || units="$units daybook-backup.timer"
[ ! -d /run/systemd/system ] || systemctl daemon-reload
if [ -f "$record" ]; then
    case $changed in *.yaml* | *.service*) echo "restart the services whose configuration has changed, one host at a time" ;; esac
    for unit in $units; do
        case $unit in daybook-bookie.*) also=" && systemctl disable --now daybook-janitor.service" ;; *) also= ;; esac
        systemctl --quiet is-enabled "$unit" || echo "$unit is disabled; to run it: systemctl enable --now $unit$also"
    done
else
    # shellcheck disable=SC2086
    systemctl --quiet enable $units
    # A bookie's unit enables a janitor, which the proxy already contains.
    systemctl --quiet disable daybook-janitor.service
    if [ -d /run/systemd/system ]; then
        # shellcheck disable=SC2086
        systemctl start $units
        echo "started $units"
    else
        echo "systemd is not running; these units start at the next boot: $units"
    fi
fi
mv -f "$record.new" "$record"
