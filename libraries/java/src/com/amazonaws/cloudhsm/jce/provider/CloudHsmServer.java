package com.amazonaws.cloudhsm.jce.provider;

/** The address of an HSM. */
public class CloudHsmServer {
    static final int PORT = 2223;

    final String host;
    final int port;

    CloudHsmServer(String host, int port) {
        this.host = host;
        this.port = port;
    }

    public static CloudHsmServerBuilder builder() {
        return new CloudHsmServerBuilder();
    }
}
