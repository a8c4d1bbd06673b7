package com.amazonaws.cloudhsm.jce.provider.spec;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import java.security.spec.AlgorithmParameterSpec;
import java.util.Objects;

/** Specifies the shared info for the ANSI X9.63 key derivation function, and the attributes of the derived key. */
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
