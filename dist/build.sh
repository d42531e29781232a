# Read by ./daybook in the source tree: builds the program when it is stale, and says in $jars where it is. Commands that need the sources end here:
#
#   ./daybook test [--all]       the tests; --all adds the long, external and benchmark tests
#   ./daybook package            archive, Debian package and Maven repository
#   ./daybook bench micro …      the hot paths one by one; takes the options of JMH, such as -prof gc and the name of a class
#
# DAYBOOK_MAVEN_OPTS  more options for the build, such as -o
# shellcheck shell=sh disable=SC2154

app=$root/dist/target/app
stamp=$app/stamp

find_maven() {
    [ -x "$home/bin/javac" ] || fail "building needs a JDK, but $home has no javac; install a JDK 17 or later, or set JAVA_HOME."
    mkdir -p "$app" 2>/dev/null
    for each in "$app" "$app/lock"; do
        [ -w "$each" ] || { [ "$each" != "$app" ] && [ ! -e "$each" ]; } ||
            fail "building needs to write to $each, which this user may not; build as its owner, or remove it."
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

# True when something that goes into the program is newer than the last build. Folders count too: that shows deletions.
# The stamp's time is that at which sources were read; it says in which folder the jars are, by name alone, so
# that a checkout can be moved or copied with what was built in it.
stale() {
    lib=
    [ ! -f "$stamp" ] || read -r lib <"$stamp"
    [ -n "$lib" ] && [ -d "$app/$lib" ] || return 0
    changed=$(cd "$root" && {
        find pom.xml .mvn -newer "$stamp" -print
        for module in */pom.xml */*/pom.xml; do
            module=${module%/pom.xml}
            [ ! -d "$module/src/main" ] || find "$module/pom.xml" "$module/src/main" -newer "$stamp" -print
        done
    } | head -n 1)
    [ -n "$changed" ]
}

# One build at a time. With flock the kernel frees the lock, however its holder ends; without, the holder's pid tells.
lock() {
    mkdir -p "$app"
    if command -v flock >/dev/null 2>&1; then
        exec 9>"$app/lock"
        flock -n 9 && return
        say "waiting for another build of Daybook to end …"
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
        [ -n "$waited" ] || say "waiting for another build of Daybook to end …"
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
    # Each build has a folder of its own, so that a Daybook which runs meanwhile keeps the jars it started with.
    lib=lib.$(date +%Y%m%d%H%M%S).$$
    printf '%s\n' "$lib" >"$app/stamp.new"
    stage=$root/dist/target/quick/stage
    rm -rf "$stage"
    # shellcheck disable=SC2086 # options are words
    if ! (cd "$root" && mvn -q -B -DskipTests -Dquick ${DAYBOOK_MAVEN_OPTS:-} -pl dist -am package) >"$log" 2>&1 </dev/null; then
        # Maven's last lines are advice about Maven; the first errors say what is wrong.
        if grep -q '^\[ERROR\]' "$log"; then grep '^\[ERROR\]' "$log" | head -n 20 >&2; else tail -n 20 "$log" >&2; fi
        fail "the build failed; its whole log is $log"
    fi
    mv "$stage/lib" "$app/$lib" || fail "cannot move $stage/lib to $app/$lib."
    mv "$app/stamp.new" "$stamp"
    # The two latest stay.
    ls -d "$app"/lib.* | sort -r | sed 1,2d | while IFS= read -r old; do rm -rf "$old"; done
    keep_classes
}

# Reading its classes is most of what a start costs. Java takes them from an archive of an earlier run, as long as it is the same Java and the same jars in the
# same place; else it starts without, and says nothing.
keep_classes() {
    jars=$app/$lib
    class_path
    archive=$jars/classes.jsa
    "$java" "-XX:ArchiveClassesAtExit=$archive" io.daybook.cli.ClassArchiveWarmup >>"$log" 2>&1 </dev/null || rm -f "$archive"
}

# Prints the slowest classes, the failed and skipped tests and the totals, from Surefire's reports.
summary() {
    find "$root"/*/target/surefire-reports "$root"/*/*/target/surefire-reports -name 'TEST-*.xml' -exec cat {} + 2>/dev/null | LC_ALL=C awk -f "$root/dist/test-summary.awk"
}

run_tests() {
    long=
    for option in "$@"; do
        case $option in
            --all) long=-Dlong ;;
            -h | --help)
                echo "Usage: daybook test [--all]"
                echo "Builds everything with all checks and runs the tests. --all adds those tagged long, external or benchmark."
                exit 0
                ;;
            *)
                say "test knows no option $option; it takes --all."
                exit 2
                ;;
        esac
    done
    find_maven
    rm -rf "$root"/*/target/surefire-reports "$root"/*/*/target/surefire-reports # reports of tests that no longer exist would be counted
    # Independent modules build in parallel, except with --all, whose benchmarks need the whole machine.
    # shellcheck disable=SC2086
    (cd "$root" && mvn -B ${long:--T2} ${DAYBOOK_MAVEN_OPTS:-} verify)
    code=$?
    echo
    [ -n "$long" ] || echo "Not run without --all: the tests tagged long, external or benchmark."
    summary
    # A compiler error or a crashed test JVM is in no report.
    [ "$code" -eq 0 ] || say "the build failed, so later tests did not run; see Maven's errors above the summary."
    exit $code
}

