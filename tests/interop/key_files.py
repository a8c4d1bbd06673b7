#!/usr/bin/env python3
"""Tests how localhsm reads key and certificate files that other programs wrote.

A valid file must be read with the correct value. When a file is rejected, the error message suggests a command that
converts it. The test runs that command unchanged, and checks that the converted file is accepted.
"""

import re
import shutil
import sys

import lab
from lab import ADMIN, ALICE, LabTest

# Patterns for the suggested command at the end of an error message. WRITES also captures the output file's name.
PRINTS = re.compile(r"\. To print the (?:first )?(?:public key|certificate), run: (.+)\Z", re.S)
WRITES = re.compile(r"\. To write the key to (.+?), run: (.+)\Z", re.S)

# The passphrase that the test sends to programs that prompt for one.
PASSPHRASE = "secret\n"

MAKE = """
set -e
openssl genrsa -out rsa.key 2048 2>/dev/null
openssl genpkey -quiet -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out ec.key
openssl genpkey -algorithm ED25519 -out ed.key
for key in rsa ec ed; do openssl pkey -in $key.key -pubout -out $key.pub; done
for key in rsa ec; do
    openssl req -x509 -new -key $key.key -days 3650 -subj /CN=$key -out $key.crt
    openssl req -new -key $key.key -subj /CN=$key -out $key.csr
done
openssl pkcs12 -export -in rsa.crt -inkey rsa.key -out rsa.p12 -passout pass:secret
"""

# Commands that print the RSA public key in different forms, all of which must be accepted without conversion.
SOUND = {
    "PKCS#1": "openssl rsa -in rsa.key -RSAPublicKey_out",
    "PKCS#1 under the label of an SPKI": "openssl rsa -in rsa.key -RSAPublicKey_out | sed 's/RSA PUBLIC/PUBLIC/'",
    "an SPKI under the label of PKCS#1": "sed 's/PUBLIC/RSA PUBLIC/' rsa.pub",
    "openssl's text": "openssl pkey -pubin -in rsa.pub -text",
    "beside its private key": "cat rsa.key rsa.pub",
    "beside its certificate": "openssl x509 -in rsa.crt -pubkey",
    "beside its certificate's text": "openssl x509 -in rsa.crt -pubkey -text",
    "beside its request": "openssl req -in rsa.csr -pubkey",
    "twice": "cat rsa.pub rsa.pub",
    "PowerShell's UTF-16": "{ printf '\\377\\376'; sed 's/$/\\r/' rsa.pub | iconv -t UTF-16LE; }",
    "after text in Latin-1": "{ printf 'friendlyName: M\\374ller\\n'; cat rsa.pub; }",
    "a byte-order mark": "{ printf '\\357\\273\\277'; cat rsa.pub; }",
    "old Macs' line ends": "tr '\\n' '\\r' <rsa.pub",
    "Windows' line ends": "sed 's/$/\\r/' rsa.pub",
    "indented by a tab": "sed 's/^/\\t/' rsa.pub",
    "one line": "tr '\\n' ' ' <rsa.pub",
    "one line without blanks": "tr -d '\\n' <rsa.pub",
    "a JSON string": "jq -Rs '{key: .}' rsa.pub",
    "a JSON string in another": "jq -Rs . rsa.pub | jq -Rs .",
    "non-breaking blanks": "sed 's/^/\\xc2\\xa0/' rsa.pub",
    "blank lines": "sed G rsa.pub",
    "one long line of base64": "{ head -1 rsa.pub; sed 1d rsa.pub | sed '$d' | tr -d '\\n'; echo; tail -1 rsa.pub; }",
    "no last newline": "printf %s \"$(cat rsa.pub)\"",
}

