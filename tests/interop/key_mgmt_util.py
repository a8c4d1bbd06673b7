#!/usr/bin/env python3
"""Tests key_mgmt_util against OpenSSL and cloudhsm-cli, and in other cases that a fixed transcript can't cover."""

import os
import pty
import re
import subprocess

import lab
import recipes

LOGIN = f"loginHSM -u CU -s alice -p {lab.PASSWORD}"
KEK, PAYLOAD = bytes(range(32)), bytes(range(100, 124))
DEFAULT_IV, KWP_IV, OWN_IV = "a6" * 8, "a65959a6", "0102030405060708"
HASHES = {2: "sha1", 3: "sha256", 4: "sha384", 5: "sha512", 6: "sha224"}
RSA_KEY = os.path.join(lab.TOOLS, os.pardir, "keys", "alice.key")


def handles(text):
    return [int(number) for number in re.findall(r"[Kk]ey [Hh]andle: (\d+)", text)]


class KmuTest(lab.LabTest):
    def setUp(self):
        self.estate = self.lab.estate("sdk3")
        self.estate.write("kek", KEK)
        self.estate.write("aes.key", PAYLOAD)
        self.estate.write("message.txt", "a message")
        self.openssl(f"pkey -in {RSA_KEY} -out private.pem")
        self.openssl("pkey -in private.pem -pubout -out public.pem")
        self.transport, = self.make("genSymKey -t 31 -s 32 -l transport -nex")
        self.kek, = self.make(f"imSymKey -f kek -w {self.transport} -t 31 -l kek")
        self.payload, = self.make(f"imSymKey -f aes.key -w {self.kek} -wk kek -t 31 -l payload")

    def import_rsa(self):
        self.public, = self.make("importPubKey -f public.pem -l public")
        self.private, = self.make(f"importPrivateKey -f private.pem -w {self.kek} -l private")

    def kmu(self, line):
        return self.estate.run("key_mgmt_util", "singlecmd", *f"{LOGIN} {line}".split(), check=True).stdout

    def make(self, line):
        return handles(self.kmu(line))

    def start(self, *words, **streams):
        return subprocess.Popen([self.lab.program("key_mgmt_util"), *words], cwd=self.estate.work, encoding="utf-8",
                                env=self.estate.environment(), stdout=subprocess.PIPE, **streams)

    def refuses(self, line, reason):
        """Asserts that the command fails with 'reason'. Uses a pseudoterminal, because only a terminal shows reasons.
        """
        screen, terminal = pty.openpty()
        with open(screen, "rb", 0) as shown, open(terminal, "wb", 0) as stream:
            with self.start("singlecmd", *f"{LOGIN} {line}".split(), stderr=stream) as tool:
                tool.communicate()
            stream.write(b"END")
            text = b""
            while not text.endswith(b"END"):
                text += shown.read(4096)
        self.assertEqual(tool.returncode, 1, line)
        self.assertIn(reason, " ".join(text.decode().split()))

    def find(self, options):
        found = re.search(r"0::\d+\n(.*)", self.kmu("findKey " + options))
        return {int(number) for number in found[1].split(", ")} if found else set()

    def cli(self, line):
        return self.estate.ask(*line.split(), as_user=lab.ALICE)

    def attributes(self, handle):
        return self.cli(f"key list --verbose --filter key-reference={handle:#x}")["matched_keys"][0]["attributes"]

    def value(self, handle):
        self.kmu(f"exSymKey -k {handle} -w {self.kek} -out value")
        return self.estate.read("value")

    def pipe(self, words, data):
        return subprocess.run(words, input=data, cwd=self.estate.work, check=True, capture_output=True).stdout

    def openssl(self, line, data=b""):
        return self.pipe(["openssl", *line.split()], data)

    def evp(self, line, data):
        return self.pipe([os.environ["LOCALHSM_TEST_EVP"], *line.split()], data)

    def wrapped(self, key, options):
        self.kmu(f"wrapKey -k {self.payload} -w {key} {options} -noheader -out wrapped")
        return self.estate.read("wrapped")

    def assertUnwraps(self, key, options, data):
        self.estate.write("foreign", data)
        made, = self.make(f"unWrapKey -f foreign -w {key} {options} -noheader -l back -kc 4 -kt 31")
        self.assertEqual(self.value(made), PAYLOAD, options)

    def test_aes_key_wrap_with_openssl(self):
        padded = PAYLOAD + b"\x08" * 8
        for options, cipher, iv, plain in (("-m 4", "WRAP", DEFAULT_IV, padded), ("-m 5", "WRAP", DEFAULT_IV, PAYLOAD),
                                           (f"-m 4 -i {OWN_IV}", "WRAP", OWN_IV, padded),
                                           (f"-m 5 -i 0x{OWN_IV}", "WRAP", OWN_IV, PAYLOAD),
                                           ("-m 6", "WRAP-PAD", KWP_IV, PAYLOAD)):
            theirs = self.evp(f"wrap AES-256-{cipher} {KEK.hex()} {iv}", plain)
            self.assertEqual(self.wrapped(self.kek, options), theirs, options)
            self.assertUnwraps(self.kek, options, theirs)
        self.kmu(f"aesWrapUnwrap -m 1 -f aes.key -w {self.kek} -i {OWN_IV}")
        self.assertEqual(self.evp(f"unwrap AES-256-WRAP {KEK.hex()} {OWN_IV}", self.estate.read("wrapped_key")), padded)

    def test_gcm_with_openssl(self):
        def gcm(way, iv, data):
            return self.evp(f"gcm-{way} {KEK.hex()} {iv.hex()} {b'a message'.hex()} 96", data)

        apart, inside = (f"{mechanism} -aad message.txt -tag_size 12" for mechanism in ("-m 10 -iv_file iv", "-m 11"))
        ours = self.wrapped(self.kek, apart)
        self.assertEqual(gcm("decrypt", self.estate.read("iv"), ours), PAYLOAD)
        ours = self.wrapped(self.kek, inside)
        self.assertEqual(gcm("decrypt", ours[:12], ours[12:]), PAYLOAD)
        iv = bytes(range(12))
        self.estate.write("iv", iv)
        self.assertUnwraps(self.kek, apart, gcm("encrypt", iv, PAYLOAD))
        self.assertUnwraps(self.kek, inside, iv + gcm("encrypt", iv, PAYLOAD))

    def test_rsa_with_openssl(self):
        def rsa(way, hash_name, data):
            oaep = f"-pkeyopt rsa_padding_mode:oaep -pkeyopt rsa_oaep_md:{hash_name}" if hash_name else ""
            return self.openssl(f"pkeyutl -{way} -inkey private.pem {oaep}", data)

        self.import_rsa()
        self.estate.lab_command("clock", "set", "--time", "2023-12-01")
        for options, name in (("-m 12", None), ("-m 8", "sha1"), *((f"-m 8 -t {t}", HASHES[t]) for t in HASHES)):
            self.assertEqual(rsa("decrypt", name, self.wrapped(self.public, options)), PAYLOAD)
            self.assertUnwraps(self.private, options, rsa("encrypt", name, PAYLOAD))
        ours = self.wrapped(self.public, "-m 7 -t 3")
        between = rsa("decrypt", "sha256", ours[:256])
        self.assertEqual(self.evp(f"unwrap AES-256-WRAP-PAD {between.hex()} {KWP_IV}", ours[256:]), PAYLOAD)
        theirs = rsa("encrypt", "sha256", KEK) + self.evp(f"wrap AES-256-WRAP-PAD {KEK.hex()} {KWP_IV}", PAYLOAD)
        self.assertUnwraps(self.private, "-m 7 -t 3", theirs)

    def test_wrapping_with_cloudhsm_cli(self):
        self.import_rsa()
        self.estate.lab_command("clock", "set", "--time", "2023-12-01")
        oaep, tag = "--hash-function sha256 --mgf mgf1-sha256", "--tag-length-bits 128"
        for old, new in (("-m 4", "aes-pkcs5-pad"), ("-m 5", "aes-no-pad"), ("-m 6", "aes-zero-pad"),
                         ("-m 7 -t 3", f"rsa-aes {oaep}"), ("-m 8 -t 3", f"rsa-oaep {oaep}"), ("-m 12", "rsa-pkcs"),
                         ("-m 10 -iv_file iv", f"aes-gcm {tag}"), ("-m 11", f"cloudhsm-aes-gcm {tag}")):
            wrapping, unwrapping = (self.public, self.private) if new.startswith("rsa") else (self.kek, self.kek)
            self.wrapped(wrapping, old)
            iv = "--iv 0x" + self.estate.read("iv").hex() if "-iv_file" in old else ""
            made = self.cli(f"key unwrap {new} {iv} --filter key-reference={unwrapping:#x} --key-type-class aes "
                            "--label back --data-path wrapped")
            self.assertEqual(self.value(int(made["key"]["key-reference"], 16)), PAYLOAD, old)
            answer = self.cli(f"key wrap {new} --payload-filter attr.label=payload --path theirs "
                              f"--wrapping-filter key-reference={wrapping:#x}")
            if iv:
                self.estate.write("iv", bytes.fromhex(answer["iv"][2:]))
            self.assertUnwraps(unwrapping, old, self.estate.read("theirs"))

    def test_only_keys_of_the_same_pair_can_share_an_id(self):
        public, private = "importPubKey -f public.pem -l web", f"importPrivateKey -f private.pem -w {self.kek} -l web"
        for id_, first, second in ("7", private, public), ("8", public, private), ("9", f"{private} -sess", public):
            lines = "".join(f"{line} -id {id_}\n" for line in (first, second))
            made = handles(self.estate.run("key_mgmt_util", stdin=f"{LOGIN}\n{lines}exit\n", check=True).stdout)
            self.assertEqual(2, len(made), lines)
        self.refuses(f"{public} -id 7", "Another key has this id")
        self.openssl("genpkey -algorithm RSA -out other.pem")
        self.refuses(f"importPrivateKey -f other.pem -w {self.kek} -l other -id 9", "Another key has this id")

    def test_wrapped_key_header(self):
        key, = self.make(f"imSymKey -f aes.key -w {self.kek} -t 31 -l {'x' * 127} -id {'y' * 64}")
        self.cli(f"key set-attribute --filter key-reference={key:#x} --name encrypt --value false")
        before = self.attributes(key)
        self.kmu(f"wrapKey -k {key} -w {self.kek} -m 10 -out wrapped")
        unwrap = f"unWrapKey -f wrapped -w {self.kek} -m 10"
        self.refuses(unwrap, "Another key has this id")
        self.kmu(f"deleteKey -k {key}")
        self.assertEqual(self.attributes(*self.make(unwrap + " -nex")), {**before, "extractable": False})
        whole = self.estate.read("wrapped")
        # Truncate the header, and then corrupt its magic number, key class, key type, and IV, ID, and label lengths.
        for broken in (b"", whole[:266], *(whole[:at] + b"\xff" + whole[at + 1:] for at in (0, 11, 15, 27, 43, 111))):
            self.estate.write("wrapped", broken)
            self.refuses(unwrap, "The file does not begin with a header of wrapKey")

    def test_wrapped_key_header_limits_the_label_length(self):
        for label, letter in (91, "y"), (92, "z"):
            key, = self.make(f"genSymKey -t 31 -s 16 -l {'x' * label} -id {letter * 128}")
            wrap = f"wrapKey -k {key} -w {self.kek} -m 4 -out wrapped"
            if label == 92:
                self.refuses(wrap, "The label must be at most 91 bytes long")
                wrap += " -noheader"
            self.kmu(wrap)

    def test_rsa_signatures(self):
        self.import_rsa()
        for number in range(10):
            pss = "-sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:digest" if number >= 5 else ""
            dgst = f"dgst -{HASHES[2 + number % 5]} {pss}"
            self.kmu(f"sign -f message.txt -k {self.private} -m {number} -out ours")
            self.openssl(f"{dgst} -verify public.pem -signature ours message.txt")
            self.openssl(f"{dgst} -sign private.pem -out theirs message.txt")
            self.assertIn("successful", self.kmu(f"verify -f message.txt -s theirs -k {self.public} -m {number}"))

    def test_ecdsa_signatures(self):
        for number, name, curve, oid in ((15, "sha1", 16, b"secp256k1"), (16, "sha224", 13, b"secp224r1"),
                                         (17, "sha256", 2, b"prime256v1"), (18, "sha384", 14, b"secp384r1"),
                                         (19, "sha512", 15, b"secp521r1")):
            public, private = self.make(f"genECCKeyPair -i {curve} -l ec")
            self.kmu(f"exportPubKey -k {public} -out ec.pem")
            self.assertIn(oid, self.openssl("pkey -pubin -in ec.pem -text"))
            self.kmu(f"sign -f message.txt -k {private} -m {number} -out ours")
            self.openssl(f"dgst -{name} -verify ec.pem -signature ours message.txt")
            signature = self.estate.read("ours")
            for padding in b"", bytes(2):
                self.estate.write("padded", signature + padding)
                self.kmu(f"verify -f message.txt -k {public} -m {number} -s padded")

    def test_key_pair_export_and_import_round_trip(self):
        for line in ("genRSAKeyPair -m 2048 -e 65537", "genDSAKeyPair -m 2048", "genECCKeyPair -i 14"):
            public, private = self.make(line + " -l pair")
            self.kmu(f"exportPubKey -k {public} -out pair.pub")
            self.kmu(f"exportPrivateKey -k {private} -w {self.kek} -out pair.pem")
            self.assertEqual(self.openssl("pkey -in pair.pem -pubout"), self.estate.read("pair.pub"))
            self.openssl("pkey -in pair.pem -traditional -out old.pem")
            self.kmu(f"wrapKey -k {private} -w {self.kek} -m 6 -out wrapped")
            copies = self.make("importPubKey -f pair.pub -l copy")
            copies += self.make(f"unWrapKey -f wrapped -w {self.kek} -m 6")
            for file in ("pair.pem", "old.pem"):
                copies += self.make(f"importPrivateKey -f {file} -w {self.kek} -l copy")
            self.assertEqual(self.find("-kcv " + self.attributes(public)["check-value"]), {public, private, *copies})

    def test_sdk3_only_keys_survive_migration_to_hsm2m(self):
        _, private = self.make("genDSAKeyPair -m 2048 -l dsa")
        secret, = self.make("genSymKey -t 16 -s 3583 -l long")
        source = self.estate.clusters["source"]
        self.estate.lab_command("clock", "advance", "--by", "7d")
        # AWS rolls back the migration unless a client, other than Client SDK 3, has connected in the last 7 days.
        self.cli("user list")
        self.estate.lab_command("cloudhsmv2", "modify-cluster", "--cluster-id", source, "--hsm-type", "hsm2m.medium")
        self.refuses("findKey", "does not support hsm2m.medium")
        self.assertEqual(self.attributes(private)["key-type"], "dsa")
        self.assertEqual(self.attributes(secret)["key-length-bytes"], 3583)
        clone = self.estate.up("clone", "--source-backup-id", self.estate.newest_backup())["cluster-id"]
        self.cli(f"key delete --cluster-id {clone} --filter key-reference={private:#x}")
        compared = self.estate.run("localhsm", "compare", "--source-cluster-id", source,
                                   "--destination-cluster-id", clone)
        self.assertRegex(compared.stdout, f"key replicate .*{private:#018x}")

    def test_longest_generic_secret_can_be_wrapped_and_unwrapped(self):
        key, = self.make("genSymKey -t 16 -s 3583 -l long")
        self.kmu(f"wrapKey -k {key} -w {self.kek} -m 4 -noheader -out wrapped")
        unwrap = f"unWrapKey -f wrapped -w {self.kek} -m 4 -noheader -l copy -kc 4 -kt 16"
        self.assertEqual(self.value(*self.make(unwrap)), self.value(key))
        self.estate.write("longer", bytes(3584))
        self.kmu(f"aesWrapUnwrap -m 1 -f longer -w {self.kek} -out wrapped")
        self.refuses(unwrap, "3583")

    def test_export_to_a_named_pipe(self):
        os.mkfifo(os.path.join(self.estate.work, "fifo"))
        with self.start("singlecmd", *f"{LOGIN} exSymKey -k {self.payload} -w {self.kek} -out fifo".split()) as tool:
            received = self.estate.read("fifo")
            tool.kill()
        self.assertEqual(received, PAYLOAD)

    def test_find(self):
        self.import_rsa()
        shared, = self.make("genSymKey -t 16 -s 20 -l shared -id mark -u 4")
        self.kmu(f"getAttribute -o {self.public} -a 288 -out modulus.txt")
        self.estate.write("modulus.bin", bytes.fromhex(self.attributes(self.public)["modulus"][2:]))
        pair = {self.public, self.private}
        for options, keys in (("-c 3", {self.private}), ("-t 0", pair), ("-t 0 -c 4", set()), ("-l kek", {self.kek}),
                              ("-l ke", set()), ("-id mark", {shared}), ("-u 3,4", {shared, self.public}),
                              ("-m modulus.txt", pair), ("-m modulus.bin", pair), ("-sess 1", set()),
                              ("-sess 0 -t 16", {shared})):
            self.assertEqual(self.find(options), keys, options)
        self.refuses(f"getAttribute -o {shared} -a 371 -out never", "The key has no attribute 371")

    def test_session_keys(self):
        with self.start(stdin=subprocess.PIPE) as tool:
            print(LOGIN, *["genSymKey -t 31 -s 16 -l brief -sess"] * 2, sep="\n", file=tool.stdin, flush=True)
            kept, = next(filter(None, map(handles, tool.stdout)))
            self.assertEqual(self.find("-l brief"), set())
            print(f"importPrivateKey -f private.pem -w {kept} -l lasting", f"setAttribute -o {kept} -a 1", 1,
                  "findKey -sess 1", "exit", sep="\n", file=tool.stdin, flush=True)
            rest = tool.stdout.read()
        self.assertIn("\tCfm3SetAttribute returned: 0x00 : HSM Return: SUCCESS\n\n\tCluster Error Status\n", rest)
        self.assertIn("Total number of keys present 1\n", rest)
        self.assertEqual(self.find("-l brief"), {kept})
        self.assertEqual(len(self.find("-l lasting")), 1)

    def test_min_srv(self):
        line = "genSymKey -t 31 -s 16 -l wide -min_srv 3"
        self.refuses(line, "The key must reach 3 HSMs, but would reach 2")
        with self.start("singlecmd", *f"{LOGIN} {line} -timeout 100".split()) as tool:
            self.assertIn("Cfm3LoginHSM returned: 0x00", tool.stdout.readline())
            self.estate.lab_command("cloudhsmv2", "create-hsm", "--cluster-id", self.estate.clusters["source"],
                                    "--availability-zone", self.estate.zone())
            key, = handles(tool.stdout.read())
        self.assertIn("\tNode id 2 and err state 0x00000000", self.kmu(f"findSingleKey -k {key}"))

    def test_key_rejected_by_one_hsm_is_created_if_min_srv_is_met(self):
        hsm = self.estate.lab_command("cloudhsmv2", "describe-clusters").answer["Clusters"][0]["Hsms"][1]["HsmId"]
        self.estate.lab_command("fault", "set", "--hsm-id", hsm, "--kind", "refuses")
        answer = self.kmu("genSymKey -t 31 -s 16 -l refused")
        kept, = handles(answer)
        self.assertEqual((answer.count("Node id"), answer.count("err state 0x00000000")), (4, 3), answer)
        self.refuses("genSymKey -t 31 -s 16 -l refused -min_srv 2", "The key must reach 2 HSMs, but would reach 1")
        self.estate.lab_command("fault", "clear")
        self.assertEqual(self.find("-l refused"), {kept})

    def test_key_missing_on_one_hsm(self):
        hsm = self.estate.lab_command("cloudhsmv2", "describe-clusters").answer["Clusters"][0]["Hsms"][1]["HsmId"]
        self.estate.lab_command("set", "lag", "realistic")
        self.estate.lab_command("fault", "set", "--hsm-id", hsm, "--kind", "lost-write")
        key, = self.make("genSymKey -t 31 -s 16 -l lost")
        self.assertEqual(self.kmu(f"findSingleKey -k {key}").count("err state 0x000000a8"), 1)

    def use_new_cluster(self, *options):
        cluster = self.estate.up("other", "--hsm-type", "hsm1.medium", *options)["cluster-id"]
        described = self.estate.lab_command("cloudhsmv2", "describe-clusters", "--filters", f"clusterIds={cluster}")
        self.estate.run("configure", "-a", described.answer["Clusters"][0]["Hsms"][0]["EniIp"], check=True)
        return cluster

    def test_masked_object_can_be_inserted_into_a_clone_only(self):
        backup = self.estate.newest_backup()
        key, = self.make(f"imSymKey -f aes.key -w {self.kek} -t 31 -l late")
        self.kmu(f"extractMaskedObject -o {key} -out masked")
        self.assertNotIn(PAYLOAD, self.estate.read("masked"))
        self.use_new_cluster("--source-backup-id", backup)
        self.assertEqual(self.find("-l late"), set())
        self.assertEqual(self.value(*self.make("insertMaskedObject -f masked")), PAYLOAD)
        stranger = self.use_new_cluster()
        self.refuses("findKey", "There is no user of this type and name")
        self.estate.make_users("alice", cluster=stranger)
        self.refuses("insertMaskedObject -f masked", "The file is not a masked object of this cluster or of a clone")

    def test_plaintext_export_cannot_bypass_wrap_with_trusted(self):
        self.cli("key set-attribute --filter attr.label=payload --name wrap-with-trusted --value true")
        self.cli("key set-attribute --filter attr.label=transport --name decrypt --value false")
        export = f"exSymKey -k {self.payload} -w {self.transport} -out never"
        self.refuses(export, "only be wrapped with a trusted")
        self.estate.ask(*"key set-attribute --filter attr.label=transport --name trusted --value true".split(),
                        as_user=lab.ADMIN)
        self.refuses(export, "attribute decrypt is not true")

    def approve(self, service, key):
        self.kmu(f"getToken -s {service} -k {key} -out token")
        text = "Multi Token File Path = token;\nToken File Path = ;\nNumber of Approvals = 2;\n"
        for name in ("alice", "bob"):
            self.openssl(f"dgst -sha256 -sign {name}.key -out {name}.sig token")
            text += f"Approver Type = 1;\nApprover Name = {name};\nApproval File = {name}.sig;\n"
        self.estate.write("approvals", text)
        self.kmu("approveToken -f approvals")

    def test_quorum_approval_allows_one_use_of_a_key(self):
        recipes.register_all(self.estate, [], ["alice", "bob"])
        _, ec = self.make("genECCKeyPair -i 2 -l ec -u 4 -m_value 2")
        aes, = self.make("genSymKey -t 31 -s 32 -l aes -u 4 -m_value 2")
        for service, key, line in ((5, ec, f"sign -f message.txt -k {ec} -m 17 -out signature"),
                                   (6, ec, f"exportPrivateKey -k {ec} -w {self.kek} -out ec.pem"),
                                   (6, aes, f"wrapKey -k {self.payload} -w {aes} -m 4 -out wrapped"),
                                   (6, aes, f"unWrapKey -f wrapped -w {aes} -m 4"),
                                   (6, aes, f"aesWrapUnwrap -m 1 -f aes.key -w {aes} -out data")):
            self.approve(service, key)
            if "-out " in line:
                for path, reason in ("missing/file", "No such file or directory"), (".", "Is a directory"):
                    self.refuses(re.sub(r"-out \S+", f"-out {path}", line), reason)
            self.kmu(line)
            self.refuses(line, "Quorum")

    def test_man_page_examples(self):
        """Runs the man page examples that need keys or files, ordered so that each finds the files that it needs."""
        self.import_rsa()
        self.kmu(f"getAttribute -o {self.public} -a 288 -out modulus.txt")
        keys = {"6": self.kek, "7": self.payload, "8": self.public, "9": self.private}
        manual = self.estate.run("key_mgmt_util", "__man", check=True).stdout.replace("\\-", "-")
        for name in ("createPublicKey importPubKey exportPubKey importPrivateKey exportPrivateKey imSymKey exSymKey "
                     "wrapKey unWrapKey getKeyInfo findSingleKey getAttribute extractMaskedObject insertMaskedObject "
                     "sign verify aesWrapUnwrap getCaviumPrivKey IsValidKeyHandlefile deleteKey").split():
            line, = re.findall(rf"\b{name} -[-\w .]+$", manual, re.M)
            self.kmu(re.sub(r"(?<= -[kwo] )\d+", lambda number: str(keys[number[0]]), line))
        self.assertIn(f"key handle: {self.private}\n", self.kmu("IsValidKeyHandlefile -f fake.pem"))


if __name__ == "__main__":
    lab.main()
