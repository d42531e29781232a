# Sourced by build.sh. Implements `./daybook test`, which docs/internals/testing.md describes.
# shellcheck shell=sh disable=SC2154

all_suites="default extended cli process interop kafka deploy soak benchmark"
fork_errors='The forked VM terminated|There was an error in the forked process|There was a timeout in the fork'
fork_errors="$fork_errors|Error occurred in starting fork|Error while executing forked tests"

test_usage() {
    cat <<'USAGE'
Usage: daybook test [--suite NAME]... [--all] [--duration TIME] [--seed N] [CLASS[#METHOD]]...
Builds the code and runs tests. Without arguments, runs the static checks and the default tests.

  --suite NAME      Run this suite instead. May be repeated.
                      default    unit tests, contract tests and scripted simulations
                      extended   searches with fixed seeds, planted bugs, fuzzing and tests at scale
                      cli        commands against a cluster, the launcher and this script
                      process    servers as processes, kills, ensembles and real timeouts
                      interop    BookKeeper, earlier releases, browsers, shells, HTTP and gRPC tools
                      kafka      Kafka's clients and tools, permissions and failover
                      deploy     packages, the Helm chart, Compose and a cluster of several hosts
                      soak       searches with fresh seeds, planted bugs, fuzzing and kills
                      benchmark  limits on time, memory and disk traffic; needs an idle machine
  --all             Run every suite, even if an earlier one fails.
  --duration TIME   The time that the searches of the soak suite share, such as 90s, 30m or 8h. Default: 10m.
  --seed N          The seed of property tests and kill tests (default: 1), and the first seed of soak tests
                    (default: a fresh one).
  CLASS[#METHOD]    Run only these tests, without the static checks. * matches any text. They may belong to any
                    suite, unless --suite is given, which then cannot be repeated.

Put options for Maven in the environment variable DAYBOOK_MAVEN_OPTS.
USAGE
}

bad_usage() {
    say "$*"
    exit 2
}

add_suite() {
    for known in $all_suites; do
        [ "$known" = "$1" ] || continue
        case " $suites " in *" $1 "*) ;; *) suites="$suites $1" ;; esac
        return
    done
    bad_usage "unknown suite '$1'; use one of: $all_suites."
}

parse_duration() {
    printf '%s\n' "$1" | grep -Eqx '[1-9][0-9]{0,5}[smh]' ||
        bad_usage "invalid duration '$1'; use a positive whole number and s, m or h, such as 90s, 30m or 8h."
    case $1 in
        *s) seconds=${1%s} ;;
        *m) seconds=$((${1%m} * 60)) ;;
        *h) seconds=$((${1%h} * 3600)) ;;
    esac
}

parse_seed() {
    # Java would read a number with a leading zero as octal.
    printf '%s\n' "$1" | grep -Eqx '0|[1-9][0-9]{0,17}' ||
        bad_usage "invalid seed '$1'; use a number of up to 18 digits, without a sign or leading zeros."
    seed=$1
}

parse_test_options() {
    suites='' seconds='' seed='' names='' leaks=''
    while [ $# -gt 0 ]; do
        option=$1
        shift
        case $option in
            --suite | --duration | --seed)
                [ $# -gt 0 ] || bad_usage "$option needs a value; see daybook test --help."
                option=$option=$1
                shift
                ;;
        esac
        case $option in
            --suite=*) add_suite "${option#*=}" ;;
            --duration=*) parse_duration "${option#*=}" ;;
            --seed=*) parse_seed "${option#*=}" ;;
            --all)
                for each in $all_suites; do add_suite "$each"; done
                leaks=-Dtests.leakDetection=paranoid
                ;;
            -h | --help) test_usage && exit 0 ;;
            -* | "") bad_usage "unknown option '$option' for test; see daybook test --help." ;;
            *)
                case " $all_suites " in *" $option "*) bad_usage "'$option' is a suite; use --suite $option." ;; esac
                names=${names:+$names,}$option
                ;;
        esac
    done
    case "$suites " in
        *" soak "*) ;;
        *) [ -z "$seconds" ] || bad_usage "--duration applies only to the soak suite; add --suite soak." ;;
    esac
    if [ -n "$names" ]; then
        case $suites in " "*" "*) bad_usage "test names can be combined with only one suite; omit the suites to use all of them." ;; esac
        modules=$(sh "$root/dist/find-tests.sh" "$root" "$names") || exit 2
        suites=${suites:-selected}
    fi
    suites=${suites:-default}
}

maven() {
    # shellcheck disable=SC2086 # the options are split into words on purpose
    (cd "$root" && mvn ${DAYBOOK_MAVEN_OPTS:-} "$@")
}

