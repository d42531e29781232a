# Sourced by ./daybook in the source tree. Rebuilds the program if it is out of date and sets $jars to its directory
# and $commit to its commit. Also implements the commands that need the sources:
#
#   ./daybook test …             the tests; see test.sh
#   ./daybook package            archive, Debian package, their checksums, Maven repository and Javadoc
#   ./daybook bench micro …      the JMH microbenchmarks; takes JMH options, such as -prof gc, and a class name
#
# DAYBOOK_MAVEN_OPTS  additional Maven options, such as -o
# SOURCE_DATE_EPOCH   the time of the files in packages, in seconds since 1970; by default, the time of the commit
# shellcheck shell=sh disable=SC2154

app=$root/dist/target/app
stamp=$app/stamp

find_maven() {
    [ -x "$home/bin/javac" ] || fail "building needs a JDK, but $home has no javac; install a JDK 25 or later, or set JAVA_HOME."
    mkdir -p "$app" 2>/dev/null
    for each in "$app" "$app/lock"; do
        [ -w "$each" ] || { [ "$each" != "$app" ] && [ ! -e "$each" ]; } ||
            fail "the build cannot write to $each; build as its owner, or remove it."
    done
    JAVA_HOME=$home
    export JAVA_HOME
    command -v mvn >/dev/null 2>&1 || fail "building needs Maven 3.10 or later, but no mvn is on the PATH; install it."
    version=$(mvn -v 2>/dev/null | sed -n 's/.*Apache Maven \([0-9][0-9.]*\).*/\1/p' | head -n 1)
    major=${version%%.*}
    minor=${version#*.}
    minor=${minor%%.*}
    if [ "${major:-0}" -lt 3 ] || { [ "$major" -eq 3 ] && [ "${minor:-0}" -lt 10 ]; }; then
        fail "building needs Maven 3.10 or later, but mvn is ${version:-of unknown version}."
    fi
}

# Succeeds if a source of the program is newer than the last build. Directories are compared too, to detect deleted
# files. The stamp file has the start time of that build. It contains the relative name of the directory with the jars,
# so that a built checkout can be moved or copied.
stale() {
    lib=
    [ ! -f "$stamp" ] || read -r lib <"$stamp"
    [ -n "$lib" ] && [ -d "$app/$lib" ] || return 0
    [ -n "$(find_sources -newer "$stamp")" ]
}

# Lists the sources of the program that match an expression of `find`.
find_sources() (
    cd "$root" || exit
    for module in */pom.xml */*/pom.xml; do
        module=${module%/pom.xml}
        [ ! -d "$module/src/main" ] || set -- "$module/pom.xml" "$module/src/main" "$@"
    done
    # This parent has no sources of its own.
    [ ! -f proxy/pom.xml ] || set -- proxy/pom.xml "$@"
    [ ! -d deploy/systemd ] || set -- deploy/systemd "$@"
    find pom.xml .mvn "$@" -print
)

# Runs Git on this tree, also inside a hook of another repository, and without locking the index.
tree_git() (
    unset GIT_DIR GIT_WORK_TREE GIT_INDEX_FILE GIT_COMMON_DIR GIT_OBJECT_DIRECTORY
    exec git -C "$root" --no-optional-locks "$@"
) 2>/dev/null

# Sets $commit to the abbreviated commit of the sources, with ".modified" if they differ from it, and $commit_time to
# its time. Fails and leaves both empty if the commit is unknown.
find_commit() {
    commit=
    commit_time=
    found=
    [ ! -r "$root/dist/archived-commit" ] || read -r found <"$root/dist/archived-commit"
    if [ -e "$root/.git" ]; then
        found=$(tree_git log -1 --no-show-signature --format='%H %ct') &&
            changes=$(tree_git status --porcelain --untracked-files=normal) || return 1
        # Untracked entries at the top, such as a data directory, are not sources.
        [ -z "$changes" ] || changes=$(printf '%s\n' "$changes" | grep -Ev '^\?\? [^/]*/?"?$')
    else
        # `git archive` fills in this file, and gives all files the same time.
        case $found in [0-9a-f]*) ;; *) return 1 ;; esac
        changes=$(find_sources -type f -newer dist/archived-commit)
    fi
    commit=$(printf %.12s "$found")${changes:+.modified}
    commit_time=${found#* }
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
    find_commit
    stage=$root/dist/target/quick/stage
    rm -rf "$stage"
    # shellcheck disable=SC2086 # the options are split into words on purpose
    if ! (cd "$root" && mvn -q -B -DskipTests -Dquick ${DAYBOOK_MAVEN_OPTS:-} -pl dist -am package) >"$log" 2>&1 </dev/null; then
        # The first errors show the cause. Maven's last lines are generic advice.
        if grep -q '^\[ERROR\]' "$log"; then grep '^\[ERROR\]' "$log" | head -n 20 >&2; else tail -n 20 "$log" >&2; fi
        fail "the build failed; the full log is $log"
    fi
    mv "$stage/lib" "$app/$lib" || fail "cannot move $stage/lib to $app/$lib."
    printf '%s\n' "$commit" >"$app/$lib/commit"
    mv "$app/stamp.new" "$stamp"
    # Keep the two latest builds.
    ls -d "$app"/lib.* | sort -r | sed 1,2d | while IFS= read -r old; do rm -rf "$old"; done
    archive_classes
}

