# shellcheck shell=bash disable=SC2034,SC2154 # `compare` sources this file.
# The interface of the Go modules, by apidiff.

sources=(sdks/go)
readonly modules=(. contract flags) apidiff_module=golang.org/x/exp/cmd/apidiff@v0.0.0-20261211212107-2c960c75c82f

setup() {
    # The settings of scripts/sdk/go, so that both use the same compiled packages.
    export GOCACHE=$guardian_cache/go GOWORK=off GOTOOLCHAIN=local GOFLAGS=-buildvcs=false
    need_go

    apidiff=$(cached_tool apidiff "$apidiff_module $(go env GOVERSION)" install_go_tool "$apidiff_module")/apidiff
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
