# shellcheck shell=bash
# Sourced by the scripts for deployments, which cannot run without their programs from conda-forge.

. scripts/lib/cache.sh

# conda_programs NAME PACKAGE=VERSION...: installs the packages once, and prints the folder of their programs.
conda_programs() {
    local folder
    if folder=$(conda_tool "$@"); then
        echo "$folder/bin"
        return
    fi
    command -v micromamba >/dev/null || echo "$0: please install micromamba, to get from conda-forge: ${*:2}" >&2
    return 2
}

# Prints the path of the helm with which the chart is tested.
pinned_helm() {
    local folder
    folder=$(conda_programs helm kubernetes-helm=4.2.0) && echo "$folder/helm"
}
