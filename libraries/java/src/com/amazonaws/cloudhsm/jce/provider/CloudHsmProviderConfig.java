package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import java.util.List;
import java.util.Map;
import localhsm.internal.Settings;

/** A provider configuration that is specified in code instead of in cloudhsm-jce.cfg. */
public class CloudHsmProviderConfig {
    final CloudHsmCluster cluster;
    private final CloudHsmLoggingConfig logging;

    CloudHsmProviderConfig(CloudHsmCluster cluster, CloudHsmLoggingConfig logging) {
        this.cluster = cluster;
        this.logging = logging;
    }

    public static CloudHsmProviderConfigBuilder builder() {
        return new CloudHsmProviderConfigBuilder();
    }

    Settings settings() throws ProviderInitializationException {
        List<String> hosts = cluster.servers.stream()
                .filter(server -> server.port == CloudHsmServer.PORT)
                .map(server -> server.host)
                .toList();
        if (hosts.isEmpty()) {
            throw new ProviderInitializationException(
                    "The cluster has no server on port " + CloudHsmServer.PORT + ". Add one with withServer");
        }
        return new Settings(hosts, cluster.caFile, cluster.options, logging == null ? Map.of() : logging.settings);
    }
}
