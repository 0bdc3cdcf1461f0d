# shellcheck shell=bash disable=SC2034,SC2154 # `compare` sources this file.
# The interface of the Rust client and of the bodies that it exports, as rustdoc sees it. Needs the quick build.

sources=(crates/client/src crates/api/src)

setup() { :; }

describe() {
    local crate externs
    for crate in api client; do
        externs=$(python3 -B "$parts/rust_externs.py" target/debug "guardian-$crate")
        # The JSON of rustdoc is not stable yet, but rust-toolchain.toml pins its version.
        RUSTC_BOOTSTRAP=1 CARGO_PKG_VERSION=0 rustdoc "$1/crates/$crate/src/lib.rs" --crate-name "guardian_$crate" \
            --edition 2024 --cap-lints allow -Z unstable-options --output-format json --out-dir "$2" \
            @<(echo "$externs")
        python3 -B "$parts/rust_listing.py" "$2/guardian_$crate.json" >>"$2/listing"
    done
}

# The sources of the release do not compile against today's dependencies, so its listing is kept in a file.
readonly recorded=tests/compatibility/rust-$commit.txt.gz

record() {
    has_released_sources || { echo "compatibility: the Rust client differs from that of $commit" >&2; return 1; }
    describe "$PWD" "$scratch"
    rm -f tests/compatibility/rust-*.txt.gz
    LC_ALL=C sort -u "$scratch/listing" | gzip --best --no-name >"$recorded"
}

describe_release() {
    [ -f "$recorded" ] || { echo "compatibility: $recorded is missing; see --record-rust in $0" >&2; return 1; }
    gunzip <"$recorded" >"$1/listing"
}

compare() { compare_listings "$@"; }
