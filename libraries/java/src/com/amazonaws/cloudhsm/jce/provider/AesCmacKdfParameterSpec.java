package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import java.security.spec.KeySpec;
import java.util.Objects;
import javax.crypto.SecretKey;

/** Specifies how a SecretKeyFactory derives a key from an AES key with the AES-CMAC KDF. */
public class AesCmacKdfParameterSpec implements KeySpec {
    final KeyAttributesMap attributes;
    final AesCmacKdfFixedInputData input;
    final SecretKey base;

    public AesCmacKdfParameterSpec(KeyAttributesMap attributes, AesCmacKdfFixedInputData input, SecretKey base) {
        this.attributes = Objects.requireNonNull(attributes, "The attributes are null");
        this.input = Objects.requireNonNull(input, "The fixed input data is null");
        this.base = Objects.requireNonNull(base, "The base key is null");
    }
}
