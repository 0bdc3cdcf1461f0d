# Sourced by scripts that use tools from PyPI.

. "$(dirname "${BASH_SOURCE[0]}")/cache.sh"

# python_venv HOME PACKAGE...: installs packages from PyPI, with their exact versions, into the cache, once. HOME/venv
# is a link to them.
python_venv() {
    local home=$1 name folder
    shift
    name=${0#"$PWD"/}
    if ! python3 -c 'import venv, ensurepip' 2>/dev/null; then
        if [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null; then
            apt-get update -qq
            DEBIAN_FRONTEND=noninteractive apt-get install -y -qq python3 python3-venv >/dev/null
        else
            echo "$name: please install: python3 python3-venv" >&2
            return 2
        fi
    fi
    folder=$(cached_tool "python-${home##*/}" "$* $(python3 -c 'import sys; print(sys.base_prefix, sys.version)')" \
        create_venv "$@") || return
    [ "$(readlink "$home/venv")" != "$folder" ] || return 0
    mkdir -p "$home"
    rm -rf "$home/venv"
    ln -s "$folder" "$home/venv"
}

# create_venv PACKAGE... FOLDER
create_venv() {
    python3 -m venv "${!#}" && "${!#}/bin/pip" install --quiet --disable-pip-version-check "${@:1:$#-1}"
}
