package com.amazonaws.cloudhsm.jce.provider.attributes;

import java.util.HexFormat;

/** The values for {@link KeyAttribute#EC_PARAMS}. Each is the DER-encoded object identifier of a curve. */
public final class EcParams {
    public static final byte[] EC_CURVE_PRIME224 = HexFormat.of().parseHex("06052b81040021");
    public static final byte[] EC_CURVE_PRIME256 = HexFormat.of().parseHex("06082a8648ce3d030107");
    public static final byte[] EC_CURVE_PRIME384 = HexFormat.of().parseHex("06052b81040022");
    /** The P-521 curve, as a user names it in issue 78 of aws-samples/aws-cloudhsm-jce-examples. */
    public static final byte[] EC_CURVE_SECP521 = HexFormat.of().parseHex("06052b81040023");
    /** A guessed name for {@link #EC_CURVE_SECP521}, which AWS's provider might not have. */
    public static final byte[] EC_CURVE_PRIME521 = EC_CURVE_SECP521;
    public static final byte[] EC_CURVE_SECP256 = HexFormat.of().parseHex("06052b8104000a");
    public static final byte[] EC_CURVE_ED25519 = HexFormat.of().parseHex("06032b6570");

    private EcParams() {}
}