# The small benchmarks are among the tests: nothing of them is in the program.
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
        fail "the build failed; its whole log is $log"
    fi
    unlock
    exec "$java" -cp "$parts/classes:$parts/micro-lib/*" org.openjdk.jmh.Main "$@"
}

# A build of its own: packages run on every platform, and nobody else needs sources and Javadoc as jars.
make_packages() {
    case ${1:-} in
        "") ;;
        -h | --help)
            echo "Usage: daybook package"
            echo "Makes an archive, a Debian package and a Maven repository of Daybook, and prints where they are."
            exit 0
            ;;
        *)
            say "package knows no option $1."
            exit 2
            ;;
    esac
    find_maven
    lock
    say "building the packages; this takes some minutes …"
    log=$app/package.log
    packages=$root/dist/target/packages
    rm -rf "$packages" "$root/dist/target/quick/stage"
    # shellcheck disable=SC2086
    if ! (cd "$root" && mvn -q -B -DskipTests -Dquick -Dpackages -Drocksdb.classifier= -Dmaven.install.skip "-DaltDeploymentRepository=daybook::file://$packages/repository" \
        ${DAYBOOK_MAVEN_OPTS:-} deploy) >"$log" 2>&1 </dev/null; then
        grep '^\[ERROR\]' "$log" | head -n 20 >&2
        fail "the packages cannot be built; the whole log is $log"
    fi
    unlock
    echo "$packages"
    exit 0
}

if [ "${1:-}" = test ]; then
    shift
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

# The stock release that `bench compare` runs beside Daybook: jars in a folder, never on our class path.
fetch_stock() {
    ls "$root"/bookie/target/stock-lib/bookkeeper-server-*.jar >/dev/null 2>&1 && return
    find_maven
    lock
    say "fetching the stock release of BookKeeper …"
    log=$app/stock.log
    # shellcheck disable=SC2086
    if ! (cd "$root" && mvn -q -B -Dquick -DskipTests=false ${DAYBOOK_MAVEN_OPTS:-} -pl bookie dependency:copy@stock-release) >"$log" 2>&1 </dev/null; then
        grep '^\[ERROR\]' "$log" | head -n 5 >&2
        fail "the stock release cannot be fetched; the whole log is $log. Name one that is there with --stock-class-path."
    fi
    unlock
}

if [ "${1:-}" = bench ] && [ "${2:-}" = compare ]; then
    case " $* " in
        *" --stock-class-path"* | *" --help "* | *" -h "*) ;;
        *) fetch_stock ;;
    esac
fi

if stale; then
    if [ -n "$lib" ] && [ -d "$app/$lib" ] && ! why=$(find_maven 2>&1); then
        # such as an image that the checkout was copied into
        say "the program is older than its sources and runs as it is: ${why#daybook: }"
    else
        find_maven
        lock
        ! stale || build
        unlock
    fi
fi

jars=$app/$lib
