#!/bin/sh
# Regenerates the fixtures of a commit from its jars: data.zip, and program.jar if it has one. See docs/internals/changing-the-api.md.
#
# Usage: regenerate.sh COMMIT LIB
#   COMMIT is the name of a directory beside this script.
#   LIB is dist/target/quick/stage/lib of a checkout of that commit, after
#   mvn -Dquick -DskipTests -pl dist -am package
set -eu

lib=$(cd "${2:?usage: regenerate.sh COMMIT LIB}" && pwd)
here=$(cd "$(dirname "$0")/$1" && pwd)

# A bookie stores the absolute paths of its directories, so the data is written under a neutral name.
work=/tmp/daybook-fixture
mkdir "$work"
trap 'rm -rf "$work"' EXIT

if [ -f "$here/OldProgram.java" ]; then
    javac --release 17 -proc:none -cp "$lib/*" -d "$work/program" "$here/OldProgram.java"
    jar --create --no-manifest --file "$here/program.jar" -C "$work/program" .
fi

# RocksDB stores the host name in its files, so the writer gets a neutral one in a UTS namespace of its own (Linux).
unshare --map-root-user --uts sh -c 'hostname localhost && exec "$@"' sh \
    java -cp "$lib/*" "$here/WriteData.java" "$work/data"

# Left out: the last ports, so that tests take free ones, and the logs and ZooKeeper settings that each start rewrites.
find "$work/data" -type f \( -name endpoint -o -name 'LOG*' -o -name '*.properties' \) -delete
jar --create --no-manifest --file "$here/data.zip" -C "$work/data" .
