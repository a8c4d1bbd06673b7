#!/usr/bin/env python3
"""Follows the advice that the JCE provider, the summary of 'localhsm run', and localhsm-jce(7) give to Java users."""

import os
import re
import shlex
import unittest
from pathlib import Path

from jce import JAR, JDK, JVM, USER, JavaTest
from lab import ALICE, PASSWORD

PAGE = Path(__file__).resolve().parents[2] / "docs/man/localhsm-jce.7.md"
PROVIDER = "com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider"
KEYTOOL = f'keytool -providerpath "$LOCALHSM_JCE_JAR" -providerclass {PROVIDER}'
MAKE_CA = "openssl req -x509 -newkey ec -pkeyopt group:P-256 -nodes -keyout ca.key -subj /CN=issuer -out ca.crt"


def examples(heading):
    """Returns the code blocks in a subsection of localhsm-jce(7)."""
    section = re.search(rf"^### {heading}\n(.*?)^##", PAGE.read_text(), re.M | re.S)[1]
    return re.findall(r"^```\w*\n(.*?)^```", section, re.M | re.S)


class Advice(JavaTest):
    def under_run(self, script, *run_options):
        """Runs a script in strict mode in a temporary estate, and returns the result."""
        options = " ".join(option for option in JVM if option != "-ea")
        variables = {**USER, "LOCALHSM_JCE_JAR": JAR, "JAVA_TOOL_OPTIONS": options}
        return self.estate.run("localhsm", "run", "--network", "--strict", "--crypto-user", f"alice:{PASSWORD}",
                               *run_options, "--", "env", *(f"{name}={value}" for name, value in variables.items()),
                               "sh", "-ec", f'PATH={JDK}/bin:$PATH\n{script}', timeout=500)

    def summary(self, script):
        done = self.under_run(script)
        self.assertNotEqual(0, done.status)
        return done.stderr[done.stderr.index("localhsm run: The command failed"):]

    def assert_works(self, script, *run_options):
        done = self.under_run(script, *run_options)
        self.assertEqual(0, done.status, done.stdout + done.stderr)

    def program(self, *words):
        return shlex.join(self.words(*words))

    def test_advice_that_changes_code(self):
        self.start("hsm2m")
        self.estate.lab_command("set", "strict", "on")
        self.java("Advice", env={**USER, **ALICE, "LOCALHSM_TEST_PKCS11": os.environ["LOCALHSM_TEST_PKCS11"]})

    def test_advice_that_enables_options(self):
        self.start("hsm2m")
        summary = self.summary(self.program("NeedsOptions"))
        self.assertEqual(1, summary.count("ignored the IV"), "the note about the correct call is withdrawn")
        commands = re.findall(r"run '(configure-jce .*?)'", summary)
        self.assertEqual(2, len(commands), summary)
        self.assert_works("\n".join([*commands, self.program("NeedsOptions")]))

        memory = "-Dlocalhsm.jce.estate=memory"
        properties = re.findall(r"start Java with (\S+=true)", self.summary(self.program(memory, "NeedsOptions")))
        self.assert_works(self.program(memory, *properties, "NeedsOptions"))

    def test_drill_gives_java_advice_and_names_the_untested_methods(self):
        self.start("hsm2m")
        done = self.estate.run("localhsm", "drill", "--only", "sign:1:unreachable", "--", *self.words("Drilled"),
                               env=USER, timeout=500)
        self.assertEqual((1, [("stuck", "no-recovery")]),
                         (done.status, [(each["verdict"], each["reason"]) for each in done.data["trials"]]), done)
        self.assertIn("catch (Exception e)", done.data["findings"][0]["example"])
        self.assertEqual(["Destroyable.destroy", "SecureRandom.nextBytes"], done.data["untested-requests"])

    def test_drill_says_how_the_jvm_selected_a_refused_estate(self):
        self.start("hsm2m")
        outside = os.path.join(self.lab.dir, "outside")
        os.mkdir(outside)
        for words in (("-Dlocalhsm.jce.estate=memory", "Drilled"), (f"-Dlocalhsm.jce.estate={outside}", "Drilled"),
                      ("Closing",)):
            done = self.estate.run("localhsm", "drill", "--", *self.words(f"-Djava.io.tmpdir={outside}", *words),
                                   env=USER, timeout=500)
            self.assertEqual(1, done.status, done)
            self.assertIn("don't use Java's localhsm.jce.estate or LocalHsm", done.data)

    def test_tls_with_an_ec_key(self):
        self.start("hsm2m")
        line, = examples("TLS with an EC key")
        for position, order in (-1, ""), (3, "Security.addProvider instead of insertProviderAt"):
            summary = self.summary(self.program(f"-Dposition={position}", "-Djdk.tls.namedGroups=secp256r1", "EcTls"))
            self.assertRegex(summary, rf"Fix: .*{order}.*'{line.strip()}'.* -Djava.security.properties=")
        self.estate.write("hsm.security", line)
        for groups in "secp256r1", "x25519,secp256r1":
            self.assert_works(
                self.program("-Djava.security.properties=hsm.security", f"-Djdk.tls.namedGroups={groups}", "EcTls"))

    def test_jarsigner_needs_a_certificate(self):
        self.start("hsm2m")
        certify, program, add_and_sign = examples("Certificates")
        self.estate.write("AddCertificate.java", program)
        self.estate.shell(f"{MAKE_CA} && zip app.jar ca.crt")
        sign = add_and_sign[add_and_sign.index("jarsigner"):]
        generate = ("cloudhsm-cli key generate-asymmetric-pair rsa --modulus-size-bits 2048 --public-exponent 65537 "
                    "--public-label release.pub --private-label release --private-attributes sign=true\n")
        self.assertRegex(self.summary(generate + sign.replace("hsm.store", "NONE")),
                         r'"release" has no certificate.*\n  Fix: .*\'Certificates\' in localhsm-jce\(7\)')
        self.assert_works(generate + certify + add_and_sign + "jarsigner -verify app.jar | grep 'jar verified'")

    def test_keytool_imports_the_reply_of_a_ca(self):
        self.start("hsm2m")
        request, import_reply = examples("Certificates from a CA")
        self.assert_works(f"""{request}{MAKE_CA}
            openssl x509 -req -in web.csr -CA ca.crt -CAkey ca.key | cat - ca.crt >reply.pem
            {import_reply}hsm_keytool -list -v | grep 'Issuer: CN=issuer'""")

    def test_signing_with_an_ec_key_in_the_jdk_tools_is_doubtful(self):
        self.start("hsm2m")
        self.estate.write("hsm.security", *examples("TLS with an EC key"))
        self.estate.shell("zip app.jar hsm.security")
        preferred = "-J-Djava.security.properties=hsm.security"

        def run(options, name, *words):
            return self.estate.run(
                "localhsm", "run", "--network", *options, "--", f"{JDK}/bin/{name}", "-J-cp", f"-J{JAR}",
                *(f"-J{option}" for option in JVM if option != "-ea"), *words, "-providerClass", PROVIDER,
                "-keystore", "hsm.store", "-storetype", "CloudHSM", "-storepass", "changeit", env=USER)

        done = run([], "keytool", "-genkeypair", "-alias", "code", "-keyalg", "EC", "-dname", "CN=code",
                   "-keypass", "changeit")
        self.assertEqual(0, done.status, done)
        for name, *words in ("jarsigner", "app.jar", "code"), ("keytool", "-certreq", "-alias", "code"):
            done = run([], name, *words)
            self.assertEqual(1, done.status, done)
            self.assertRegex(done.stderr, "Fix: Use an RSA key.*AWS doesn't support")
            self.assertNotIn("provider.preferred", done.stderr)
            done = run([], name, preferred, *words)
            self.assertEqual(0, done.status, done)
            self.assertRegex(done.stderr, r"\[doubtful-request\].*\n.*EC key.*Use an RSA key")
            done = run(["--strict"], name, preferred, *words)
            self.assertEqual(1, done.status, done)
            self.assertRegex(done.stderr, "Cause: Strict mode rejects.*Use an RSA key")

    def test_keytool_cannot_set_a_label(self):
        self.start("hsm2m")
        generate = (f"{KEYTOOL} -genkeypair -alias web -keyalg RSA -keysize 2048 -dname CN=web -keystore web.store "
                    "-storetype CloudHSM -storepass changeit -keypass changeit")
        self.assertRegex(self.summary(generate + " -providername CloudHSM"),
                         r'KeyStore.setKeyEntry.*\n  Cause: The given alias "web" does not match label ""\.\n'
                         r"  Fix: .*omit its -providername option")
        self.assert_works(generate + "\ncloudhsm-cli key list | grep '\"web\"'")

    def test_keytool_converts_an_ordinary_keystore(self):
        self.start("hsm2m")
        self.estate.shell(f"""set -e
            {MAKE_CA}
            openssl pkcs12 -export -name ca -inkey ca.key -in ca.crt -passout pass:changeit -out ca.p12""")
        show = f"{KEYTOOL} -list -alias ca -storetype CloudHSM -storepass changeit -keystore "
        self.assertIn("Convert it with keytool -importkeystore", self.summary(show + "ca.p12"))
        self.assert_works(f"{KEYTOOL} -importkeystore -srckeystore ca.p12 -srcstorepass changeit -destkeystore ca.store"
                          f" -deststoretype CloudHSM -deststorepass changeit\n{show} ca.store")

    def test_unapproved_algorithm_needs_another_mode(self):
        self.start("hsm2m")
        option = re.search(r"create the test cluster with (--mode \w+)", self.summary(self.program("Unapproved")))[1]
        self.assert_works(self.program("Unapproved"), *option.split())


if __name__ == "__main__":
    unittest.main(verbosity=2)
