#!/bin/sh -
# Usage: find-tests.sh ROOT NAMES [POMS]
#
# Prints the modules that have the named tests, separated by commas. Fails if one of the names matches no test, which
# Surefire cannot check in a build of several modules. NAMES has the syntax of -Dtest. If POMS is given, only those
# modules are searched whose POM is mentioned in it.

set -u
unset CDPATH
cd "$1" || exit 1
classes=$(for pom in */pom.xml */*/pom.xml; do
    tests=${pom%pom.xml}src/test/java
    case ${3:-$1/$pom} in *"$1/$pom"*) [ ! -d "$tests" ] || find "$tests" -name '*Test.java' ;; esac
done)

unknown() {
    printf 'daybook: %s; check the spelling.\n' "$1" >&2
    exit 1
}

# Converts the wildcards of $1 to a regular expression.
wildcards() { printf '%s\n' "$1" | sed 's,\*\*/,,g; s,\*,[[:alnum:]_/]*,g; s,?,.,g'; }

# Prints the given source files, and the contracts that they extend.
with_contracts() {
    cat "$@"
    for parent in $(sed -n 's/.*class .* extends \([A-Za-z]*Contract\).*/\1/p' "$@"); do
        find . -name target -prune -o -name "$parent.java" -exec cat {} +
    done
}

set -f
found=
for name in $(printf %s "$2" | tr , ' '); do
    case $name in
        '!'* | %regex*) continue ;;
        *'#' | *+ | *'#+'* | *++*) unknown "a method name is missing in '$name'" ;;
    esac
    class=${name%%[#\$]*}
    class=${class%.java}
    files=$(printf '%s\n' "$classes" | grep -E "/$(wildcards "${class:-*}")\\.java\$") ||
        unknown "no test class${3:+ of the selected modules} matches '$class'"
    case $name in *'#'*) methods=$(printf %s "${name#*#}" | tr + ' ') ;; *) methods= ;; esac
    for method in $methods; do
        # shellcheck disable=SC2086 # the paths are relative to the root, and have no spaces
        with_contracts $files | grep -E "(void|boolean|ArchRule|>) $(wildcards "${method%%[[(]*}") ?[(=]" >/dev/null ||
            unknown "no test${class:+ of $class} matches '$method'"
    done
    found="$found $files"
done
# shellcheck disable=SC2086
[ $# -gt 2 ] || printf '%s\n' ${found:-$classes} | sed 's,/src/test/.*,,' | sort -u | paste -s -d , -
