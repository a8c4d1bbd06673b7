package com.amazonaws.cloudhsm.jce.provider;

/** The options that can be passed to {@link CloudHsmClusterBuilder#withOptions}. */
public enum OptionalParameters {
    VALIDATE_KEY_AT_INIT,
    /** Despite the name, setting this option to true disables the key availability check. */
    KEY_AVAILABILITY_CHECK
}
