package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Session;
import java.security.Provider;
import java.util.List;
import java.util.function.BiFunction;
import localhsm.internal.Caller;

/** Tells the user what to do when an application asks for an algorithm name that the provider doesn't have. */
final class MissingAlgorithms {
    /** Rewrites part of an algorithm name. {@code types} and {@code from} are regular expressions. */
    private record Renaming(String types, String from, String to) {}

    /** Converts the names of the JDK and other providers to CloudHSM's. Every matching rule is applied, in order. */
    private static final List<Renaming> RENAMINGS = List.of(
            new Renaming(".*", "^TripleDES", "DESede"),
            new Renaming("Cipher", "_(128|192|256)", ""),
            new Renaming("Cipher", "PKCS7Padding", "PKCS5Padding"),
            new Renaming("Cipher", "^(AESWrap|AESKW|AES/KW/NoPadding)$", "AESWrap/ECB/NoPadding"),
            new Renaming("Cipher", "^(AESWrapPad|AESKWP|AES/KWP/NoPadding)$", "AESWrap/ECB/ZeroPadding"),
            new Renaming("Cipher", "^AES/KW/", "AESWrap/ECB/"),
            new Renaming("Cipher", "^(AES|DESede)$", "$1/ECB/PKCS5Padding"),
            new Renaming("Cipher", "^AES/(GCM|CTR)/.*", "AES/$1/NoPadding"),
            new Renaming("Cipher", "^RSA$", "RSA/ECB/PKCS1Padding"),
            new Renaming("Cipher", "^RSA/NONE/", "RSA/ECB/"),
            new Renaming("Cipher|MessageDigest", "SHA(?=\\d)", "SHA-"),
            new Renaming("MessageDigest", "^SHA$", "SHA-1"),
            new Renaming("Mac", "^(AES-)?CMAC$", "AESCMAC"),
            new Renaming("Mac|Signature|KeyGenerator|SecretKeyFactory", "-?SHA-", "SHA"),
            new Renaming("KeyGenerator|SecretKeyFactory", "^Generic$", "GenericSecret"),
            new Renaming("KeyPairGenerator|KeyFactory", "^(ECDSA|ECDH|EllipticCurve)$", "EC"),
            new Renaming("KeyPairGenerator|KeyFactory", "^RSASSA-PSS$", "RSA"),
            new Renaming("KeyPairGenerator|KeyFactory", "^ML-DSA-\\d+$", "ML-DSA"),
            new Renaming("KeyStore", "^PKCS11$", CloudHsmProvider.CLOUDHSM_KEYSTORE_TYPE),
            new Renaming("SecureRandom", ".+", "AES-CTR-DRBG"));

    private final Session session;
    private final BiFunction<String, String, Provider.Service> services;
    private final ThreadLocal<Boolean> awaitsLastVariant = ThreadLocal.withInitial(() -> false);

    /** {@code services} looks up a service by its type and algorithm name, without reporting anything. */
    MissingAlgorithms(Session session, BiFunction<String, String, Provider.Service> services) {
        this.session = session;
        this.services = services;
    }

    /** Explains a failed lookup, unless it is a routine step of the JDK's search for a provider. */
    void explain(String type, String algorithm) {
        if (type.equals("Cipher") && isVariant(algorithm)) {
            return;
        }
        Caller caller = new Caller();
        // If no provider was named, the lookup matters only when the providers before this one have rejected a key.
        if (caller.isTls() || caller.isSearchingProviders() && !caller.isOfferingKey()) {
            return;
        }
        session.note("The CloudHSM provider has no " + type + " algorithm named \"" + algorithm + "\".",
                fix(type, algorithm));
    }

    /**
     * Returns true for the names that the JDK derives from a transformation. After "AES/GCM/NoPadding", it always
     * looks up "AES/GCM", "AES//NoPadding", and "AES", in that order.
     */
    private boolean isVariant(String name) {
        boolean isLast = awaitsLastVariant.get() && !name.contains("/");
        awaitsLastVariant.set(name.contains("//"));
        return isLast || name.contains("//") || name.split("/").length == 2;
    }

    private String fix(String type, String algorithm) {
        if (type.equals("KeyAgreement") && algorithm.equalsIgnoreCase("ECDH")) {
            return "ECDH is disabled by default. To enable it, "
                    + session.howToEnable("ecdh-without-kdf", "ecdh-without-kdf");
        }
        String name = algorithm;
        for (Renaming renaming : RENAMINGS) {
            if (type.matches(renaming.types)) {
                name = name.replaceFirst("(?i)" + renaming.from, renaming.to);
            }
        }
        Provider.Service renamed = services.apply(type, name);
        return renamed != null
                ? "Use CloudHSM's name for the algorithm, \"" + renamed.getAlgorithm() + "\"."
                : "Use an algorithm that localhsm-jce(7) lists. If the operation needs no HSM key, you can instead"
                        + " call " + type + ".getInstance without a provider.";
    }
}
