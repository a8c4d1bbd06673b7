package com.amazonaws.cloudhsm.jce.provider;

import java.util.List;
import java.util.Map;

/** The connection settings for a cluster, specified in code instead of in a configuration file. */
public class CloudHsmCluster {
    final String name;
    final String caFile;
    final List<CloudHsmServer> servers;
    final Map<String, Boolean> options;

    CloudHsmCluster(String name, String caFile, List<CloudHsmServer> servers, Map<String, Boolean> options) {
        this.name = name;
        this.caFile = caFile;
        this.servers = List.copyOf(servers);
        this.options = Map.copyOf(options);
    }

    public static CloudHsmClusterBuilder builder() {
        return new CloudHsmClusterBuilder();
    }
}
