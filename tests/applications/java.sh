#!/usr/bin/env bash
# Tests Java's SunPKCS11 provider. keytool creates a key and certificate in the HSM, and jarsigner signs with the key.
# shellcheck source=tests/applications/application.sh
. "$(dirname -- "$0")/application.sh"

configure-pkcs11 --enable-certificate-storage
cat >java.cfg <<END
name = cloudhsm
library = $MODULE
slotListIndex = 0
attributes(generate,*,*) = {
  CKA_TOKEN = true
}
attributes(generate,CKO_PUBLIC_KEY,*) = {
  CKA_PRIVATE = true
}
attributes(import,CKO_PRIVATE_KEY,*) = {
  CKA_SIGN = true
}
END
store=(-keystore NONE -storetype PKCS11 -storepass "$PIN" -addprovider SunPKCS11 -providerArg java.cfg)

step 'a key and its certificate'
keytool -genkeypair "${store[@]}" -alias jk -keyalg RSA -keysize 2048 -dname CN=jk >keytool.log 2>&1 ||
	fail "$(cat keytool.log)"
keytool -list "${store[@]}" 2>/dev/null | grep -q '^jk, PrivateKeyEntry' || fail 'the key is not listed'

step 'a signed archive'
zip -q a.jar data
jarsigner "${store[@]}" a.jar jk >jarsigner.log 2>&1 || fail "$(cat jarsigner.log)"
jarsigner -verify a.jar | grep -q '^jar verified' || fail 'its signature does not verify'

step "the advice about a CA's reply"
keytool -certreq "${store[@]}" -alias jk -file jk.csr
openssl req -x509 -newkey ec -pkeyopt group:P-256 -nodes -keyout ca.key -subj /CN=issuer -out ca.crt 2>/dev/null
openssl x509 -req -in jk.csr -CA ca.crt -CAkey ca.key 2>/dev/null | cat - ca.crt >reply.pem
! localhsm run --network -- keytool -importcert "${store[@]}" -alias jk -noprompt -file reply.pem >/dev/null 2>summary ||
	fail 'keytool imported the reply'
grep -q "Fix: Use the JCE provider.*'Certificates from a CA'" summary || fail "$(cat summary)"
jarsigner "${store[@]}" a.jar jk >jarsigner.log 2>&1 || fail "the key is no longer usable: $(cat jarsigner.log)"

step 'the advice about AES-GCM'
key generate-symmetric aes --label data --key-length-bytes 32 --attributes encrypt=true decrypt=true
cat >Advice.java <<'END'
import java.security.*;
import java.util.Arrays;
import javax.crypto.*;
import javax.crypto.spec.*;

class Advice {
    public static void main(String[] args) throws Exception {
        Provider hsm = Security.getProvider("SunPKCS11").configure("java.cfg");
        KeyStore store = KeyStore.getInstance("PKCS11", hsm);
        store.load(null, System.getenv("PIN").toCharArray());
        Key key = store.getKey("data", null);
        byte[] iv = new SecureRandom().generateSeed(16), text = "text".getBytes();

        Cipher cbc = Cipher.getInstance("AES/CBC/PKCS5Padding", hsm);
        cbc.init(Cipher.ENCRYPT_MODE, key, new IvParameterSpec(iv));
        byte[] sealed = cbc.doFinal(text);
        Mac mac = Mac.getInstance("HmacSHA256", hsm);
        mac.init(store.getKey("mac", null));
        mac.update(iv);
        cbc.init(Cipher.DECRYPT_MODE, key, new IvParameterSpec(iv));
        System.out.println(mac.doFinal(sealed).length + " " + Arrays.equals(text, cbc.doFinal(sealed)));

        Cipher gcm = Cipher.getInstance("AES/GCM/NoPadding", hsm);
        gcm.init(Cipher.ENCRYPT_MODE, key, new GCMParameterSpec(128, iv, 0, 12));
        gcm.doFinal(text);
    }
}
END
key generate-symmetric generic-secret --label mac --key-length-bytes 32
! localhsm run --network -- java Advice.java >result 2>summary || fail 'the HSM accepted an IV'
same 'the recommended code' '32 true' "$(cat result)"
grep -A2 '^Error 1 of' summary | grep -q 'Fix: SunPKCS11 .*AES/CBC/PKCS5Padding.*HMAC' || fail "$(cat summary)"

step 'a truncated ciphertext, and AES-GCM with a zero IV'
cat >Reuse.java <<'END'
import java.security.*;
import java.util.Arrays;
import javax.crypto.*;
import javax.crypto.spec.*;

