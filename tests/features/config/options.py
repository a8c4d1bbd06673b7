#!/usr/bin/env python3
"""Tests that each option of the configure tools either has an effect, or says in its help and a warning that it
doesn't.
"""

import pathlib
import re

import lab
from lab import LabTest

COMMANDS = pathlib.Path(__file__).resolve().parents[3] / "commands"
SDK5 = [f"configure-{name}" for name in ("cli", "pkcs11", "jce", "dyn", "openssl-provider")]

# Maps each option that has an effect to the function that reads its setting, or to a description of the effect. An
# --enable-x entry also covers --disable-x.
EFFECTS = {
    "-a": "the servers", "--cluster-id": "the servers", "--region": "where the cluster is looked up",
    "--hsm-ca-cert": "config_ca_file", "--client-cert-hsm-tls-file": "config_mtls_certificate",
    "--client-key-hsm-tls-file": "config_mtls_key", "--log-type": "config_log_type", "--log-file": "config_log_file",
    "--log-level": "config_log_level", "--log-rotation": "config_log_rotation",
    "--default-retry-mode": "config_retries", "--enable-key-availability-check": "config_key_availability_check",
    "--enable-ecdsa-with-weak-hash-function": "config_ecdsa_weak_hash",
    "--enable-certificate-storage": "config_certificate_storage",
    "--enable-ecdh-without-kdf": "config_ecdh_without_kdf", "--aes-key-wrap-mapping": "config_aes_key_wrap",
    "--enable-clear-key-extraction-in-software": "config_clear_key_extraction",
    "-m": "the servers", "-i": "whose servers -m takes", "--cmu": "the servers",
}
# Each entry has a list of programs and a command line whose options have no effect in those programs.
NO_EFFECT = [
    (SDK5, "--endpoint http://[::1]:4577 --cluster-id {cluster}"),
    (SDK5, "--server-client-cert-file c.pem --server-client-key-file k.pem"),
    *(([name for name in SDK5 if name not in ("configure-jce", "configure-pkcs11")], f"--{verb}-validate-key-at-init")
      for verb in ("enable", "disable")),
    (["configure"], "--ssl --pkey k.pem --cert c.pem"),
]
HIDDEN = {"--server-client-cert-file", "--server-client-key-file"}


def sources(*folders):
    return "".join(path.read_text() for folder in folders for path in folder.rglob("*")
                   if path.suffix in (".c", ".h", ".def") and path.name != "table.c")


def options_without_effect(line):
    return [word for word in line.split() if word.startswith("--") and word not in EFFECTS]


class OptionTest(LabTest):
    def test_every_option_is_classified_as_effective_or_ignored(self):
        """Reads the options from the source code, because --help hides some of them."""
        text = sources(COMMANDS / "configure", COMMANDS / "sdk3" / "configure")
        declared = {"--" + name for name in re.findall(r'\.name = "([a-z-]+)"', text)}
        declared |= {"-" + name for name in re.findall(r"\.short_name = '(.)'", text)}
        declared -= {option for _, line in NO_EFFECT for option in options_without_effect(line)}
        self.assertEqual(set(EFFECTS), {option.replace("--disable-", "--enable-") for option in declared})

    def test_clients_read_the_settings(self):
        root = COMMANDS.parent
        text = sources(root / "libraries", root / "src" / "client") + (root / "src/config/client-log.c").read_text()
        self.assertEqual([], [name for name in EFFECTS.values() if name.startswith("config_") and name not in text])

    def test_ignored_options_cause_a_warning_and_are_noted_in_help(self):
        estate = self.lab.estate("sdk3")
        estate.shell("openssl req -x509 -newkey ed25519 -nodes -keyout k.pem -out c.pem -subj /CN=client")
        for programs, line in NO_EFFECT:
            options = options_without_effect(line)
            for program in programs:
                with self.subTest(program=program, line=line):
                    done = estate.run(program, *line.format(cluster=estate.clusters["source"]).split(), check=True)
                    self.assertRegex(done.stderr, rf"^Warning: {options[0]} has no effect in localhsm, because .*\n$")
                    text = " ".join(estate.run(program, "--help", check=True).stdout.split())
                    for option in set(options) - HIDDEN:
                        self.assertRegex(text, rf"{option} [^.]*\. This option has no effect in localhsm, ")


if __name__ == "__main__":
    lab.main()
