package com.amazonaws.cloudhsm.jce.provider.spec;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import java.security.spec.AlgorithmParameterSpec;
import java.util.Objects;
import javax.crypto.spec.OAEPParameterSpec;

/** Specifies the OAEP parameters for unwrapping a key, and the attributes of the unwrapped key. */
public class OAEPUnwrapKeySpec implements AlgorithmParameterSpec {
    private final OAEPParameterSpec parameters;
    private final KeyAttributesMap attributes;

    public OAEPUnwrapKeySpec(OAEPParameterSpec parameters, KeyAttributesMap attributes) {
        this.parameters = Objects.requireNonNull(parameters, "The parameters are null");
        this.attributes = Objects.requireNonNull(attributes, "The attributes are null");
    }

    public OAEPParameterSpec getOAEPParameterSpec() {
        return parameters;
    }

    public KeyAttributesMap getKeyAttributesMap() {
        return attributes;
    }
}