# Maps a file name to (script that creates it, expected error reason, program needed to create or convert it).
KEYS = {
    "cert.pem": ("cat rsa.crt >{}", "the file contains a certificate, not a public key", "openssl"),
    "chain.pem": ("cat rsa.crt ec.crt >{}", "the file contains 2 certificates, not a public key", "openssl"),
    "trusted.pem": ("openssl x509 -in rsa.crt -trustout -addtrust clientAuth -out {}",
                    "the file contains a certificate, not a public key", "openssl"),
    "cert.cer": ("openssl x509 -in rsa.crt -outform DER -out {}",
                 "the file is a certificate in DER format, not PEM", "openssl"),
    "request.pem": ("cat rsa.csr >{}", "the file contains a certificate request, not a public key", "openssl"),
    "request.der": ("openssl req -in rsa.csr -outform DER -out {}",
                    "the file is a certificate request in DER format, not PEM",
                    "openssl"),
    "it's a key.der": ("openssl pkey -pubin -in rsa.pub -outform DER -out {}",
                       "the file is a public key in DER format, not PEM",
                       "openssl"),
    "-pkcs1.der": ("openssl rsa -in rsa.key -RSAPublicKey_out -outform DER >{}",
                   "the file is a public key in DER format, not PEM", "openssl"),
    "key of AWS CLI": ("openssl pkey -pubin -in rsa.pub -outform DER | base64 -w0 >{}",
                       "the file is a public key in plain base64, without PEM's BEGIN and END lines", "openssl"),
    "parameters-for-import.json": (
        "openssl pkey -pubin -in rsa.pub -outform DER | base64 -w0 | jq -R '{ImportToken: \"AA==\", PublicKey: .}' >{}",
        "the file is JSON with a public key", "jq"),
    "private.pem": ("cat rsa.key >{}", "the file contains a private key, not a public key", "openssl"),
    "traditional.pem": ("openssl rsa -in rsa.key -traditional -out {}",
                        "the file contains a private key, not a public key",
                        "openssl"),
    "private.der": ("openssl rsa -in rsa.key -outform DER -out {}",
                    "the file is a private key in DER format, not PEM", "openssl"),
    "pkcs8.der": ("openssl pkcs8 -topk8 -nocrypt -in rsa.key -outform DER -out {}",
                  "the file is a private key in DER format, not PEM", "openssl"),
    "locked.pem": ("openssl pkcs8 -topk8 -in rsa.key -passout pass:secret -out {}",
                   "the file contains an encrypted private key, not a public key", "openssl"),
    "locked.der": ("openssl pkcs8 -topk8 -in rsa.key -passout pass:secret -outform DER -out {}",
                   "the file is an encrypted private key in DER format, not PEM", "openssl"),
    "locked-traditional.pem": ("openssl rsa -in rsa.key -traditional -aes256 -passout pass:secret -out {}",
                               "the file contains an encrypted private key, not a public key", "openssl"),
    "bundle.p7b": ("openssl crl2pkcs7 -nocrl -certfile rsa.crt -out {}",
                   "the file contains a PKCS #7 bundle of certificates, not a public key", "openssl"),
    "bundle.p7c": ("openssl crl2pkcs7 -nocrl -certfile rsa.crt -outform DER -out {}",
                   "the file is a PKCS #7 bundle of certificates in DER format, not PEM", "openssl"),
    "store.p12": ("cat rsa.p12 >{}", "the file is a PKCS #12 keystore", "openssl"),
    "old.pfx": ("openssl pkcs12 -export -legacy -in rsa.crt -inkey rsa.key -passout pass:secret -out {}",
                "the file is a PKCS #12 keystore", "openssl"),
    "id_rsa.pub": ("ssh-keygen -i -m PKCS8 -f rsa.pub >{}", "the file is an OpenSSH public key, not PEM", "ssh-keygen"),
    "id_rsa.ssh2": ("ssh-keygen -i -m PKCS8 -f rsa.pub >x && ssh-keygen -e -m RFC4716 -f x >{}",
                    "the file is a public key in the SSH2 format of RFC 4716, not PEM", "ssh-keygen"),
    "id_rsa": ("install -m 600 rsa.key {} && ssh-keygen -q -p -N '' -f {}",
               "the file is an OpenSSH private key, not a public key", "ssh-keygen"),
    "rsa.ppk": ("openssl rsa -in rsa.key -traditional -out x && puttygen x -O private -o {}",
                "the file is a PuTTY key", "puttygen"),
    "store.jks": ("keytool -importkeystore -srckeystore rsa.p12 -srcstorepass secret -deststoretype JKS "
                  "-destkeystore {} -deststorepass secret 2>&1", "the file is a Java keystore", "keytool"),
    "pem.base64": ("base64 rsa.pub >{}", "the file is base64-encoded PEM", "base64"),
    "rsa.pub.gz": ("gzip -c rsa.pub >{}", "the file is compressed with gzip", "gzip"),
}

# Files that no standard command converts. The entries have the same format as in KEYS.
ASK = "Ask the file's provider for a public key in PEM"
NOT_TEXT = "the file is not in PEM format, and line 1 is not valid UTF-8 text. Save the file as UTF-8"
WITHOUT_COMMAND = {
    "id_ed25519": ("ssh-keygen -q -t ed25519 -N '' -f {}",
                   f"the file is an OpenSSH Ed25519 private key, not a public key. {ASK}", "ssh-keygen"),
    "id_ed25519.pub": ("true", f"the file is an OpenSSH Ed25519 public key, not PEM. {ASK}", "ssh-keygen"),
    "rsa.jwk": ("""jq -n '{kty: "RSA", e: "AQAB", n: "AQAB"}' >{}""", f"the file is a JSON Web Key. {ASK}", "jq"),
    "secret.yaml": ("printf 'data:\n  k.pub: %s\n' \"$(base64 -w0 rsa.pub)\" >{}",
                    f"the file is text that contains base64-encoded PEM. {ASK}", "base64"),
    "unmarked": ("iconv -t UTF-16BE rsa.pub >{}", NOT_TEXT, "iconv"),
    "utf-32": ("iconv -t UTF-32 rsa.pub >{}", NOT_TEXT, "iconv"),
}

