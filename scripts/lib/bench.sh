# Functions for the scripts that start servers. The script that sources this file defines `say` and `fail`. `root` is
# the folder of the run, and `pids` lists the processes to stop at the end.

# The measured program.
program=${GUARDIAN_BIN:-$PWD/target/release/guardian}

# Installs Debian's etcd.
install_etcd() { install_server etcd-server; }

# Installs a Debian package, and prevents it from starting its own server.
install_server() {
    if [ "$(id -u)" -ne 0 ]; then
        fail "$1 is missing; as root: apt-get update && apt-get install $1"
    fi
    say "installing $1"
    local policy=/usr/sbin/policy-rc.d made=0 done=0
    if [ ! -e "$policy" ]; then
        printf '#!/bin/sh\nexit 101\n' >"$policy"
        chmod +x "$policy"
        made=1
    fi
    if { apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq "$1"; } >&2; then
        done=1
    fi
    if [ "$made" = 1 ]; then rm -f "$policy"; fi
    if [ "$done" = 0 ]; then fail "apt-get could not install $1"; fi
}

# free_port START OFFSET...: prints a base port, START or higher, such that the port at every offset is unused.
free_port() {
    local base offset
    for base in $(seq "$1" 20 "$(($1 + 800))"); do
        for offset in "${@:2}"; do
            if (exec 3<>"/dev/tcp/127.0.0.1/$((base + offset))") 2>/dev/null; then continue 2; fi
        done
        printf '%s' "$base"
        return
    done
    fail "no free ports from $1"
}

# Starts three Guardian nodes in $root/guardian, and waits until they are ready.
start_guardian() {
    local base dev
    base=$(free_port 24000 0 1 2 1000 1001 1002)
    # All clients share one address and one API key. One key may use only a quarter of `http.watchers_max`.
    GUARDIAN__HTTP__CONNECTIONS_PER_ADDRESS=0 GUARDIAN__HTTP__WATCHERS_MAX=40000 GUARDIAN__LOG__ACCESS_EVERY=0 \
    "$program" dev --nodes 3 --data-dir "$root/guardian" --port "$base" >"$root/guardian.log" 2>&1 &
    dev=$!
    pids+=("$dev")
    for _ in $(seq 300); do
        if [ -s "$root/guardian/dev.json" ]; then return; fi
        kill -0 "$dev" 2>/dev/null || { cat "$root/guardian.log" >&2; fail "guardian dev stopped"; }
        sleep 0.1
    done
    cat "$root/guardian.log" >&2
    fail "guardian dev wrote no dev.json within 30 s"
}

# Stops all servers and removes their data.
stop_servers() {
    local pid
    for pid in ${pids[@]+"${pids[@]}"}; do kill "$pid" 2>/dev/null || true; done
    for pid in ${pids[@]+"${pids[@]}"}; do
        # A server that does not stop within 10 s is killed.
        for _ in $(seq 100); do kill -0 "$pid" 2>/dev/null || break; sleep 0.1; done
        kill -KILL "$pid" 2>/dev/null || true
        wait "$pid" 2>/dev/null || true
    done
    # Kill nodes that outlived `guardian dev`, but only those whose command line contains this run's folder.
    for pid in $(grep -o '"pid": *[0-9]*' "${root:-/}/guardian/dev.json" 2>/dev/null | grep -o '[0-9]*$'); do
        if grep -qaF "$root" "/proc/$pid/cmdline" 2>/dev/null; then kill -KILL "$pid" 2>/dev/null || true; fi
    done
    if [ -n "$root" ]; then rm -rf "$root"; fi
}
