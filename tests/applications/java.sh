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

step 'the certificate goes'
keytool -delete "${store[@]}" -alias jk >/dev/null 2>&1
! keytool -list "${store[@]}" 2>/dev/null | grep -q '^jk' || fail 'it is still there'