# Adds CLASS$*#METHOD for each CLASS#METHOD in $1, because Surefire does not look for the method in nested classes.
with_nested_classes() {
    # shellcheck disable=SC2016 # the dollar sign is part of the class name
    printf '%s\n' "$1" | sed -E 's/\.java#/#/g; s/([^,#]+)(#[^,]+)/&,\1$*\2/g'
}

# Runs the suite $1. Writes its log, its reports and its summary to $results/$1.
run_suite() {
    suite=$1
    out=$results/$suite
    rm -rf "$out"
    mkdir -p "$out/reports" || fail "cannot create $out; run the tests as the owner of the checkout."
    # Maven continues after a failed test, so that one run shows all failures. The reports decide the result.
    set -- -B --no-transfer-progress --fail-at-end -Dmaven.test.failure.ignore "-Dtests.reports=$out/reports"
    [ -z "$names" ] || set -- "$@" -Dquick -pl "$modules" -am "-Dtest=$(with_nested_classes "$names")"
    # With several JVMs, a nested class would run twice: with its outer class, and on its own.
    case $names in *'#'*) set -- "$@" -Dtests.processes=1 ;; esac
    # These tests build packages and start whole clusters, which time out if they compete for two cores.
    [ "$suite" != deploy ] || set -- "$@" -Dtests.processes=1
    [ -z "$leaks" ] || [ "$suite" = benchmark ] || set -- "$@" "$leaks"
    first_seed=$seed
    settings=
    case $suite in
        default) set -- "$@" -T2 ${names:+-P!named-tests} package ;;
        selected) set -- "$@" -T2 package ;;
        # These two suites need the whole machine for one test at a time.
        soak)
            first_seed=${seed:-$(date +%s)000000}
            settings=" --duration ${seconds:-600}s"
            set -- "$@" -Dsuite=soak "-Ddaybook.soak.seconds=${seconds:-600}" package
            ;;
        benchmark) set -- "$@" -Dsuite=benchmark package ;;
        *) set -- "$@" -T2 "-Dsuite=$suite" package ;;
    esac
    settings=$settings${first_seed:+ --seed $first_seed}
    echo "Running the $suite tests${settings:+ with$settings}"
    started=$(date +%s)
    {
        # The first modules build one after another, which leaves a processor free for the formatter.
        { [ "$suite$names" != default ] || maven -B -q --fail-at-end spotless:check; } &
        maven ${first_seed:+"-Ddaybook.seed=$first_seed"} "$@" && : >"$out/built"
        wait $! || : >"$out/misformatted"
    } 2>&1 | tee "$out/maven.log"
    elapsed=$(($(date +%s) - started))

    verdict=passed
    {
        printf '\nThe %s tests%s (reports are in %s)\n' "$suite" "${settings:+, with$settings}" "$out/reports"
        grep '^Soak: ' "$out/maven.log"
        # Surefire does not report a skipped test factory or argument source.
        grep -rh '^Missing tool: ' "$out/maven.log" "$out/reports" | sort -u
        if [ -f "$out/misformatted" ]; then
            echo "The check of the format failed; run mvn spotless:apply, or see the errors in $out/maven.log"
            verdict=FAILED
        fi
        # A compiler error or a crashed test JVM is in no report.
        if [ ! -f "$out/built" ] || grep -Eq "$fork_errors" "$out/maven.log"; then
            echo "The build failed or a test JVM crashed, so some tests did not run; see the errors in $out/maven.log"
            names=
            verdict=FAILED
        fi
        # Maven's own count also covers a report that is missing or was overwritten.
        if grep -q '^\[ERROR\] Tests run:' "$out/maven.log"; then
            verdict=FAILED
        fi
        find "$out/reports" -name 'TEST-*.xml' -exec cat {} + |
            LC_ALL=C awk -v "names=$names" -v "suite_name=$suite" -f "$root/dist/test-summary.awk" || verdict=FAILED
    } >"$out/summary"
    verdicts=$verdicts$(printf '\n%-10s %s in %d:%02d' "$suite" $verdict $((elapsed / 60)) $((elapsed % 60)))
    [ $verdict = passed ]
}

run_tests() {
    parse_test_options "$@"
    find_maven
    trap 'exit 130' INT
    results=$root/target/tests
    verdicts=
    code=0
    for suite in $suites; do
        run_suite "$suite" || code=1
    done
    for suite in $suites; do
        cat "$results/$suite/summary"
    done
    printf '%s\n' "$verdicts"
    exit $code
}
