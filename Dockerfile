# The default target is the container image, which keeps the estate and the client's configuration in a volume. See
# docs/containers.md.
#
#   docker build -t localhsm .
#   docker run -it -v lab:/data localhsm
#
# The target 'release' exports the tarball and the other release files to a directory. Its --output option needs
# Docker's buildx plugin. See docs/setup.md.
#
#   docker build --target release --output build/dist .

# The tarball must run with glibc 2.34, and the libraries of newer Debian releases don't.
FROM debian:bookworm-slim AS build-release
WORKDIR /usr/src/localhsm
# Install the dependencies first, so that a change to the source code doesn't install them again.
COPY meson.build ./
COPY scripts/deps scripts/
# The release includes the source of the bundled libraries, and Debian's archive has only their current versions.
RUN apt-get update && apt-get upgrade -y && sh scripts/deps build package tarball
COPY . .
RUN sh scripts/release /release

FROM scratch AS release
COPY --from=build-release /release/ /

FROM debian:trixie-slim AS build
WORKDIR /usr/src/localhsm
COPY meson.build ./
COPY scripts/deps scripts/
RUN sh scripts/deps build package
COPY . .
RUN sh scripts/package

# This stage must stay last, because the last stage is the default target.
FROM debian:trixie-slim
COPY --from=build /usr/src/localhsm/localhsm_*.deb /tmp/
# The base image tells dpkg to leave out man pages and documentation, so override that.
RUN apt-get update && \
    apt-get install -y --no-install-recommends \
        -o 'DPkg::Options::=--path-include=/usr/share/man/*' \
        -o 'DPkg::Options::=--path-include=/usr/share/doc/localhsm/*' \
        /tmp/localhsm_*.deb curl jq less libpq5 man-db opensc openssl python3 && \
    ls /usr/lib/localhsm/java/cloudhsm-jce-*.jar && \
    rm -r /tmp/localhsm_*.deb /var/lib/apt/lists/* && \
    mkdir -m 1777 /data
COPY --from=build /usr/src/localhsm/scripts/health-check /usr/local/bin/
ENV LOCALHSM_HOME=/data/estate LOCALHSM_CLIENT=/data/client
VOLUME /data
WORKDIR /data
EXPOSE 4577
HEALTHCHECK --interval=5s --timeout=5s --start-period=60s CMD ["sh", "/usr/local/bin/health-check"]
