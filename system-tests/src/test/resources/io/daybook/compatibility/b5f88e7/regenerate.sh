#!/bin/sh
# Regenerates program.jar and data.zip beside this script from the jars of b5f88e7. See docs/compatibility.md.
#
# Usage: regenerate.sh LIB
#   LIB is dist/target/quick/stage/lib of a checkout of b5f88e7, after
#   mvn -Dquick -DskipTests -pl dist -am package
set -eu

lib=$(cd "${1:?usage: regenerate.sh LIB}" && pwd)
here=$(cd "$(dirname "$0")" && pwd)

# A bookie stores the absolute paths of its directories, so the data is written under a neutral name.
work=/tmp/daybook-fixture
mkdir "$work"
trap 'rm -rf "$work"' EXIT

javac --release 17 -proc:none -cp "$lib/*" -d "$work/program" "$here/OldProgram.java"
jar --create --no-manifest --file "$here/program.jar" -C "$work/program" .

# RocksDB stores the host name in its files, so the writer gets a neutral one in a UTS namespace of its own (Linux).
unshare --map-root-user --uts sh -c 'hostname localhost && exec "$@"' sh \
    java -cp "$lib/*" "$here/WriteData.java" "$work/data"

# Left out: the last ports, so that tests take free ones, and the logs and ZooKeeper settings that each start rewrites.
find "$work/data" -type f \( -name endpoint -o -name 'LOG*' -o -name '*.properties' \) -delete
jar --create --no-manifest --file "$here/data.zip" -C "$work/data" .
