# Runs both suites for every change, and the tests of the SQL stores with PostgreSQL in a container. The release workflow
# publishes nothing unless they pass.
name: tests

on:
  pull_request:
  push:
    branches: [main]
  workflow_call:

permissions:
  contents: read

# A calling workflow has its own name, so it neither cancels a run of main nor waits for one.
concurrency: tests-${{ github.workflow }}-${{ github.ref }}

defaults:
  run:
    shell: bash

jobs:
  suites:
    runs-on: ubuntu-24.04
    # scripts/setup installs Debian's packages as root, and the faults need network namespaces and mounts.
    container:
      image: rust:1.100-bookworm
      options: --init --privileged --shm-size 2g
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          # The checks of compatibility read the releases.
          fetch-depth: 0
      - name: Trust the checkout, which belongs to a user outside the container
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
          micromamba-binary-path: /usr/local/bin/micromamba
      - uses: actions/setup-go@v6
        with:
          go-version-file: sdks/go/go.mod
          cache: false
      - name: Install Python, Node, Java and Maven, because those of Debian 12 are too old
        run: |
          micromamba create --yes --override-channels --channel conda-forge --prefix /opt/toolchains \
            python=3.15 nodejs=26 openjdk=25 maven=3.10
          echo /opt/toolchains/bin >>"$GITHUB_PATH"
      # A runner keeps nothing from an earlier run, so there is nothing to skip.
      - run: bash .ci/run --release
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: logs
          path: target/tests/**/*.log

  testcontainers:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: Install the toolchain of rust-toolchain.toml
        run: rustup toolchain install
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - name: Install a pg_dump of the container's version
        run: |
          "$HOME/micromamba-bin/micromamba" create --yes --override-channels --channel conda-forge \
            --prefix "$RUNNER_TEMP/postgresql" postgresql=17
          echo "$RUNNER_TEMP/postgresql/bin" >>"$GITHUB_PATH"
      - run: cargo test --locked --package adapter-sql --features postgres-fixture/container
