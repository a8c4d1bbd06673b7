package com.amazonaws.cloudhsm.jce.provider;

import java.util.Map;

/** The logging settings for a provider that is configured in code. */
public class CloudHsmLoggingConfig {
    final Map<String, String> settings;

    CloudHsmLoggingConfig(Map<String, String> settings) {
        this.settings = Map.copyOf(settings);
    }

    public static CloudHsmLoggingConfigBuilder builder() {
        return new CloudHsmLoggingConfigBuilder();
    }
}