# Files that are rejected as mutual TLS trust anchors. The entries have the same format as in KEYS.
CERTIFICATES = {
    "root.cer": ("openssl x509 -in rsa.crt -outform DER -out {}",
                 "the file is a certificate in DER format, not PEM", "openssl"),
    "root.p7b": ("openssl crl2pkcs7 -nocrl -certfile rsa.crt -out {}",
                 "the file contains a PKCS #7 bundle of certificates, not a certificate", "openssl"),
    "root.p7c": ("openssl crl2pkcs7 -nocrl -certfile rsa.crt -outform DER -out {}",
                 "the file is a PKCS #7 bundle of certificates in DER format, not PEM", "openssl"),
    "root.p12": ("cat rsa.p12 >{}", "the file is a PKCS #12 keystore", "openssl"),
    "root.jks": ("keytool -importcert -noprompt -alias root -file rsa.crt -storetype JKS -keystore {} "
                 "-storepass secret 2>&1", "the file is a Java keystore", "keytool"),
    "root.base64": ("openssl x509 -in rsa.crt -outform DER | base64 >{}",
                    "the file is a certificate in plain base64, without PEM's BEGIN and END lines", "openssl"),
}

# Files that are rejected as a client's TLS private key. The entries have the same format as in KEYS.
PRIVATE_KEYS = {
    "client.der": ("openssl pkey -in rsa.key -outform DER -out {}",
                   "the file is a private key in DER format, not PEM", "openssl"),
    "client locked.pem": ("openssl pkcs8 -topk8 -in rsa.key -passout pass:secret -out {}",
                          "the file contains an encrypted private key, but the key must be unencrypted", "openssl"),
    "client.p12": ("cat rsa.p12 >{}", "the file is a PKCS #12 keystore", "openssl"),
    "client.ssh": ("install -m 600 rsa.key {} && ssh-keygen -q -p -N '' -f {}",
                   "the file is an OpenSSH private key, not PKCS #8", "ssh-keygen"),
    "client.ppk": ("openssl rsa -in rsa.key -traditional -out x && puttygen x -O private -o {}",
                   "the file is a PuTTY key", "puttygen"),
    "client.jks": ("keytool -importkeystore -srckeystore rsa.p12 -srcstorepass secret -deststoretype JKS "
                   "-destkeystore {} -deststorepass secret 2>&1", "the file is a Java keystore", "keytool"),
}


def quote(name):
    return "'./" + name.replace("'", "'\\''") + "'"


