# shellcheck shell=bash
# Sourced by scripts that keep tools outside the clone, so that a new clone need not install them again. The cache may
# be deleted whenever no script runs.

guardian_cache=${GUARDIAN_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/guardian}
if ! mkdir -p "$guardian_cache/tools" 2>/dev/null || [ ! -w "$guardian_cache/tools" ]; then
    echo "$guardian_cache is not writable: using target/cache instead" >&2
    guardian_cache=target/cache
    mkdir -p "$guardian_cache/tools"
fi
guardian_cache=$(realpath "$guardian_cache")

# cached_tool NAME KEY COMMAND...: prints the folder of a tool. KEY is a text with everything that the content depends
# on, such as versions. If the folder is missing, `COMMAND... FOLDER` creates it; it runs without `set -e`. After an
# installation, other versions of the tool that were not used for 14 days are removed.
cached_tool() {
    local name=$1 folder
    folder=$guardian_cache/tools/$name/$(sha256sum <<<"$2 $(uname -m)" | cut -c 1-16)
    shift 2
    mkdir -p "${folder%/*}"
    (
        flock --wait 1800 9 || { echo "another process has been installing $name for 30 minutes" >&2; exit 1; }
        if [ ! -e "$folder/.used" ]; then
            rm -rf "$folder"
            "$@" "$folder" >&2 9>&- || { rm -rf "$folder"; exit 1; }
            find "${folder%/*}" -mindepth 2 -maxdepth 2 -name .used -mtime +14 -printf '%h\0' | xargs -0 rm -rf
        fi
        touch "$folder/.used"
    ) 9>"${folder%/*}.lock" || return
    echo "$folder"
}

# conda_tool NAME PACKAGE=VERSION...: prints the folder of these packages from conda-forge; programs are in its `bin`.
conda_tool() {
    local name=$1
    shift
    cached_tool "$name" "$*" micromamba create --quiet --yes --override-channels --channel conda-forge "$@" --prefix
}
