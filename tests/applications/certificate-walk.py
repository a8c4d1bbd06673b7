#!/usr/bin/env python3
"""The part of walk.sh that stores, changes, and deletes certificates while HSMs fail, join, and are deleted.

The model is one dictionary for the whole cluster. After each step, the library must list exactly those certificates,
oldest first. LOCALHSM_TEST_SEED and LOCALHSM_TEST_STEPS select another walk.
"""

import os
import random

import cryptoki as ck
import lab

SEED = int(os.environ.get("LOCALHSM_TEST_SEED", "1"))
STEPS = int(os.environ.get("LOCALHSM_TEST_STEPS", "120"))
CERTIFICATE_TYPE, SUBJECT = 0x80, 0x101
CERTIFICATE = {ck.CLASS: 1, CERTIFICATE_TYPE: 0, SUBJECT: b"subject"}
COMPARED = (ck.VALUE, ck.LABEL, ck.ID)
CERTIFICATES_MAX, HSMS_MAX = 60, 4


class CertificateWalk(lab.LabTest):
    def setUp(self):
        self.estate = self.lab.estate("hsm2m")
        self.cluster = self.estate.lab_command("status").data["clusters"][0]["cluster-id"]
        os.environ.update(LOCALHSM_HOME=self.estate.home, LOCALHSM_CLIENT=self.estate.client)
        self.module = ck.Module(os.environ["LOCALHSM_TEST_PKCS11"])
        self.addCleanup(self.module.ask, "C_Finalize", None)
        self.connect(self.cluster)
        self.random = random.Random(SEED)
        self.model = {}  # Maps each handle to the certificate's attributes.
        self.deleted = []
        self.faults = {}  # Maps an HSM's ID to its fault.
        self.history = [f"seed {SEED}"]

    def connect(self, cluster):
        self.module.ask("C_Finalize", None)
        self.estate.run("configure-pkcs11", "--cluster-id", cluster, "--enable-certificate-storage", check=True)
        self.module.call("C_Initialize", None)
        self.session = self.module.open()

    def command(self, *words):
        self.history.append(" ".join(words))
        return self.estate.lab_command(*words)

    def hsms(self):
        return self.estate.lab_command("status").data["clusters"][0]["hsms"]

    def active_hsms(self):
        return [hsm["hsm-id"] for hsm in self.hsms() if hsm["state"] == "ACTIVE"]

    def spare_hsm(self):
        """Returns a healthy HSM, or None if the cluster has only one."""
        healthy = [hsm for hsm in self.active_hsms() if hsm not in self.faults]
        return self.random.choice(healthy) if len(healthy) > 1 else None

    def expect(self, expected, actual):
        self.assertEqual(expected, actual, "\n".join(self.history))

    def write(self, name, *args):
        """Calls a function that writes a certificate, and returns true if the model says that it succeeds."""
        self.history.append(name)
        is_accepted = "refuses" not in self.faults.values()
        self.expect(ck.OK if is_accepted else ck.FUNCTION_FAILED, self.session.ask(name, *args))
        return is_accepted

    def new_value(self):
        return b"%d" % self.random.getrandbits(32)

    def store(self):
        attributes, handle = {type_: self.new_value() for type_ in COMPARED}, (ck.ULONG * 1)()
        template = ck.template({**CERTIFICATE, **attributes})
        if len(self.model) < CERTIFICATES_MAX and self.write("C_CreateObject", template, len(template), handle):
            self.model[handle[0]] = attributes

    def change(self):
        if self.model:
            handle = self.random.choice(list(self.model))
            change = {self.random.choice((ck.LABEL, ck.ID)): self.new_value()}
            if self.write("C_SetAttributeValue", handle, ck.template(change), 1):
                self.model[handle].update(change)

    def delete(self):
        if self.model:
            handle = self.random.choice(list(self.model))
            if self.write("C_DestroyObject", handle):
                del self.model[handle]
                self.deleted.append(handle)

    def use_deleted_handles(self):
        self.history.append("use the handles of deleted certificates")
        for handle in self.deleted:
            self.expect(ck.OBJECT_HANDLE_INVALID,
                        self.session.ask("C_SetAttributeValue", handle, ck.template({ck.LABEL: "stale"}), 1))
            self.expect(ck.OBJECT_HANDLE_INVALID, self.session.ask("C_DestroyObject", handle))

    def fail_hsm(self):
        if hsm := self.spare_hsm():
            self.faults[hsm] = self.random.choice(("unreachable", "unreachable", "lost-write", "refuses", "tamper"))
            self.command("fault", "set", "--kind", self.faults[hsm], "--hsm-id", hsm)

    def recover(self):
        self.command("fault", "clear")
        self.faults.clear()

    def add_hsm(self):
        """Creates an HSM, and lets it join far enough to have the cluster's data."""
        if len(self.hsms()) < HSMS_MAX:
            # The lag is realistic only for these commands, because it also limits the rate of certificate calls.
            self.command("set", "lag", "realistic")
            self.command("cloudhsmv2", "create-hsm", "--cluster-id", self.cluster,
                         "--availability-zone", self.estate.zone())
            self.command("clock", "advance", "--by", "2m")
            self.command("set", "lag", "none")

    def delete_hsm(self):
        if hsm := self.spare_hsm():
            self.command("cloudhsmv2", "delete-hsm", "--cluster-id", self.cluster, "--hsm-id", hsm)

    def wait(self):
        self.command("clock", "advance", "--by", "1h")

    def compare(self):
        self.expect(list(self.model.items()), [(handle, {type_: self.session.get(handle, type_) for type_ in COMPARED})
                                               for handle in self.session.find({ck.CLASS: 1})])

    def test_cluster_has_one_set_of_certificates(self):
        weights = {self.store: 5, self.change: 3, self.delete: 3, self.use_deleted_handles: 1, self.fail_hsm: 2,
                   self.recover: 2, self.add_hsm: 2, self.delete_hsm: 1, self.wait: 1}
        for move in self.random.choices(list(weights), list(weights.values()), k=STEPS):
            move()
            self.compare()

        # Make each HSM answer in turn, and then check a clone.
        self.recover()
        self.wait()
        for hsm in self.active_hsms():
            self.compare()
            self.command("fault", "set", "--kind", "unreachable", "--hsm-id", hsm)
        self.recover()
        self.connect(self.command("up", "--clone-of", self.cluster, "--hsms", "1").data["cluster-id"])
        self.model = dict(zip(self.session.find({ck.CLASS: 1}), self.model.values(), strict=True))
        self.compare()


if __name__ == "__main__":
    lab.main()
