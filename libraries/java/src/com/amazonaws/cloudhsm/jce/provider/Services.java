package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Session;
import java.security.Provider;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** Builds the list of algorithms that the provider offers. */
final class Services {
    private final List<Provider.Service> services = new ArrayList<>();
    private final CloudHsmProvider provider;
    private final Session session;

    Services(CloudHsmProvider provider) {
        this.provider = provider;
        session = provider.session;
    }

    List<Provider.Service> all() {
        addCiphers();
        addSignatures();
        addKeys();
        for (Hash hash : Hash.values()) {
            addWith(hash);
        }
        if (session.agreesWithoutKdf()) {
            add("KeyAgreement", "ECDH", () -> new CloudHsmKeyAgreement(session, null));
        }
        add("Mac", "AESCMAC", () -> new CloudHsmMac(session, null));
        add("SecureRandom", "AES-CTR-DRBG", () -> new CloudHsmSecureRandom(session));
        add("KeyStore", CloudHsmProvider.CLOUDHSM_KEYSTORE_TYPE, () -> new CloudHsmKeyStore(session));
        return services;
    }

    private void addCiphers() {
        for (Kind kind : List.of(Kind.AES, Kind.DESEDE)) {
            for (BlockCipher.Mode mode : List.of(BlockCipher.Mode.ECB, BlockCipher.Mode.CBC)) {
                String start = kind.algorithm + "/" + mode;
                add("Cipher", start + "/NoPadding", () -> new BlockCipher(session, kind, mode, false));
                add("Cipher", start + "/PKCS5Padding", () -> new BlockCipher(session, kind, mode, true));
            }
        }
        add("Cipher", "AES/CTR/NoPadding", () -> new BlockCipher(session, Kind.AES, BlockCipher.Mode.CTR, false));
        add("Cipher", "AES/GCM/NoPadding", () -> new GcmCipher(session));
        add("Cipher", "AESWrap/ECB/NoPadding", () -> new AesWrapCipher(session, "aes-no-pad"));
        add("Cipher", "AESWrap/ECB/PKCS5Padding", () -> new AesWrapCipher(session, "aes-pkcs5-pad"));
        add("Cipher", "AESWrap/ECB/ZeroPadding", () -> new AesWrapCipher(session, "aes-zero-pad"));
        add("Cipher", "RSA/ECB/NoPadding", () -> new RsaCipher(session, RsaCipher.Padding.RAW, null));
        add("Cipher", "RSA/ECB/PKCS1Padding", () -> new RsaCipher(session, RsaCipher.Padding.PKCS, null));
        addOaep("OAEPPadding", null);
    }

    private void addOaep(String padding, Hash hash) {
        add("Cipher", "RSA/ECB/" + padding, () -> new RsaCipher(session, RsaCipher.Padding.OAEP, hash));
        add("Cipher", "RSAAESWrap/ECB/" + padding, () -> new RsaCipher(session, RsaCipher.Padding.AES, hash));
    }

    private void addSignatures() {
        add("Signature", "NONEwithRSA", () -> new CloudHsmSignature(session, Kind.RSA, "rsa-pkcs", "any"));
        add("Signature", "RSASSA-PSS", () -> new PssSignature(session, null));
        add("Signature", "NONEwithECDSA", () -> new EcdsaSignature(session, null));
        add("Signature", "Ed25519", () -> new CloudHsmSignature(session, Kind.ED25519, "ed25519", "message"), "EdDSA");
        add("Signature", "Ed25519ph", () -> new CloudHsmSignature(session, Kind.ED25519, "ed25519ph", "message"));
        add("Signature", "ML-DSA-EXTERNAL-MU", () -> new CloudHsmSignature(session, Kind.ML_DSA, "ml-dsa", "mu"));
        for (String name : List.of("ML-DSA", "ML-DSA-44", "ML-DSA-65", "ML-DSA-87")) {
            add("Signature", name, () -> new MldsaSignature(session, name));
        }
    }

    private void addKeys() {
        addSecret("AES", Kind.AES, 0);
        addSecret("DESede", Kind.DESEDE, 192);
        addSecret("GenericSecret", Kind.GENERIC_SECRET, 0);
        addPair("RSA", Kind.RSA);
        addPair("EC", Kind.EC);
        addPair("Ed25519", Kind.ED25519, "EdDSA");
        addPair("ML-DSA", Kind.ML_DSA);
    }

    private void addSecret(String name, Kind kind, int bits) {
        add("KeyGenerator", name, () -> new CloudHsmKeyGenerator(session, kind, bits));
        add("SecretKeyFactory", name, () -> new CloudHsmSecretKeyFactory(session, kind));
    }

    private void addPair(String name, Kind kind, String... aliases) {
        add("KeyPairGenerator", name, () -> new CloudHsmKeyPairGenerator(session, kind), aliases);
        add("KeyFactory", name, () -> new CloudHsmKeyFactory(session, kind), aliases);
    }

    private void addWith(Hash hash) {
        addOaep("OAEPWith" + hash.algorithm + "ANDMGF1Padding", hash);
        addSecret("Hmac" + hash, Kind.GENERIC_SECRET, 8 * hash.length);
        add("Mac", "Hmac" + hash, () -> new CloudHsmMac(session, hash));
        add("MessageDigest", hash.algorithm, () -> new CloudHsmMessageDigest(hash));
        add("Signature", hash + "withRSA", () -> new CloudHsmSignature(session, Kind.RSA, "rsa-pkcs", hash));
        add("Signature", hash + "withRSA/PSS", () -> new PssSignature(session, hash), hash + "withRSAandMGF1");
        add("Signature", hash + "withECDSA", () -> new EcdsaSignature(session, hash));
        add("KeyAgreement", "ECDHwithX963" + hash + "KDF", () -> new CloudHsmKeyAgreement(session, hash));
    }

    private void add(String type, String name, Supplier<Object> maker, String... aliases) {
        String className = Services.class.getPackageName() + ".CloudHsm" + type;
        services.add(new Provider.Service(provider, type, name, className, List.of(aliases), null) {
            @Override
            public Object newInstance(Object parameter) {
                return maker.get();
            }

            /**
             * Accepts only this provider's own keys. If the application doesn't specify a provider, the JDK then
             * selects the provider that owns the key.
             */
            @Override
            public boolean supportsParameter(Object key) {
                return key instanceof CloudHsmKey ours && ours.session == session;
            }
        });
    }
}
