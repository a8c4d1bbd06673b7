package com.amazonaws.cloudhsm.jce.provider.spec;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import java.security.spec.AlgorithmParameterSpec;
import java.util.Objects;

/** The shared information of ANSI X9.63's key derivation, and the attributes of the key that it makes. */
public class EcdhWithX963KdfParamSpec implements AlgorithmParameterSpec {
    private final byte[] sharedInfo;
    private final KeyAttributesMap attributes;

    public EcdhWithX963KdfParamSpec(byte[] sharedInfo, KeyAttributesMap attributes) {
        this.sharedInfo = sharedInfo == null ? new byte[0] : sharedInfo.clone();
        this.attributes = Objects.requireNonNull(attributes, "The attributes are null");
    }

    public byte[] getSharedInfo() {
        return sharedInfo.clone();
    }

    public KeyAttributesMap getKeyAttributesMap() {
        return attributes;
    }
}
