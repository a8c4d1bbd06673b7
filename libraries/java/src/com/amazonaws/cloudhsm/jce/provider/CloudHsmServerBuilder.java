package com.amazonaws.cloudhsm.jce.provider;

import java.util.Objects;

/** Builds a {@link CloudHsmServer}. */
public class CloudHsmServerBuilder {
    private String host;
    private int port = CloudHsmServer.PORT;

    public CloudHsmServerBuilder withHostIP(String host) {
        this.host = host;
        return this;
    }

    public CloudHsmServerBuilder withPort(int port) {
        this.port = port;
        return this;
    }

    public CloudHsmServerBuilder withPort(Integer port) {
        return withPort(port == null ? CloudHsmServer.PORT : port.intValue());
    }

    public CloudHsmServer build() {
        return new CloudHsmServer(
                Objects.requireNonNull(host, "The server has no address. Call withHostIP before build"), port);
    }
}