# Records the classes that common commands load, and creates the class cache from them. The program also runs without
# an archive, so a failure is only reported.
archive_classes() {
    jars=$app/$lib
    class_path
    name_archive
    # shellcheck disable=SC2086
    if ! "$java" "@$conf/jvm.options" $native_access -XX:TieredStopAtLevel=1 "-Djava.library.path=$jars/native" \
        "-XX:DumpLoadedClassList=$jars/classes.new" io.daybook.cli.ClassArchiveWarmup >>"$log" 2>&1 </dev/null; then
        say "the training run for the class cache failed, so commands start more slowly; see $log"
        return
    fi
    mv "$jars/classes.new" "$jars/classes.list"
    create_archive || say "cannot create the class cache, so commands start more slowly; see $archive.log"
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
    # JMH's forks inherit the options.
    # shellcheck disable=SC2086
    exec "$java" $native_access -cp "$parts/classes:$parts/micro-lib/*" org.openjdk.jmh.Main "$@"
}

# Copies the sources to the directory $1, without earlier build output and with uniform permissions, which jars record.
copy_sources() (
    copy=$1
    cd "$root" || exit
    set -- pom.xml .mvn daybook LICENSE README.md CONTRIBUTING.md SECURITY.md deploy docs
    for module in */pom.xml; do set -- "$@" "${module%/pom.xml}"; done
    mkdir "$copy" &&
        tar -c -f "$copy.tar" --exclude=target --exclude='*.swp' --exclude='*~' --exclude=.DS_Store "$@" &&
        tar -x -f "$copy.tar" -C "$copy" && rm "$copy.tar" && chmod -R u=rwX,go=rX "$copy"
)

# Writes SHA256SUMS for the archive and the Debian package. The Maven repository has its own checksums.
write_checksums() (
    if command -v sha256sum >/dev/null 2>&1; then set -- sha256sum; else set -- shasum -a 256; fi
    cd "$packages" && "$@" daybook-*.tar.gz daybook_*.deb >SHA256SUMS
)

# A separate build, because packages include native libraries for all platforms, sources and Javadoc. It is
# reproducible; see docs/internals/releasing.md.
make_packages() {
    case ${1:-} in
        "") ;;
        -h | --help)
            echo "Usage: daybook package"
            echo "Builds an archive, a Debian package, their checksums, a Maven repository and the Javadoc, and prints their directory."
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
    sources=$root/dist/target/package-sources
    rm -rf "$packages" "$sources"
    umask 022
    find_commit || say "the commit of these sources is unknown, so the packages identify only their version."
    resources=$sources/base/src/main/resources/io/daybook/base/config
    { copy_sources "$sources" && mkdir -p "$resources" && printf '%s\n' "$commit" >"$resources/commit"; } ||
        fail "cannot copy the sources to $sources."
    # Maven stages a repository's metadata in ~/.m2 under the repository's id, so each checkout needs its own id.
    repository=$(printf '%s\n' "$root" | cksum)
    repository=daybook-${repository%% *}
    # shellcheck disable=SC2086
    if ! (cd "$root" && TZ=UTC mvn -q -B -f "$sources/pom.xml" -pl '!system-tests' -DskipTests -Dquick -Dpackages -Drocksdb.classifier= \
        "-Dproject.build.outputTimestamp=${SOURCE_DATE_EPOCH:-${commit_time:-$(date +%s)}}" "-Dpackages.folder=$packages" \
        -Dmaven.install.skip "-DaltDeploymentRepository=$repository::file://$packages/repository" \
        ${DAYBOOK_MAVEN_OPTS:-} deploy) >"$log" 2>&1 </dev/null; then
        grep '^\[ERROR\]' "$log" | head -n 20 >&2
        fail "the packages cannot be built; the full log is $log"
    fi
    rm -rf "$sources"
    write_checksums || fail "cannot write $packages/SHA256SUMS."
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

outdated=
# The class cache may be created in the background, which must not start a build.
if stale && ! { [ "${1:-}" = --archive-classes ] && [ -n "$lib" ]; }; then
    if [ -n "$lib" ] && [ -d "$app/$lib" ] && ! why=$(find_maven 2>&1); then
        # Maven is unavailable, for example in a container image that the checkout was copied into.
        say "the program is older than its sources but cannot be rebuilt: ${why#daybook: }"
        outdated=yes
    else
        find_maven
        lock
        ! stale || build
        unlock
    fi
fi

jars=$app/$lib

# A commit that changes no source needs no build, so the commit that the build recorded is only the fallback.
if [ -n "$outdated" ] || ! find_commit; then
    commit=
    [ ! -r "$jars/commit" ] || read -r commit <"$jars/commit"
fi
