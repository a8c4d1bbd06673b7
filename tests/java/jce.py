#!/usr/bin/env python3
"""Tests the JCE provider by running the Java programs in src/ and the JDK's keytool and jarsigner."""

import filecmp
import glob
import os
import re
import shlex
import shutil
import subprocess
import unittest
import zipfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from xml.etree import ElementTree

import sanitizers
import unavailable
from lab import ALICE, BOB, PASSWORD, Lab
from sharing import local_only

JDK, JAR, CLASSES = (os.environ["LOCALHSM_TEST_" + name] for name in ("JDK", "JAR", "CLASSES"))
USER = {"HSM_USER": "alice", "HSM_PASSWORD": PASSWORD}
# Tls must run before KeyStores, because KeyStores leaves behind two keys with the same label.
SERVICES = ("Tls", "Generation", "Gcm", "Blocks", "Codes", "Ecdsa", "Rsa", "AesWrapping", "RsaWrapping", "Derivation",
            "Edwards", "Mldsa", "KeyStores")
MEMORY = "-Dlocalhsm.jce.estate=memory"
JVM = ("-ea", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "--enable-native-access=ALL-UNNAMED")


class JavaTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.lab = Lab()
        cls.addClassCleanup(cls.lab.close)

    def start(self, recipe=None):
        """Sets up the prebuilt environment named 'recipe'. Without one, the JVM has a temporary estate."""
        self.estate = self.lab.estate(recipe or "none")
        self.temporary, self.home = self.estate.path("tmp"), self.estate.path("home")
        os.mkdir(self.temporary)
        os.mkdir(self.home)
        self.unconfigured = {"LOCALHSM_HOME": None, "LOCALHSM_CLIENT": None, "HOME": self.home}
        self.place = {} if recipe else self.unconfigured
        self.options = [] if recipe else [MEMORY]

    def words(self, *words):
        """Returns a java command line. The arguments are JVM options and test program names, in any order."""
        options = [word for word in words if word.startswith("-")]
        return [f"{JDK}/bin/java", *JVM, f"-Djava.io.tmpdir={self.temporary}", "-cp", CLASSES, *self.options, *options,
                "Program", *(word for word in words if word not in options)]

    def java(self, *words, env=USER, check=True):
        return self.estate.run(*self.words(*words), env={**sanitizers.for_java(), **self.place, **env}, check=check,
                               timeout=500)


class Services(JavaTest):
    def setUp(self):
        self.start()
        if self.estate.schema:
            # The provider's temporary databases always use SQLite. To test PostgreSQL, point the provider at this empty
            # shared database, where it creates its cluster.
            self.options = [f"-Dlocalhsm.jce.estate={self.estate.home}"]

    def test_algorithms_in_fips_and_non_fips_mode(self):
        major, minor = re.search(r"(\d+)\.(\d+)", self.estate.run("openssl", "version").stdout).groups()
        for mode in ("FIPS", "NON_FIPS"):
            with self.subTest(mode):
                self.setUp()
                done = self.java(f"-Dlocalhsm.jce.mode={mode}", f"-Dopenssl={major}.{minor}.1", "-Xcheck:jni",
                                 *SERVICES)
                self.assertEqual("", done.stdout)

    def test_idle_login_survives_hsm_replacement(self):
        self.start("hsm2m")
        self.java("Idle", env={})

    @local_only("the provider makes a local estate")
    def test_logins_and_faults(self):
        self.java("Closing", "Controlled", "Logins", env={})

    @local_only("the provider makes a local estate")
    def test_clear_key_extraction(self):
        self.java("-Dlocalhsm.jce.clear-key-extraction=true", "-Dlocalhsm.jce.ecdh-without-kdf=true",
                  "-Dlocalhsm.jce.mode=NON_FIPS", "Extraction")

    def test_highest_priority_provider(self):
        self.java("FirstInList")

    def test_load(self):
        self.java("-Xms48m", "-Xmx48m", "-XX:+AlwaysPreTouch", "Load")


