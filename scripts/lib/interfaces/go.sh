# shellcheck shell=bash disable=SC2034,SC2154 # `compare` sources this file.
# The interface of the Go modules, by apidiff.

sources=(sdks/go)
readonly modules=(. contract flags) apidiff_module=golang.org/x/exp/cmd/apidiff@v0.0.0-20261211212107-2c960c75c82f

install_apidiff() { GOBIN=$1 go install "$apidiff_module"; }

setup() {
    # The settings of scripts/sdk/go, so that both use the same compiled packages.
    export GOCACHE=$guardian_cache/go GOWORK=off GOTOOLCHAIN=local GOFLAGS=-buildvcs=false
    if [[ $(go env GOVERSION 2>/dev/null) != go1.26.* ]]; then
        PATH=$(conda_programs go go-nocgo=1.26):$PATH
        unset GOROOT
    fi

    apidiff=$(cached_tool apidiff "$apidiff_module" install_apidiff)/apidiff
    go -C sdks/go/flags mod download
}

describe() {
    local module
    for module in "${modules[@]}"; do
        (cd "$1/sdks/go/$module" && "$apidiff" -m -w "$2/$module.api" "$(go list -m)")
    done
}

compare() {
    local module
    for module in "${modules[@]}"; do
        "$apidiff" -m -incompatible "$1/$module.api" "$2/$module.api"
    done
}
