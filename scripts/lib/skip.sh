# shellcheck shell=bash
# Sourced by scripts with a check that cannot run on every machine. tests/support/kit/src/skip.rs does the same for tests.

# skip WHAT WHY: reports a check that does not run. With CI=true, ends the script with a failure. Otherwise, the line
# also goes to the file GUARDIAN_SKIPS, from which the calling script prints its summary.
skip() {
    if [ "${CI:-}" = true ]; then
        echo "$1 cannot be checked: $2. With CI=true, a skip is a failure." >&2
        exit 1
    fi
    echo "skipped: $1: $2" >&2
    [ -z "${GUARDIAN_SKIPS:-}" ] || echo "$1: $2" >>"$GUARDIAN_SKIPS"
}

# collect_skips FILE: later skips of this script and of its commands go to FILE, unless a calling script collects them.
collect_skips() {
    own_skips=
    [ -z "${GUARDIAN_SKIPS:-}" ] || return 0
    mkdir -p "$(dirname "$1")"
    : >"$1"
    own_skips=$(realpath "$1")
    export GUARDIAN_SKIPS=$own_skips
}

# Prints the skips that this script has collected.
print_skips() {
    [ -n "$own_skips" ] || return 0
    if [ -s "$own_skips" ]; then
        printf '\nskipped:\n'
        sort -u "$own_skips" | sed 's/^/  /'
    else
        printf '\nno check lacked a program\n'
    fi
}
