# Builds the MetalLB image with Podman 4, Buildah or Docker:
#
#   podman build -t localhost/metallb:v1.1.0 .
#
# The stage `development` is the image of hack/in-container and .devcontainer. The stage `symbols` has the symbol file for crash reports.

# Any image with Debian 12 or Ubuntu 24.04 or later, and Swift 6.3.
# Podman reads the Containerfile, which adds a transport prefix so that it needs no search registries. Docker rejects that prefix, and
# reads the Dockerfile. The two files are otherwise identical.
ARG BASE=swift:6.3.1-bookworm

FROM $BASE AS toolchain
COPY hack/lib/install-packages hack/lib/versions /opt/metallb/
RUN /opt/metallb/install-packages --static ca-certificates python3

FROM toolchain AS development
RUN /opt/metallb/install-packages --tests git
# The checkout is mounted from the host, and belongs to another user.
RUN git config --system --add safe.directory '*'
WORKDIR /src/metallb

FROM toolchain AS build
WORKDIR /src/metallb
COPY . .
# This step follows the sources, because a cached layer would keep outdated libraries.
RUN hack/lib/install-packages --static --upgrade ca-certificates
# A cache mount would need BuildKit, which the Docker package of Debian 12 does not use by default.
RUN binary=$(hack/build) && hack/lib/image-root "$binary" /image && cp "$binary.debug" / && rm -rf .build

FROM scratch AS symbols
COPY --from=build /metallb.debug /

FROM scratch
COPY --from=build /image/ /
LABEL org.opencontainers.image.title=metallb org.opencontainers.image.licenses=Apache-2.0
ENV PATH=/
USER 0
WORKDIR /
ENTRYPOINT ["/metallb"]
