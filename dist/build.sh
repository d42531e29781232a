# Sourced by ./daybook in the source tree. Rebuilds the program if it is out of date and sets $jars to its directory.
# Also implements the commands that need the sources:
#
#   ./daybook test …             the tests; see test.sh
#   ./daybook package            archive, Debian package, Maven repository and Javadoc
#   ./daybook bench micro …      the JMH microbenchmarks; takes JMH options, such as -prof gc, and a class name
#
# DAYBOOK_MAVEN_OPTS  additional Maven options, such as -o
# shellcheck shell=sh disable=SC2154

app=$root/dist/target/app
stamp=$app/stamp

find_maven() {
    [ -x "$home/bin/javac" ] || fail "building needs a JDK, but $home has no javac; install a JDK 17 or later, or set JAVA_HOME."
    mkdir -p "$app" 2>/dev/null
    for each in "$app" "$app/lock"; do
        [ -w "$each" ] || { [ "$each" != "$app" ] && [ ! -e "$each" ]; } ||
            fail "the build cannot write to $each; build as its owner, or remove it."
    done
    JAVA_HOME=$home
    export JAVA_HOME
    command -v mvn >/dev/null 2>&1 || fail "building needs Maven 3.8 or later, but no mvn is on the PATH; install it."
    version=$(mvn -v 2>/dev/null | sed -n 's/.*Apache Maven \([0-9][0-9.]*\).*/\1/p' | head -n 1)
    major=${version%%.*}
    minor=${version#*.}
    minor=${minor%%.*}
    if [ "${major:-0}" -lt 3 ] || { [ "$major" -eq 3 ] && [ "${minor:-0}" -lt 8 ]; }; then
        fail "building needs Maven 3.8 or later, but mvn is ${version:-of unknown version}."
    fi
}

# Succeeds if a source of the program is newer than the last build. Directories are compared too, to detect deleted
# files. The stamp file has the start time of that build. It contains the relative name of the directory with the jars,
# so that a built checkout can be moved or copied.
stale() {
    lib=
    [ ! -f "$stamp" ] || read -r lib <"$stamp"
    [ -n "$lib" ] && [ -d "$app/$lib" ] || return 0
    changed=$(cd "$root" && {
        set -- pom.xml .mvn
        for module in */pom.xml */*/pom.xml; do
            module=${module%/pom.xml}
            [ ! -d "$module/src/main" ] || set -- "$@" "$module/pom.xml" "$module/src/main"
        done
        find "$@" -newer "$stamp" -print
    })
    [ -n "$changed" ]
}

# Allows one build at a time. The kernel releases an flock when its holder exits. Without flock, a lock directory
# records the holder's pid.
lock() {
    mkdir -p "$app"
    if command -v flock >/dev/null 2>&1; then
        exec 9>"$app/lock"
        flock -n 9 && return
        say "waiting for another build of Daybook to finish …"
        flock 9
        return
    fi
    waited=
    until mkdir "$app/lock.d" 2>/dev/null; do
        holder=$(cat "$app/lock.d/pid" 2>/dev/null)
        if [ -n "$holder" ] && ! kill -0 "$holder" 2>/dev/null; then
            mv "$app/lock.d" "$app/lock.dead.$$" 2>/dev/null && rm -rf "$app/lock.dead.$$"
            continue
        fi
        [ -n "$waited" ] || say "waiting for another build of Daybook to finish …"
        waited=yes
        sleep 1
    done
    echo $$ >"$app/lock.d/pid"
    trap 'rm -rf "$app/lock.d"' EXIT
    trap 'exit 130' INT
    trap 'exit 143' TERM HUP
}

unlock() {
    exec 9>&-
    if [ "$(cat "$app/lock.d/pid" 2>/dev/null)" = $$ ]; then
        rm -rf "$app/lock.d"
        trap - EXIT INT TERM HUP
    fi
}

build() {
    if [ -f "$stamp" ]; then why="sources changed"; else why="first use"; fi
    say "building Daybook ($why) …"
    log=$app/build.log
    # Each build gets a new directory, so that a running process keeps the jars that it started with.
    lib=lib.$(date +%Y%m%d%H%M%S).$$
    printf '%s\n' "$lib" >"$app/stamp.new"
    stage=$root/dist/target/quick/stage
    rm -rf "$stage"
    # shellcheck disable=SC2086 # the options are split into words on purpose
    if ! (cd "$root" && mvn -q -B -DskipTests -Dquick ${DAYBOOK_MAVEN_OPTS:-} -pl dist -am package) >"$log" 2>&1 </dev/null; then
        # The first errors show the cause. Maven's last lines are generic advice.
        if grep -q '^\[ERROR\]' "$log"; then grep '^\[ERROR\]' "$log" | head -n 20 >&2; else tail -n 20 "$log" >&2; fi
        fail "the build failed; the full log is $log"
    fi
    mv "$stage/lib" "$app/$lib" || fail "cannot move $stage/lib to $app/$lib."
    mv "$app/stamp.new" "$stamp"
    # Keep the two latest builds.
    ls -d "$app"/lib.* | sort -r | sed 1,2d | while IFS= read -r old; do rm -rf "$old"; done
    archive_classes
}

# Records the classes that common commands load, and creates the class archive from them. The program also runs without
# an archive, so a failure is only reported.
archive_classes() {
    jars=$app/$lib
    class_path
    name_archive
    if ! "$java" "@$conf/jvm.options" -XX:TieredStopAtLevel=1 "-Djava.library.path=$jars/native" \
        "-XX:DumpLoadedClassList=$jars/classes.new" io.daybook.cli.ClassArchiveWarmup >>"$log" 2>&1 </dev/null; then
        say "the training run for the class archive failed, so commands start more slowly; see $log"
        return
    fi
    mv "$jars/classes.new" "$jars/classes.list"
    create_archive || say "cannot create the class archive, so commands start more slowly; see $archive.log"
}

# The microbenchmarks and JMH are not part of the program, so they are built separately.
run_micro() {
    find_maven
    lock
    say "building the benchmarks …"
    log=$app/micro.log
    parts=$root/benchmarks/micro/target/quick
    rm -rf "$parts/micro-lib"
    # shellcheck disable=SC2086
    if ! (cd "$root" && mvn -q -B -DskipTests -Dquick -Pmicro ${DAYBOOK_MAVEN_OPTS:-} -pl benchmarks/micro -am package) >"$log" 2>&1 </dev/null; then
        grep '^\[ERROR\]' "$log" | head -n 20 >&2
        fail "the build failed; the full log is $log"
    fi
    unlock
    exec "$java" -cp "$parts/classes:$parts/micro-lib/*" org.openjdk.jmh.Main "$@"
}

# A separate build, because packages include native libraries for all platforms, sources and Javadoc.
make_packages() {
    case ${1:-} in
        "") ;;
        -h | --help)
            echo "Usage: daybook package"
            echo "Builds an archive, a Debian package, a Maven repository and the Javadoc, and prints their directory."
            exit 0
            ;;
        *)
            say "unknown option $1 for package, which has no options."
            exit 2
            ;;
    esac
    find_maven
    lock
    say "building the packages; this takes a few minutes …"
    log=$app/package.log
    packages=$root/dist/target/packages
    rm -rf "$packages" "$root/dist/target/quick/stage"
    # shellcheck disable=SC2086
    if ! (cd "$root" && mvn -q -B -DskipTests -Dquick -Dpackages -Drocksdb.classifier= -Dmaven.install.skip "-DaltDeploymentRepository=daybook::file://$packages/repository" \
        ${DAYBOOK_MAVEN_OPTS:-} deploy) >"$log" 2>&1 </dev/null; then
        grep '^\[ERROR\]' "$log" | head -n 20 >&2
        fail "the packages cannot be built; the full log is $log"
    fi
    unlock
    echo "$packages"
    exit 0
}

if [ "${1:-}" = test ]; then
    shift
    . "$root/dist/test.sh"
    run_tests "$@"
fi

if [ "${1:-}" = package ]; then
    shift
    make_packages "$@"
fi

if [ "${1:-}" = bench ] && [ "${2:-}" = micro ]; then
    shift 2
    run_micro "$@"
fi

# The class archive may be created in the background, which must not start a build.
if stale && ! { [ "${1:-}" = --archive-classes ] && [ -n "$lib" ]; }; then
    if [ -n "$lib" ] && [ -d "$app/$lib" ] && ! why=$(find_maven 2>&1); then
        # Maven is unavailable, for example in a container image that the checkout was copied into.
        say "the program is older than its sources but cannot be rebuilt: ${why#daybook: }"
    else
        find_maven
        lock
        ! stale || build
        unlock
    fi
fi

jars=$app/$lib
