package com.amazonaws.cloudhsm.jce.provider;

/**
 * The fixed input data for the SP 800-108 counter KDF. The counter is inserted between the prefix and the suffix,
 * either of which may be null.
 */
public class AesCmacKdfFixedInputData {
    final int counterWidthBits;
    final byte[] prefix;
    final byte[] suffix;

    public AesCmacKdfFixedInputData(int counterWidthBits, byte[] prefix, byte[] suffix) {
        this.counterWidthBits = counterWidthBits;
        this.prefix = prefix == null ? null : prefix.clone();
        this.suffix = suffix == null ? null : suffix.clone();
    }
}