class KeyFilesTest(LabTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.estate = cls.lab.estate("nonfips")
        cls.estate.shell(MAKE)

    def import_key(self, name, key_type="rsa-public"):
        return self.estate.cli("key", "import", "pem", f"--path={name}", "--label", "k", "--key-type-class",
                               key_type, as_user=ALICE)

    def assert_key(self, result, public="rsa.pub"):
        """Asserts that the import succeeded, and that the imported key matches the PEM file 'public'."""
        self.assertEqual(result.status, 0, str(result))
        attributes = result.data["key"]["attributes"]
        number = attributes.get("modulus") or attributes["ec-point"]
        der = self.estate.shell(f"openssl pkey -pubin -in {public} -outform DER | od -An -v -tx1 | tr -d ' \\n'")
        self.assertIn(number.removeprefix("0x")[-64:], der.stdout)

    def samples(self, table):
        """Creates each sample file and yields (name, expected reason). Skips samples whose program is missing."""
        for name, (script, cause, program) in table.items():
            if not shutil.which(program):
                print(f"{name}: skipped: there is no {program}", file=sys.stderr)
                continue
            self.estate.shell(script.replace("{}", quote(name)))
            yield name, cause

    def advice(self, text, cause, pattern):
        match = pattern.search(text)
        self.assertIsNotNone(match, text)
        self.assertTrue(text[:match.start()].endswith(f": {cause}"), text)
        return match

    def test_valid_key_formats_are_accepted(self):
        for name, script in SOUND.items():
            with self.subTest(name):
                self.estate.shell(f"{{ {script}; }} >sound.pem 2>/dev/null")
                self.assert_key(self.import_key("sound.pem"))

    def test_advice_for_public_keys(self):
        for name, cause in self.samples(KEYS):
            with self.subTest(name):
                text = self.import_key(name).data
                command = self.advice(text, cause, PRINTS)[1]
                self.estate.shell(f"{{ {command}; }} >advised.pem", stdin=PASSPHRASE)
                self.assert_key(self.import_key("advised.pem"))

    def test_advice_for_files_from_windows(self):
        names = ("cert.pem", "key of AWS CLI", "id_rsa.pub", "id_rsa", "pem.base64")
        for name, cause in self.samples({name: KEYS[name] for name in names}):
            for encoding in "UTF-8", "UTF-16LE":
                with self.subTest(name, encoding=encoding):
                    self.estate.shell(rf"sed '1s/^/\xef\xbb\xbf/; s/$/\r/' {quote(name)} | "
                                      f"iconv -f UTF-8 -t {encoding} >'from windows'")
                    text = self.import_key("from windows").data
                    self.assertIn(cause, text)
                    if "First save the file as UTF-8, with LF line endings and no byte order mark" in text:
                        self.estate.shell(f"install -m 600 {quote(name)} 'from windows'")
                    self.estate.shell(text.split(", run: ")[1] + " >advised.pem")
                    self.assertEqual(self.estate.read("advised.pem"), self.estate.read("rsa.pub"))

    def test_advice_for_a_pasted_block_says_to_restore_its_lines(self):
        step = "First save the PEM block alone"
        for script in "sed 's/^/  /'", "tr '\\n' ' '", "jq -Rs '{Certificate: .}'":
            with self.subTest(script):
                self.estate.shell(f"{script} <rsa.crt >pasted")
                self.assertIn(step, self.import_key("pasted").data)
        self.estate.shell("openssl x509 -in rsa.crt -text >pasted")
        self.assertNotIn(step, self.import_key("pasted").data)

    def test_advice_for_a_ca_certificate_in_der(self):
        estate = self.lab.estate("hsm2m")
        estate.shell('cp "$LOCALHSM_CLIENT/etc/customerCA.crt" ca.pem && cp ca.pem "my ca" && '
                     'configure-cli --hsm-ca-cert "my ca" && openssl x509 -in ca.pem -outform DER -out "my ca"')
        said = estate.run("cloudhsm-cli", "user", "list", env={"LOCALHSM_ERROR_DETAIL": "1"}).stderr
        self.assertIn("DER format", said)
        command = said.split(", run: ")[1].strip()
        self.assertIn(command, estate.run("localhsm", "doctor").stdout)
        estate.shell(command)
        self.assertEqual(estate.read("my ca"), estate.read("ca.pem"))

    def test_formats_without_a_standard_command_are_named(self):
        for name, cause in self.samples(WITHOUT_COMMAND):
            with self.subTest(name):
                self.assertEqual(self.import_key(name).data, f"Invalid PEM file {name}: {cause}")

    def test_advice_for_trust_anchors(self):
        for name, cause in self.samples(CERTIFICATES):
            with self.subTest(name):
                refused = self.estate.cli("cluster", "mtls", "register-trust-anchor", "--path", name, as_user=ADMIN)
                command = self.advice(refused.data, cause, PRINTS)[1]
                self.estate.shell(f"{{ {command}; }} >advised.crt", stdin=PASSPHRASE)
                anchor = self.estate.ask("cluster", "mtls", "register-trust-anchor", "--path", "advised.crt",
                                         as_user=ADMIN)["trust_anchor"]
                self.assertEqual(anchor["certificate"].encode(), self.estate.read("rsa.crt"))
                self.estate.ask("cluster", "mtls", "deregister-trust-anchor", "--certificate-reference",
                                anchor["certificate-reference"], as_user=ADMIN)

    def test_advice_for_private_keys(self):
        for name, cause in self.samples(PRIVATE_KEYS):
            with self.subTest(name):
                words = ["--client-cert-hsm-tls-file", "rsa.crt", "--client-key-hsm-tls-file"]
                refused = self.estate.run("configure-cli", *words, name)
                self.assertEqual(refused.status, 1)
                match = self.advice(refused.stderr.strip().removeprefix('Error: "').removesuffix('"'), cause, WRITES)
                # Run the commands separately, because keytool would consume input that is meant for the next command.
                for command in match[2].split(" && "):
                    self.estate.shell(command, stdin=PASSPHRASE * 4)
                self.estate.run("configure-cli", *words, name + ".pem", check=True)
                # Check that the client can also read the converted key, and that the key matches the certificate.
                self.estate.ask("cluster", "hsm-info")


if __name__ == "__main__":
    lab.main()
