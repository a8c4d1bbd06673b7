package com.amazonaws.cloudhsm.jce.provider;

/** The input of SP 800-108's counter mode: the counter stands between prefix and suffix, which may be null. */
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
