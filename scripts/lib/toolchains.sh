# shellcheck shell=bash
# Sourced by scripts that need the toolchain of a language. Each function fails, and says what to install, if the
# toolchain on the PATH is missing or older than the project requires.

. scripts/lib/cache.sh

# need_version NAME OLDEST FOUND
need_version() {
    printf '%s\n' "$2" "$3" | sort --version-sort --check=quiet && return
    echo "$0: please install $1 $2 or later${3:+, in place of $3}" >&2
    return 2
}

need_python() { need_version Python 3.15 "$(python3 -c 'import platform; print(platform.python_version())' 2>/dev/null)"; }

need_go() { need_version Go 1.27 "$(go env GOVERSION 2>/dev/null | sed 's/^go//')"; }

need_node() { need_version Node 26 "$(command -v npm >/dev/null && node --version 2>/dev/null | sed 's/^v//')"; }

# sdks/java/pom.xml checks the version of Maven.
need_java() {
    need_version "the JDK" 25 "$(javac --version 2>/dev/null | sed 's/^javac //')" || return
    command -v mvn >/dev/null || need_version Maven 3.10 ""
}

# Prints the path of staticcheck. It reads only the output of compilers that it knows, so raise it together with Go.
pinned_staticcheck() {
    local module=honnef.co/go/tools/cmd/staticcheck@v0.8.2 folder
    folder=$(cached_tool staticcheck "$module $(go env GOVERSION)" install_go_tool "$module") && echo "$folder/staticcheck"
}

# install_go_tool PACKAGE@VERSION FOLDER
install_go_tool() { GOBIN=$2 go install "$1"; }
