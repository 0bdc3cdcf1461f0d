# Looks for faults that no change has caused: it tries new seeds, checks the advisories of the dependencies, and runs the
# tests with today's tools. The job `seeds` prints its first seed, and each seed that fails.
name: weekly

on:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

concurrency: weekly-${{ github.ref }}

defaults:
  run:
    shell: bash

jobs:
  tests:
    uses: ./.github/workflows/tests.yaml

  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: Install the toolchain of rust-toolchain.toml
        run: rustup toolchain install
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - run: scripts/dependencies --advisories

  seeds:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: Install the toolchain of rust-toolchain.toml
        run: rustup toolchain install
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      # scripts/prove would also install the tools of all its other parts.
      - name: Draw the first seed
        run: echo "FIRST_SEED=$(od -An -N4 -tu4 /dev/urandom | tr -d ' ')" | tee -a "$GITHUB_ENV"
      - run: scripts/fleet-sim many --first "$FIRST_SEED" --count 200 --jobs "$(nproc)"
      - if: ${{ !cancelled() }}
        run: scripts/sim many --from "$FIRST_SEED" --count 200 --jobs "$(nproc)"
      - if: ${{ !cancelled() }}
        run: GUARDIAN_FUZZ_SEED=$FIRST_SEED GUARDIAN_FUZZ_SECONDS=10 scripts/test --test targets
