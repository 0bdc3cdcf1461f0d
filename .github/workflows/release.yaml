# Publishes a release for a tag vVERSION: the archives, the image and the chart, for Linux on x86-64 and arm64.
# docs/development/release.md lists the settings that the repository needs.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

concurrency: release-${{ github.ref }}

defaults:
  run:
    shell: bash

jobs:
  names:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      version: ${{ steps.names.outputs.version }}
      # The image is PREFIX/guardian, and the chart is PREFIX/charts/guardian.
      prefix: ${{ steps.names.outputs.prefix }}
    steps:
      - id: names
        env:
          REGISTRY: ${{ vars.REGISTRY }}
          OWNER: ${{ vars.REGISTRY_NAMESPACE || github.repository_owner }}
        run: |
          if [ -z "$REGISTRY" ]; then
            echo "::error::Set the repository variable REGISTRY to the host that receives the image and the chart."
            exit 1
          fi
          echo "version=${GITHUB_REF_NAME#v}" >>"$GITHUB_OUTPUT"
          echo "prefix=${REGISTRY,,}/${OWNER,,}" >>"$GITHUB_OUTPUT"

  platforms:
    uses: ./.github/workflows/platforms.yaml

  tests:
    uses: ./.github/workflows/tests.yaml

  # Both archives contain the same site.
  manual:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          # The check reads the source of the last release.
          fetch-depth: 0
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - run: PATH="$HOME/micromamba-bin:$PATH" scripts/manual check
      - uses: actions/upload-artifact@v6
        with:
          name: manual
          path: target/manual
          include-hidden-files: true
          if-no-files-found: error

  archive:
    needs: [names, manual]
    strategy:
      matrix:
        include: &machines
          - {arch: amd64, runner: ubuntu-24.04}
          - {arch: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    # The binary needs at least the glibc of its build machine, so this Debian must not be newer than the image's base.
    container: rust:1.100-bookworm
    timeout-minutes: 180
    steps:
      - run: apt-get update && apt-get install --yes --no-install-recommends jq
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: Trust the checkout, which belongs to a user outside the container
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
          micromamba-binary-path: /usr/local/bin/micromamba
      - name: Install Python, because that of Debian 12 is too old
        run: |
          micromamba create --yes --override-channels --channel conda-forge --prefix /opt/python python=3.15
          echo /opt/python/bin >>"$GITHUB_PATH"
      - uses: actions/download-artifact@v7
        with:
          name: manual
          path: target/manual
      - run: scripts/release --tag "$GITHUB_REF_NAME" --site target/manual
      - run: scripts/release --check dist/*.tar.gz
      - run: scripts/check-install archive dist/*.tar.gz
      - uses: actions/upload-artifact@v6
        with:
          name: archive-${{ matrix.arch }}
          path: |
            dist/*.tar.gz
            dist/*.cdx.json
          if-no-files-found: error

  image:
    needs: [names, archive, platforms, tests]
    # The first job that publishes. The environment's reviewer approves once scripts/prove passes with the built binary.
    environment: release
    strategy:
      matrix:
        include: *machines
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 20
    permissions:
      contents: read
      packages: write
    env:
      VERSION: ${{ needs.names.outputs.version }}
      IMAGE: ${{ needs.names.outputs.prefix }}/guardian:${{ needs.names.outputs.version }}-${{ matrix.arch }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          name: archive-${{ matrix.arch }}
          path: dist
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - run: scripts/release --image dist/*.tar.gz
      - name: Start the binary on the libraries of the image
        run: docker run --rm "guardian:$VERSION" --version
      - &login
        name: Sign in to the registry
        env:
          REGISTRY: ${{ vars.REGISTRY }}
          REGISTRY_USER: ${{ vars.REGISTRY_USER || github.actor }}
          # The token of the workflow is used only if no other account is named.
          REGISTRY_PASSWORD: ${{ vars.REGISTRY_USER == '' && github.token || secrets.REGISTRY_PASSWORD }}
        run: docker login "$REGISTRY" --username "$REGISTRY_USER" --password-stdin <<<"$REGISTRY_PASSWORD"
      - run: docker tag "guardian:$VERSION" "$IMAGE" && docker push "$IMAGE"

  publish:
    needs: [names, image]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
      packages: write
    env:
      VERSION: ${{ needs.names.outputs.version }}
      PREFIX: ${{ needs.names.outputs.prefix }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          pattern: archive-*
          merge-multiple: true
          path: dist
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - run: scripts/release --chart "$PREFIX/guardian"
      - *login
      - name: Publish the image for both architectures under one tag
        run: docker buildx imagetools create --tag "$PREFIX/guardian:$VERSION" "$PREFIX/guardian:$VERSION-"{amd64,arm64}
      # Helm uses the credentials of docker.
      - run: helm push "dist/guardian-$VERSION.tgz" "oci://$PREFIX/charts"
      - name: Publish the files, with the version's section of the changelog
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          (cd dist && sha256sum guardian-* >SHA256SUMS)
          awk -v version="$VERSION" '/^## / { on = ($2 == version); next } on' CHANGELOG.md >"$RUNNER_TEMP/notes.md"
          gh release create "$GITHUB_REF_NAME" dist/* --verify-tag --title "Guardian $VERSION" \
            --notes-file "$RUNNER_TEMP/notes.md"