class Quorum(JavaTest):
    def test_keys_with_a_usage_quorum_are_rejected(self):
        self.start("quorum")
        self.java("Quorum", env={**USER, **ALICE})


class Settings(JavaTest):
    def test_application_works_with_each_strict_and_logs_setting(self):
        for setting in ("strict", "off"), ("strict", "on"), ("logs", "changes"):
            with self.subTest(setting):
                self.start("hsm2m")
                self.estate.lab_command("set", *setting)
                self.assertEqual("1\n", self.java("Tls", "Gcm", "Life").stdout)
                # An empty write-ahead log shows that the JVM closed the database cleanly.
                self.assertEqual(0, os.path.getsize(self.estate.database() + "-wal"))

    @local_only("the provider makes a local estate")
    def test_strict_run_applies_to_the_estate_of_a_jvm(self):
        unavailable.need_endpoint()
        self.start()
        for option, strict, expected in (("-Dlocalhsm.jce.estate=memory", "--fresh", "accepted"),
                                         ("-Dlocalhsm.jce.estate=memory", "--strict", "rejected"),
                                         ("-Dstart=default", "--strict", "rejected"),
                                         ("-Dstart=lenient", "--strict", "accepted")):
            with self.subTest(option=option, strict=strict):
                preload = [f"{name}={value}" for name, value in sanitizers.for_java().items()]
                done = self.estate.run("localhsm", "run", "--network", strict, "--", "env", *preload,
                                       *self.words(option, "SoftwareKey"), env=USER, check=True, timeout=500)
                self.assertEqual(expected, done.stdout)
                self.assertEqual(option == "-Dstart=lenient", "the setting 'strict off'" in done.stderr)

    def test_strict_property_overrides_the_setting_of_an_estate_without_changing_it(self):
        self.start("hsm2m")
        self.estate.lab_command("set", "strict", "off")
        for values, expected, n_warnings in ((("true", "on", "yes", "1"), "rejected", 0),
                                             (("false", "0"), "accepted", 0), (("", "ture"), "accepted", 1)):
            for value in values:
                done = self.java(f"-Dlocalhsm.jce.strict={value}", "SoftwareKey")
                self.assertEqual((expected, n_warnings), (done.stdout, done.stderr.count("localhsm.jce.strict")), value)

    @local_only("the provider makes a local estate")
    def test_a_test_can_turn_off_the_strict_property_for_its_own_estate(self):
        self.start()
        for start, expected in ("default", "rejected"), ("lenient", "accepted"):
            self.assertEqual(expected, self.java("-Dlocalhsm.jce.strict=on", f"-Dstart={start}", "SoftwareKey").stdout)

    def test_each_ignored_property_causes_one_warning(self):
        self.start("hsm2m")
        values = {"retry-mode": "off", "clear-key-extraction": "true", "ecdh-without-kdf": "true"}
        options = [f"-Dlocalhsm.jce.{name}={value}" for name, value in values.items()]
        for estate, expected in ("", list(values)), ("memory", []):
            said = self.java(f"-Dlocalhsm.jce.estate={estate}", *options, "SecondProvider", env={}).stderr
            self.assertEqual(expected, re.findall(r"ignores the property localhsm\.jce\.([\w-]+)", said))


