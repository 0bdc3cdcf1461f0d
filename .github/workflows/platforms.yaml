# Builds and starts Guardian on the systems that .ci/run does not cover: macOS and Linux on arm64. It runs for every
# change, and the release workflow publishes nothing unless it passes.
name: platforms

on:
  pull_request:
  push:
    branches: [main]
  workflow_call:

permissions:
  contents: read

concurrency: platforms-${{ github.ref }}

jobs:
  smoke:
    strategy:
      fail-fast: false
      matrix:
        runner: [macos-26, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: Install the toolchain of rust-toolchain.toml
        run: rustup toolchain install
      - name: Build and try the demo, with the Bash and the tools of the system
        run: PATH="$(dirname "$(command -v cargo)"):/usr/bin:/bin:/usr/sbin:/sbin" scripts/smoke
      - run: cargo test --locked --package unify --package operating-system --lib