class Reuse {
    public static void main(String[] args) throws Exception {
        Provider hsm = Security.getProvider("SunPKCS11").configure("java.cfg");
        KeyStore store = KeyStore.getInstance("PKCS11", hsm);
        store.load(null, System.getenv("PIN").toCharArray());
        Key key = store.getKey("data", null);
        IvParameterSpec iv = new IvParameterSpec(new byte[16]);

        Cipher cbc = Cipher.getInstance("AES/CBC/PKCS5Padding", hsm);
        cbc.init(Cipher.ENCRYPT_MODE, key, iv);
        byte[] sealed = cbc.doFinal(new byte[20]);
        for (int length = sealed.length - 1; length >= 0; length--) {
            try {
                cbc.init(Cipher.DECRYPT_MODE, key, iv);
                cbc.doFinal(Arrays.copyOf(sealed, length));
            } catch (GeneralSecurityException | ProviderException expected) {
                // Only the next decryption matters.
            }
            cbc = Cipher.getInstance("AES/CBC/PKCS5Padding", hsm);
            cbc.init(Cipher.DECRYPT_MODE, key, iv);
            cbc.doFinal(sealed);
        }

        // Writing the IV to freed memory would corrupt the heap within these rounds.
        int total = 0;
        for (int length = 1; length <= 200; length++) {
            Cipher gcm = Cipher.getInstance("AES/GCM/NoPadding", hsm);
            gcm.init(Cipher.ENCRYPT_MODE, key, new GCMParameterSpec(128, new byte[12]));
            total += gcm.doFinal(new byte[length]).length - length;
        }
        System.out.println(total);
    }
}
END
same 'the length of all tags' 3200 "$(java Reuse.java)"

step 'the advice about usage attributes'
cat >Usage.java <<'END'
import java.security.*;
import javax.crypto.*;

class Usage {
    public static void main(String[] args) throws Exception {
        Provider hsm = Security.getProvider("SunPKCS11").configure("java.cfg");
        KeyStore.getInstance("PKCS11", hsm).load(null, System.getenv("PIN").toCharArray());
        Cipher cipher = Cipher.getInstance("AES/CBC/PKCS5Padding", hsm);
        cipher.init(Cipher.ENCRYPT_MODE, KeyGenerator.getInstance("AES", hsm).generateKey());
        Cipher.getInstance("AESWrap", hsm);
    }
}
END
! localhsm run --network -- java Usage.java 2>summary || fail 'a new key can encrypt'
sed -n "s/.*Fix: Add '\(attributes.*}\)'.*/\1/p" summary | sed s/CLASS/CKO_SECRET_KEY/ >>java.cfg
echo 'attributes(*,CKO_SECRET_KEY,*) = { CKA_WRAP = true }' >>java.cfg
! localhsm run --network -- java Usage.java 2>summary || fail 'SunPKCS11 offers AESWrap'
grep -q 'NoSuchAlgorithmException.*AESWrap' summary || fail "the key still can't encrypt: $(cat summary)"
grep -q 'Note: .*use CloudHsmProvider and its AESWrap/ECB/NoPadding' summary || fail "$(cat summary)"

step 'the advice about a key without a certificate'
key generate-asymmetric-pair rsa --modulus-size-bits 2048 --public-exponent 65537 --public-label bare.pub \
	--private-label bare --private-attributes sign=true
! localhsm run --network -- jarsigner "${store[@]}" a.jar bare >/dev/null 2>summary || fail 'jarsigner found the key'
grep -q 'Note: The private key "bare" has no certificate' summary || fail "$(cat summary)"
key generate-file --encoding pem --filter attr.label=bare.pub --path bare.pem
openssl genpkey -algorithm EC -pkeyopt group:P-256 -out issuer.key
openssl x509 -new -subj /CN=bare -force_pubkey bare.pem -key issuer.key -out bare.crt
grep -oE "'(cloudhsm-cli|pkcs11-tool) [^']*'" summary | tr -d "'" | sed 's/FILE/bare.crt/; s/ALIAS/bare/' >fix.sh
LOCALHSM_PKCS11_MODULE=$MODULE CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=$PIN sh -e fix.sh >/dev/null
jarsigner "${store[@]}" a.jar bare >jarsigner.log 2>&1 || fail "$(cat jarsigner.log)"

step 'the certificate goes'
keytool -delete "${store[@]}" -alias jk >/dev/null 2>&1
! keytool -list "${store[@]}" 2>/dev/null | grep -q '^jk' || fail 'it is still there'