class Estates(JavaTest):
    def keys_after(self, *words, **more):
        return int(self.java("Life", *words, **more).stdout)

    @local_only("the provider makes a local estate")
    def test_temporary_estate_is_deleted_on_exit(self):
        self.start()
        for end, printed in (("return", "1\n"), ("hook", "1\nhook\n"), ("halt", "1\n")):
            with self.subTest(end):
                done = self.java(f"-Dend={end}", "Life")
                self.assertEqual(printed, done.stdout)
                self.assertIn(f"temporary estate in {self.temporary}/", done.stderr)
                self.assertEqual([], os.listdir(self.temporary) + os.listdir(self.home))

    def waiting(self):
        process = subprocess.Popen(self.words("-Dend=wait", "Life"),
                                   env=self.estate.environment(sanitizers.for_java(), self.place, USER),
                                   stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        self.addCleanup(process.communicate)
        self.assertEqual(b"1\n", process.stdout.readline())
        return process

    @local_only("the provider makes a local estate")
    def test_next_jvm_deletes_the_temporary_estate_of_a_killed_jvm(self):
        self.start()
        living = self.waiting()
        own = os.listdir(self.temporary)
        log, = glob.glob(f"{self.temporary}/*/estate/client/run/cloudhsm-jce.log*")
        self.assertIn(b"temporary estate", self.estate.read(log))
        killed = self.waiting()
        killed.kill()
        killed.wait()
        self.assertEqual(2, len(os.listdir(self.temporary)))
        self.java("Life")
        self.assertEqual(own, os.listdir(self.temporary))
        living.terminate()
        living.wait()
        self.assertEqual([], os.listdir(self.temporary))

    def test_settings_that_select_a_persistent_estate(self):
        self.start("hsm2m")
        self.assertEqual(1, self.keys_after("Shared", env={**USER, **ALICE}))
        self.assertEqual(1, self.keys_after("-Dlocalhsm.jce.estate=memory", "-Dlocalhsm.jce.strict=true"))
        # Without a variable or a property, the provider uses the user's default estate.
        os.symlink(self.estate.home, os.path.join(self.home, "localhsm"))
        self.place = {"LOCALHSM_HOME": None, "XDG_STATE_HOME": self.home}
        self.assertEqual(2, self.keys_after())
        self.estate.run("configure-jce", "--enable-clear-key-extraction-in-software", "--enable-ecdh-without-kdf",
                        check=True)
        self.assertEqual(3, self.keys_after("Extraction"))

        self.estate.lab_command("snapshot", "save", "saved")
        self.place = self.unconfigured
        self.assertEqual([4, 4], [self.keys_after("-Dlocalhsm.jce.estate=saved") for _ in range(2)])
        self.assertEqual([1, 2], [self.keys_after("-Dlocalhsm.jce.estate=kept", "-Dlocalhsm.jce.hsms=1")
                                  for _ in range(2)])
        # System properties take precedence over environment variables.
        self.assertEqual(3, self.keys_after("-Dlocalhsm.jce.estate=kept", "-DHSM_USER=alice",
                                            f"-DHSM_PASSWORD={PASSWORD}", env={**USER, "HSM_USER": "nobody"}))

    @local_only("the provider makes a local estate")
    def test_concurrent_jvms_can_create_the_same_estate(self):
        self.start()
        with ThreadPoolExecutor() as pool:
            self.assertEqual(3, max(pool.map(self.keys_after, ["-Dlocalhsm.jce.estate=kept"] * 3)))

    @local_only("the provider makes a local estate")
    def test_estate_is_created_again_after_destroy(self):
        self.start()
        self.assertEqual(1, self.keys_after("-Dlocalhsm.jce.estate=kept", "-Dlocalhsm.jce.hsms=1"))
        kept = {**self.unconfigured, "LOCALHSM_HOME": "kept"}
        self.estate.lab_command("destroy", "--yes", env=kept)
        self.assertEqual(1, self.keys_after("-Dlocalhsm.jce.estate=kept"))
        # The provider's own configuration file gets the new cluster, and keeps its settings.
        self.estate.run("configure-jce", "--enable-clear-key-extraction-in-software", "--enable-ecdh-without-kdf",
                        env=kept, check=True)
        self.estate.lab_command("destroy", "--yes", env=kept)
        self.assertEqual(1, self.keys_after("-Dlocalhsm.jce.estate=kept", "Extraction"))

    @local_only("the provider makes a local estate")
    def test_first_successful_login_can_occur_in_a_later_jvm(self):
        self.start()
        kept = "-Dlocalhsm.jce.estate=kept"
        self.assertIn("between 8 and 32",
                      self.java(kept, "Life", env={**USER, "HSM_PASSWORD": "short"}, check=False).stderr)
        self.assertEqual(1, self.keys_after(kept))
        self.assertIn("Incorrect credentials",
                      self.java(kept, "Life", env={**USER, "HSM_USER": "bob"}, check=False).stderr)

    @local_only("the provider makes a local estate")
    def test_invalid_settings_fail_provider_initialization(self):
        self.start()
        self.estate.write("no-snapshot", "text")
        for option, text in (("-Dlocalhsm.jce.mode=fips", "Set it to FIPS or NON_FIPS"),
                             ("-Dlocalhsm.jce.estate=no-snapshot", "ProviderInitializationException"),
                             ("-Djava.io.tmpdir=/dev/null", "java.io.tmpdir")):
            self.assertIn(text, self.java(option, "Life", check=False).stderr)
        self.assertEqual([], os.listdir(self.temporary))

    @local_only("the provider makes a local estate")
    def test_exception_without_a_cluster_names_both_remedies(self):
        self.start()
        self.options = []
        remedies = f".*There is no usable cluster.* {MEMORY}.*'localhsm up'"
        self.assertRegex(self.java("Life", check=False).stderr, "ProviderInitializationException: " + remedies)
        self.assertRegex(self.java("-Dip.0=10.0.1.4", "-Dca.0=ca.crt", "Clusters", check=False).stderr,
                         "ProviderInitializationException: " + remedies)
        self.assertEqual([], os.listdir(self.temporary) + os.listdir(self.home))
        self.estate.run("configure-jce", "--log-level", "warn", env=self.place, check=True)
        self.assertRegex(self.java("Life", check=False).stderr,
                         "InternalException: Unexpected error with the Provider: Config key hostname " + remedies)
        self.estate.lab_command("up", "--admin-password", PASSWORD, "--crypto-user", f"alice:{PASSWORD}",
                                env=self.place)
        self.assertEqual([1, 2], [self.keys_after(), self.keys_after()])

    def test_recommended_commands_fix_the_errors(self):
        self.start("single")
        cluster = self.estate.clusters["source"]
        self.estate.shell(f"""set -e
            for _ in {{1..6}}; do cloudhsm-cli login --username alice --role crypto-user --password wrong-one || :; done
            configure-cli remove-cluster --cluster-id {cluster}
            configure-jce --log-level warn
            configure-cli --cluster-id {cluster}""")
        self.assertIn("'localhsm doctor'", self.java("Advised", check=False).stderr)
        self.estate.shell("""eval "$(localhsm doctor | jq -r '.data.checks[] | select(.check == "jce").command')" """)
        for command, more in (("cloudhsm-cli user change-password",
                               f"--username alice --role crypto-user --password {PASSWORD}"),
                              ("configure-jce --disable-key-availability-check", ""),
                              ("configure-jce --enable-ecdsa-with-weak-hash-function", "")):
            self.assertIn(command, self.java("Advised", check=False).stderr)
            self.estate.shell(f"CLOUDHSM_ROLE=admin CLOUDHSM_PIN='admin:{PASSWORD}' {command} {more}")
        self.java("Advised")

    @local_only("the provider makes a local estate")
    def test_recommended_mode_fixes_the_error(self):
        self.start()
        refusal = self.java("Unapproved", check=False).stderr
        self.java(re.search(r"set (-Dlocalhsm.jce.mode=\w+)", refusal)[1], "Unapproved")

    def test_two_clusters(self):
        self.start("clones")
        lasting, throw_away = [], []
        for number, entry in enumerate(self.estate.config()["clusters"]):
            cluster = entry["cluster"]
            self.estate.ask("user", "create", "--username", f"user{number}", "--role", "crypto-user", "--password",
                            PASSWORD, "--cluster-id", cluster["cluster_id"],
                            as_user={"CLOUDHSM_ROLE": "admin", "CLOUDHSM_PIN": f"admin:{PASSWORD}"})
            address = f"-Dip.{number}={cluster['servers'][0]['hostname']}"
            lasting += [address, f"-Dca.{number}={cluster['hsm_ca_file']}"]
            throw_away += [address, f"-Dca.{number}=missing.crt"]
        self.assertEqual("", self.java(*lasting, "Clusters", env={}).stderr)
        self.assertIn("configure-jce --cluster-id", self.java("Life", check=False).stderr)
        self.estate.run("configure-jce", "--cluster-id", cluster["cluster_id"], check=True)
        self.assertEqual(1, self.keys_after())
        self.java(MEMORY, *throw_away, "Clusters", env=self.unconfigured)


class Tools(JavaTest):
    def tool_words(self, name, *words):
        options = (*JVM, "-classpath", JAR)
        return [f"{JDK}/bin/{name}", *("-J" + option for option in options), *words, "-providerClass",
                "com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider", "-keystore", "k.store", "-storetype",
                "CLOUDHSM", "-storepass", "changeit", "-keypass", "changeit"]

    def tool(self, name, *words):
        return self.estate.run(*self.tool_words(name, *words), env=USER | sanitizers.for_java(), check=True).stdout

    def test_keytool_and_jarsigner(self):
        self.start("hsm2m")
        self.tool("keytool", "-genkeypair", "-alias", "code", "-keyalg", "rsa", "-keysize", "2048", "-dname", "CN=code")
        self.tool("keytool", "-genseckey", "-alias", "data", "-keyalg", "aes", "-keysize", "256")
        self.assertRegex(self.tool("keytool", "-list"), r"(?s)code, .*PrivateKeyEntry.*data, .*SecretKeyEntry")
        listed = self.estate.ask("key", "list", "--filter", "attr.extractable=true", "attr.token=true", as_user=ALICE)
        self.assertEqual({"code", "data"}, {key["attributes"]["label"] for key in listed["matched_keys"]})

        self.tool("keytool", "-certreq", "-alias", "code", "-file", "code.csr")
        self.estate.shell("""set -e
            openssl req -x509 -newkey ec -pkeyopt group:P-256 -nodes -keyout ca.key -subj /CN=issuer -out ca.crt
            openssl x509 -req -in code.csr -CA ca.crt -CAkey ca.key | cat - ca.crt >reply.crt
            zip app.jar ca.crt""")
        self.tool("keytool", "-importcert", "-noprompt", "-alias", "code", "-file", "reply.crt")
        self.tool("jarsigner", "-sigalg", "SHA512withRSA", "app.jar", "code")
        verified = self.estate.run(f"{JDK}/bin/jarsigner", "-verify", "-verbose", "-certs", "app.jar").stdout
        self.assertRegex(verified, r"(?s)CN=issuer.*jar verified")

        self.estate.shell("openssl pkcs12 -in k.store -passin pass:changeit -nodes -nocerts -out entry.key")
        self.assertIn("Error signing",
                      self.estate.run("openssl", "dgst", "-sign", "entry.key", "-out", "sig", "ca.crt").stderr)

    def test_the_log_says_why_an_alias_is_missing(self):
        self.start("hsm2m")
        self.estate.ask(*"key generate-symmetric aes --key-length-bytes 16 --label bobs".split(), as_user=BOB)
        self.tool("keytool", "-genseckey", "-alias", "data", "-keyalg", "aes", "-keysize", "256")
        with self.assertRaisesRegex(AssertionError, "Alias <bobs> does not exist"):
            self.tool("keytool", "-list", "-alias", "bobs")
        log, = glob.glob(f"{self.estate.client}/run/cloudhsm-jce.log*")
        self.assertEqual(1, self.estate.read(log).count(b"(bobs) belongs to bob, and is not shared with alice"))

    def test_run_explains_errors_and_similar_aliases(self):
        self.start("hsm2m")
        self.tool("keytool", "-genseckey", "-alias", "data", "-keyalg", "aes", "-keysize", "256")
        keytool = shlex.join(["env", *sanitizers.assignments(sanitizers.for_java()),
                              *self.tool_words("keytool", "-list", "-alias", "DATA")])
        said = self.estate.run("localhsm", "run", "--network", "--", "sh", "-c",
                               f"{keytool}; HSM_PASSWORD=Wrong-one {keytool}", env=USER).stderr
        self.assertRegex(said,
                         r"new CloudHsmProvider failed \(JCE, 1 time\).\n  Cause: Incorrect .*\n  Fix: .*password")
        self.assertRegex(said, r'Note: No key was found.*"DATA".* has the label "data"')
        self.assertNotIn("Wrong-one", said)
        self.estate.lab_command("fault", "set", "--cluster-id", self.estate.clusters["source"], "--kind", "throttled")
        said = self.estate.run("localhsm", "run", "--network", "--", "sh", "-c", keytool, env=USER).stderr
        self.assertRegex(said, r"Cause: .*Response Code: 187.*\n  Fix: An injected fault is throttling")

    def test_run_warns_about_production_risks(self):
        self.start("hsm2m")
        java = ["env", *sanitizers.assignments(sanitizers.for_java())]
        faulty, correct = (self.estate.run("localhsm", "run", "--network", "--", *java, *self.words(option, "Risks"),
                                           check=True, timeout=500).stderr
                           for option in ("-Dcorrect=false", "-Dcorrect=true"))
        self.assertEqual(["repeated-search", "session-key-leak", "repeated-login", "shared-login"],
                         re.findall(r"(?m)^Warning .* \[(.*)\]: java .*\(JCE\)", faulty))
        self.assertRegex(faulty, r'such as "searched"(?s:.*)Fix: Call destroy\(\)')
        self.assertNotIn("Warning", correct)

    def test_advice_for_settings_in_code_names_values_that_work(self):
        self.start("hsm2m")
        self.estate.shell("openssl req -x509 -newkey ed25519 -nodes -subj /CN=other -keyout other.key -out other.crt")
        said = self.java("-Dip.0=127.0.0.1", "-Dca.0=other.crt", "Clusters", env={}, check=False).stderr
        address, ca = re.search(r"pass (\S+) to withHostIP\(\), and (\S+) to withHsmCAFilePath", said).groups()
        self.assertNotIn("configure-jce", said)
        said = self.java(f"-Dip.0={address}", "-Dca.0=other.crt", "Clusters", env={}, check=False).stderr
        self.assertIn(f"pass {ca} to withHsmCAFilePath", said)
        # The provider connects, and the program then fails because its user doesn't exist.
        said = self.java(f"-Dip.0={address}", f"-Dca.0={ca}", "Clusters", env={}, check=False).stderr
        self.assertIn("FailedLoginException", said)

    def test_run_and_report_include_argument_checks(self):
        self.start("hsm2m")
        self.estate.lab_command("set", "journal", "on")
        self.estate.run("configure-jce", "--cluster-id", self.estate.clusters["source"],
                        "--enable-clear-key-extraction-in-software", check=True)
        done = self.estate.run("localhsm", "run", "--network", "--", "env",
                               *sanitizers.assignments(sanitizers.for_java()),
                               *self.words("Mistakes"), env=USER)
        self.assertEqual(3, done.status, done.stderr)
        self.assertRegex(done.stderr, r"returned 3 errors.\n\n"
                         r".*Cipher.init failed .*\n  Cause: GCM.*\n  Fix: .*128-bit tag.*\n\n"
                         r".*KeyPairGenerator.initialize .*JCE, 2 times.*\n  Cause: .*1024.*\n  Fix: .*2048.*\n\n"
                         r"Note: Key.getEncoded \(Mistakes.java:\d+\) returned null.*\n"
                         r"  Fix: .*KeyAttribute.EXTRACTABLE")
        self.assertEqual(3, self.estate.lab_command("report").data["refused"])

    def test_keytool_ignores_dsa_keys(self):
        self.start("sdk3")
        self.estate.shell(f"key_mgmt_util singlecmd loginHSM -u CU -s alice -p {PASSWORD} genDSAKeyPair -m 2048 -l old")
        self.tool("keytool", "-genseckey", "-alias", "data", "-keyalg", "aes", "-keysize", "256")
        self.assertIn("contains 1 entry", self.tool("keytool", "-list"))

    def test_maven_repository_has_both_artifact_ids(self):
        version = re.search(r"-([\d.]+)\.jar$", JAR)[1]
        for name in ("cloudhsm", "cloudhsm-jce"):
            artifact = f"{os.path.dirname(JAR)}/maven/com/amazonaws/{name}/{version}/{name}-{version}"
            self.assertTrue(filecmp.cmp(JAR, artifact + ".jar", shallow=False))
            self.assertEqual(name, ElementTree.parse(artifact + ".pom").findtext("artifactId"))

    def test_provider_loads_from_an_unpacked_jar(self):
        self.start()
        with zipfile.ZipFile(JAR) as jar:
            jar.extractall(self.estate.path("fat"))
        self.java("--class-path=" + CLASSES.replace(JAR, "fat"), "Life")
        symbols = self.estate.run("nm", "--dynamic", "--defined-only", "-j", "fat/native/libcloudhsm_jce.so").stdout
        if not sanitizers.RUNTIME:
            self.assertEqual({"JNI_OnLoad", "Java_localhsm_internal_Native_run"}, set(symbols.split()))


class Systems(JavaTest):
    """Tests the jar's system requirements, and the errors that it reports when they aren't met."""

    def setUp(self):
        self.start()
        self.unpacked = Path(self.estate.path("jar"))
        with zipfile.ZipFile(JAR) as jar:
            jar.extractall(self.unpacked)
        self.library = self.unpacked / "native/libcloudhsm_jce.so"
        self.needs = dict(re.findall("(.*)=(.*)", (self.unpacked / "native/needs.properties").read_text()))
        # Hide the installation directory from the loader, because it might contain an installed copy of the native
        # library.
        installed = os.environ["LOCALHSM_TEST_LIBDIR"].encode()
        self.patch(self.unpacked / "localhsm/internal/NativeLibrary.class", installed, b"/" * len(installed))

    def patch(self, path, old, new):
        data = path.read_bytes()
        self.assertIn(old, data)
        path.write_bytes(data.replace(old, new))

    def refusal(self, *options, env={}):
        done = self.java("--class-path=" + CLASSES.replace(JAR, "jar"), *options, "Life", env=env, check=False)
        self.assertNotIn("ExceptionInInitializerError", done.stderr)
        self.assertEqual([], os.listdir(self.temporary))
        return re.search(r"InternalException: Failed to load cloudhsm_jce native library. Error: (.*)", done.stderr)[1]

    def assert_names_needs(self, text):
        self.assertRegex(text, rf"needs Linux on \w+ with glibc {self.needs['glibc']} or later\. .*docs/containers.md")

    def test_jar_needs_no_system_library_except_glibc(self):
        files = map(str, self.library.parent.glob("lib*"))
        listing = self.estate.run("readelf", "--wide", "--dynamic", "--version-info", *files).stdout
        needed = {name for name in re.findall(r"NEEDED.*\[(.*)]", listing) if not re.match(r"lib[cm]\.so|ld-", name)}
        self.assertEqual({self.needs["beside"]}, needed)
        self.assertEqual("", self.needs["libraries"])
        self.assertNotRegex(listing, "RPATH|RUNPATH")
        newest = max(map(int, re.findall(r"GLIBC_2\.(\d+)", listing)))
        self.assertEqual(f"2.{newest}", self.needs["glibc"])
        # On Debian 12, the bundled libraries need at most glibc 2.34, so a newer requirement would come from our code.
        if os.confstr("CS_GNU_LIBC_VERSION") == "glibc 2.36":
            self.assertLessEqual(newest, 34)

    def test_bundled_openssl_loads_no_system_modules(self):
        config = Path(self.estate.path("openssl.cnf"))
        config.write_text("openssl_conf=init\n[init]\nproviders=all\n[all]\nother=other\n"
                          "[other]\nmodule=/absent/other-provider.so\nactivate=1\n")
        loaded = self.java("Life", env={**USER, "OPENSSL_CONF": str(config), "LD_DEBUG": "files"}).stderr
        self.assertEqual({"libcloudhsm_jce"}, set(re.findall("libcloudhsm_jce|other-provider", loaded)))

    def test_jar_includes_licenses(self):
        folder = self.unpacked / "META-INF/licenses/localhsm"
        texts = dict(re.findall(r"^(lib\w+)\S*: licence in (\S+),", (folder / "NOTICE").read_text(), re.M))
        for library, word in {"libcrypto": "OpenSSL", "libsqlite3": "public", "libcjson": "Dave Gamble"}.items():
            self.assertIn(word, (folder / texts[library]).read_text())
        self.assertIn("Apache License", (folder / "LICENSE").read_text())

    def test_unsupported_systems_are_reported(self):
        musl = shutil.copy(self.library.with_name(self.needs["beside"]), self.estate.path("ld-musl-x86_64.so.1"))
        for options, env, cause in ((["-Dos.name=Windows 11"], {}, "This system is Windows 11 on "),
                                    (["-Dos.arch=riscv32"], {}, "This system is Linux on riscv32. "),
                                    ([], {"LD_PRELOAD": musl}, "This system uses the musl C library")):
            with self.subTest(cause):
                text = self.refusal(*options, env=env)
                self.assertIn(cause, text)
                self.assert_names_needs(text)

    def test_older_glibc(self):
        self.patch(self.library, b"GLIBC_2.34\0", b"GLIBC_9.99\0")
        text = self.refusal()
        self.assertIn("This system's glibc is too old", text)
        self.assert_names_needs(text)

    def test_missing_temporary_directory(self):
        self.assertRegex(self.refusal("-Djava.io.tmpdir=absent"), r"into java.io.tmpdir \(absent\).*-Djava.io.tmpdir=")

    def test_noexec_temporary_directory(self):
        def without_exec(*words):
            return self.estate.run("unshare", "-rm", "sh", "-c", 'mount -t tmpfs -o noexec none "$0" && exec "$@"',
                                   self.temporary, *words, env={**self.place, **USER}, check=False)

        if without_exec("true").status != 0:
            self.skipTest("no mount namespace can be made here")
        done = without_exec(*self.words("--class-path=" + CLASSES.replace(JAR, "jar"), "Life"))
        self.assertRegex(done.stderr, "probably mounted noexec. Start the JVM with -Djava.io.tmpdir=")
        done = without_exec(
            *self.words("--class-path=" + CLASSES.replace(JAR, "jar"), f"-Djava.io.tmpdir={self.home}", "Life"))
        self.assertEqual("1\n", done.stdout, done.stderr)

        prefix = Path(self.estate.path("a prefix"))
        files = {"java/jce.jar": JAR, "lib/libcloudhsm_jce.so": self.library, "bin/localhsm": os.devnull}
        for name, source in files.items():
            (prefix / name).parent.mkdir(parents=True)
            shutil.copyfile(source, prefix / name)
        done = without_exec(*self.words("--class-path=" + CLASSES.replace(JAR, f"{prefix}/java/jce.jar"), "Life"))
        self.assertEqual("1\n", done.stdout, done.stderr)


if __name__ == "__main__":
    unittest.main(verbosity=2)
