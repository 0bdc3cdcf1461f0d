# shellcheck shell=bash disable=SC2034,SC2154 # `compare` sources this file.
# The interface of the package for Node, as the TypeScript compiler sees it.

sources=(sdks/node/src sdks/node/package.json sdks/node/tsconfig.json)

setup() { scripts/sdk/node setup; }

describe() {
    [ -e "$1/sdks/node/node_modules" ] || ln -s "$PWD/sdks/node/node_modules" "$1/sdks/node"
    node "$parts/node_listing.mjs" "$1/sdks/node" >"$2/listing"
}

compare() { compare_listings "$@"; }
