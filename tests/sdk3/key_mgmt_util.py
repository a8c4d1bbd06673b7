#!/usr/bin/env python3
"""Tests how key_mgmt_util finds its cluster after HSMs have changed, and which key files it imports."""

import pathlib
import re

import lab
from lab import PASSWORD

FIRST, SECOND = "10.0.1.4", "10.0.2.4"


class KeyManagementTest(lab.LabTest):
    def setUp(self):
        self.estate = self.lab.estate("sdk3")
        self.source = self.estate.clusters["source"]
        self.estate.run("configure", "-a", FIRST, check=True)

    def kmu(self, line="findKey", status=0):
        result = self.estate.run(*f"key_mgmt_util singlecmd loginHSM -u CU -s alice -p {PASSWORD} {line}".split())
        self.assertEqual(result.status, status, result)
        return result

    def create_key(self):
        return re.findall(r"Key Handle: (\d+)", self.kmu("genSymKey -t 31 -s 32 -l key").stdout)[0]

    def delete_hsm(self, address):
        self.estate.lab_command("cloudhsmv2", "delete-hsm", "--cluster-id", self.source, "--eni-ip", address)

    def create_hsm(self, cluster, address):
        self.estate.lab_command("cloudhsmv2", "create-hsm", "--cluster-id", cluster, "--ip-address", address,
                                "--availability-zone", self.estate.zone())

    def test_unreachable_hsm_is_bypassed_once_the_others_are_known(self):
        hsm = self.estate.lab_command("status").data["clusters"][0]["hsms"][0]["hsm-id"]
        self.estate.lab_command("fault", "set", "--hsm-id", hsm, "--kind", "unreachable")
        self.kmu()
        self.estate.run("configure", "-a", FIRST, check=True)
        self.kmu()
        pathlib.Path(self.estate.client, "etc", "cluster.info").write_text("damaged", encoding="ascii")
        self.kmu(status=1)
        self.estate.lab_command("fault", "clear")
        self.kmu()

    def test_hsms_can_be_replaced_in_turn_but_not_all_at_once(self):
        for old, new in (FIRST, "10.0.1.20"), (SECOND, "10.0.1.21"):
            self.delete_hsm(old)
            self.create_hsm(self.source, new)
            self.kmu()
        self.estate.run("configure", "-m", check=True)
        servers = pathlib.Path(self.estate.client, "etc", "cloudhsm_mgmt_util.cfg").read_text("utf-8")
        self.assertEqual(re.findall(r'"hostname": "(.*)"', servers), ["10.0.1.20", "10.0.1.21"])
        self.delete_hsm("10.0.1.20")
        self.delete_hsm("10.0.1.21")
        self.create_hsm(self.source, "10.0.1.22")
        self.kmu(status=1)

    def test_only_configure_selects_another_cluster(self):
        clone = self.estate.lab_command("up", "--clone-of", self.source).data["cluster-id"]
        find = f"getKeyInfo -k {self.create_key()}"
        self.delete_hsm(FIRST)
        self.create_hsm(clone, FIRST)
        self.kmu(find)
        self.estate.run("configure", "-a", FIRST, check=True)
        self.kmu()
        self.kmu(find, status=1)
        self.estate.run("configure", "-a", "10.9.9.9", check=True)
        self.kmu(status=1)

    def test_strict_mode_accepts_a_private_key_from_pkcs12(self):
        self.estate.lab_command("set", "strict", "on")
        self.estate.shell("""set -e
            openssl req -x509 -newkey ec -pkeyopt group:P-256 -nodes -subj /CN=test -keyout plain -out certificate
            openssl pkcs12 -export -name web -inkey plain -in certificate -passout pass:test |
                openssl pkcs12 -nocerts -nodes -passin pass:test -out extracted
            sed 's/^/ /' extracted >indented
            echo comment | cat extracted - >commented""")
        command = f"importPrivateKey -l imported -w {self.create_key()} -f "
        self.kmu(command + "extracted")
        for name in "indented", "commented":
            self.assertIn("strict mode", self.kmu(command + name, status=1).stderr)


if __name__ == "__main__":
    lab.main()
