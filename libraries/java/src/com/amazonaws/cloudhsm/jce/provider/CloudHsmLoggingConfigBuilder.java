package com.amazonaws.cloudhsm.jce.provider;

import java.util.HashMap;
import java.util.Map;

/** Builds a {@link CloudHsmLoggingConfig}. The methods accept the same values as the configure-jce tool. */
public class CloudHsmLoggingConfigBuilder {
    private final Map<String, String> settings = new HashMap<>();

    private CloudHsmLoggingConfigBuilder with(String name, String value) {
        settings.compute(name, (key, old) -> value);
        return this;
    }

    public CloudHsmLoggingConfigBuilder withLogFile(String path) {
        return with("log_file", path);
    }

    public CloudHsmLoggingConfigBuilder withLogInterval(String interval) {
        return with("log_interval", interval);
    }

    public CloudHsmLoggingConfigBuilder withLogType(String type) {
        return with("log_type", type);
    }

    public CloudHsmLoggingConfigBuilder withLogLevel(String level) {
        return with("log_level", level);
    }

    public CloudHsmLoggingConfig build() {
        return new CloudHsmLoggingConfig(settings);
    }
}
