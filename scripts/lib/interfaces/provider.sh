# shellcheck shell=bash disable=SC2034,SC2154 # `compare` sources this file.
# The interface of the provider: its schema as OpenTofu reads it, and from its reference, which a test compares with the
# code, the forms of the import ids and the attributes whose change destroys nothing.

sources=(deploy/terraform/provider docs/terraform-reference.md)
readonly address=guardian.example/guardian/guardian

setup() {
    # The settings of scripts/provider, so that both use the same compiled packages.
    export GOCACHE=$guardian_cache/go GOWORK=off GOTOOLCHAIN=local GOFLAGS=-buildvcs=false
    need_go

    tofu=$(conda_programs opentofu opentofu=1.11.5)/tofu
}

# read_schema TREE FOLDER: writes FOLDER/schema.json.
read_schema() {
    local -x TF_CLI_CONFIG_FILE=$2/tofurc
    local plugin
    plugin=$2/mirror/$address/0.0.1/$(go env GOOS)_$(go env GOARCH)/terraform-provider-guardian_v0.0.1
    go -C "$1/deploy/terraform/provider" build -ldflags='-s -w' -o "$plugin"

    printf 'provider_installation {\n  filesystem_mirror { path = "%s" }\n}\n' "$2/mirror" >"$TF_CLI_CONFIG_FILE"
    printf 'terraform {\n  required_providers {\n    guardian = { source = "%s" }\n  }\n}\n' "$address" >"$2/main.tf"
    "$tofu" -chdir="$2" init -input=false >/dev/null
    "$tofu" -chdir="$2" providers schema -json >"$2/schema.json"
}

describe() {
    read_schema "$1" "$2"

    # Each line is something that a configuration or its state may rely on.
    jq --raw-output --arg address "$address" '
        .provider_schemas[$address]
        | ({key: "provider", value: .provider},
           (.resource_schemas | to_entries[] | .key |= "resource \(.)"),
           (.data_source_schemas | to_entries[] | .key |= "data \(.)"))
        | .key as $block
        | "\($block): has the state version \(.value.version)",
          (.value.block.attributes | to_entries[] | "\($block): \(.key)" as $name | .value
           | "\($name) has the type \(.type // .nested_type | tojson)",
             if .required then "\($name) is required" else "\($name) may be left out" end,
             if .required or .optional then "\($name) may be set" else empty end,
             if .write_only then "\($name) takes an ephemeral value" else "\($name) may be read" end,
             if .sensitive then empty else "\($name) may be an output" end)
    ' "$2/schema.json" >"$2/facts"

    awk -F ' \\| ' '
        /^## / { block = substr($0, 4) }
        /^The import id is / { print block ": " $0 }
        /^\| `/ && $3 !~ /replaces/ { print block ": " substr($1, 3) " changes in place" }
    ' "$1/docs/terraform-reference.md" >>"$2/facts"
    grep --invert-match ' is required$' "$2/facts" >"$2/listing"
}

compare() {
    local block demand
    compare_listings "$@"

    # A new attribute breaks no line of the old listing, so a block of the release must not require one.
    while IFS=: read -r block demand; do
        if grep -q "^$block:" "$1/facts" && ! grep -qxF "$block:$demand" "$1/facts"; then
            echo "new: $block:$demand"
        fi
    done < <(grep ' is required$' "$2/facts")
}
