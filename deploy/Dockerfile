# Guardian in a container. From the project's root, with BuildKit:
#
#   docker build --file deploy/Dockerfile --tag guardian:local .
#   docker build --file deploy/Dockerfile --tag guardian:local --target prebuilt .
#
# The second command uses target/release/guardian and needs the network only for the base image. The binary must not be
# built against a newer libc than the base image has.

# The release workflow builds on the same Debian, whose binaries also run on later ones.
ARG BUILD_IMAGE=rust:1.100-bookworm
# Debian's libc and libgcc, and the certificates of public authorities, for identity providers, webhooks and buckets.
ARG BASE_IMAGE=gcr.io/distroless/cc-debian13
# The binary for the target `prebuilt`.
ARG PREBUILT=target/release/guardian

# No command runs in this stage or in the stages built on it, so the base image needs no shell.
FROM ${BASE_IMAGE} AS base
LABEL org.opencontainers.image.title="guardian" \
      org.opencontainers.image.description="Keeps configuration: JSON documents that services read at run time" \
      org.opencontainers.image.licenses="Apache-2.0"
# The default data folder is next to the settings file, which is read-only here.
ENV GUARDIAN__NODE__DATA_DIR=/var/lib/guardian
USER 65532:65532
# WORKDIR creates the folder for the user above; a new volume inherits the owner.
WORKDIR /var/lib/guardian
VOLUME /var/lib/guardian
EXPOSE 8080 9080
STOPSIGNAL SIGTERM
ENTRYPOINT ["guardian"]
CMD ["server", "--config", "/etc/guardian/guardian.toml"]

FROM base AS prebuilt
ARG PREBUILT
COPY --chown=0:0 --chmod=0755 ${PREBUILT} /usr/local/bin/guardian

FROM ${BUILD_IMAGE} AS builder
WORKDIR /src
COPY . .
# The commit that `guardian --version` prints.
ARG GUARDIAN_COMMIT
# rust-toolchain.toml is not in the context, so the image's toolchain is used, and only the crates of Cargo.lock are
# downloaded.
RUN --mount=type=cache,target=/usr/local/cargo/registry \
    --mount=type=cache,target=/src/target \
    cargo build --profile dist --locked --package guardian \
    && install -D --mode=0755 target/dist/guardian /out/guardian

FROM base AS runtime
COPY --from=builder --chown=0:0 /out/guardian /usr/local/bin/guardian
