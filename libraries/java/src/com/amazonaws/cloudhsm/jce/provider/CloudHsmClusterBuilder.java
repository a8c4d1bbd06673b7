package com.amazonaws.cloudhsm.jce.provider;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;

/** Builds a {@link CloudHsmCluster}. */
public class CloudHsmClusterBuilder {
    private final List<CloudHsmServer> servers = new ArrayList<>();
    private final Map<String, Boolean> options = new HashMap<>();
    private String name;
    private String caFile = "";

    /** Sets the provider's name. By default, the name is random. */
    public CloudHsmClusterBuilder withClusterUniqueIdentifier(String name) {
        this.name = name;
        return this;
    }

    public CloudHsmClusterBuilder withHsmCAFilePath(String path) {
        caFile = Objects.requireNonNull(path, "The path of the CA file is null");
        return this;
    }

    public CloudHsmClusterBuilder withOptions(OptionalParameters option, boolean value) {
        switch (option) {
            case VALIDATE_KEY_AT_INIT -> options.put("validate_key_at_init", value);
            case KEY_AVAILABILITY_CHECK -> options.put("disable_key_availability_check", value);
        }
        return this;
    }

    /**
     * Sets an option from a Boolean object. We don't know whether AWS's JAR declares the value as boolean or Object, so
     * we provide both signatures for binary compatibility.
     */
    public CloudHsmClusterBuilder withOptions(OptionalParameters option, Object value) {
        if (value instanceof Boolean flag) {
            return withOptions(option, flag.booleanValue());
        }
        throw new IllegalArgumentException("The option " + option + " must be true or false");
    }

    public CloudHsmClusterBuilder withServer(CloudHsmServer server) {
        servers.add(server);
        return this;
    }

    public CloudHsmCluster build() {
        return new CloudHsmCluster(name == null ? UUID.randomUUID().toString() : name, caFile, servers, options);
    }
}
