# localhsm in a container: see docs/containers.md. The estate and the client's configuration are in the volume:
#
#   docker build -t localhsm .
#   docker run -it -v lab:/data localhsm
FROM debian:trixie-slim AS build
WORKDIR /usr/src/localhsm
COPY . .
RUN sh scripts/package

FROM debian:trixie-slim
COPY --from=build /usr/src/localhsm/localhsm_*.deb /tmp/
RUN apt-get update && apt-get install -y --no-install-recommends /tmp/localhsm_*.deb curl jq libpq5 openssl python3 && \
    ls /usr/lib/localhsm/java/cloudhsm-jce-*.jar && \
    rm -r /tmp/localhsm_*.deb /var/lib/apt/lists/* && \
    mkdir -m 1777 /data
COPY --from=build /usr/src/localhsm/scripts/health-check /usr/local/bin/
ENV LOCALHSM_HOME=/data/estate LOCALHSM_CLIENT=/data/client
VOLUME /data
WORKDIR /data
EXPOSE 4577
HEALTHCHECK --interval=5s --timeout=5s --start-period=60s CMD ["sh", "/usr/local/bin/health-check"]
