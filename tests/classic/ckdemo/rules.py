#!/usr/bin/env python3
"""Uses ckdemo to test the rules that Luna partitions and high-availability (HA) groups enforce."""

import re

from demo import AES, ALL, EC, LOGIN, DemoTest, codes, flags, main


class PartitionTest(DemoTest):
    def test_rejected_operations_change_nothing(self):
        key, fixed, public, private = self.make(f"{AES} 45 16 16 {flags('extractable', 'modifiable', 'encrypt')} {EC}")
        self.estate.write("odd", "odd")
        before = self.attributes(key)
        for code, cases in {
            "KEY_NOT_WRAPPABLE": [f"60 21 {key} {private}", f"60 21 {key} {public}"],
            "KEY_UNEXTRACTABLE": [f"60 21 {key} {fixed}"],
            "ATTRIBUTE_SENSITIVE": [f"24 {key} 1 5 0", f"24 {private} 1 5 0"],
            "ATTRIBUTE_READ_ONLY": [f"25 {key} 1 3 new 1 13 0 0", f"25 {key} 1 5 00 0", f"25 {key} 1 1 0 0",
                                    f"25 {fixed} 1 3 new 0", f"21 {fixed} 1 43 1 0", f"21 {private} 1 0 4 0",
                                    "20 1 0 0 1 48 00 0"],
            "ATTRIBUTE_TYPE_INVALID": [f"24 {key} 1 25 0", f"25 {public} 1 18 1 0"],
            "ATTRIBUTE_VALUE_INVALID": [f"45 16 32 {flags('sensitive')}", f"21 {key} 1 2 0 0", f"25 {key} 1 23 now 0",
                                        "20 1 0 2 1 10 0 1 25 0f 1 27 03 0", "20 1 0 2 1 10 3 1 42 04 0"],
            "TEMPLATE_INCOMPLETE": ["20 0", "20 1 0 1 0", "20 1 0 2 0", "20 1 0 2 1 10 0 0"],
            "TEMPLATE_INCONSISTENT": ["20 1 0 4 0", "20 1 0 2 1 10 31 0", f"63 3 {key} 00 7 {ALL}"],
            "KEY_SIZE_RANGE": [f"45 16 17 {ALL}", f"45 6 0 {ALL}", f"45 7 8192 {ALL}"],
            "KEY_FUNCTION_NOT_PERMITTED": [f"40 21 message {fixed}"],
            "KEY_TYPE_INCONSISTENT": [f"40 3 message {key}", f"42 10 text {public}"],
            "DATA_LEN_RANGE": [f"40 19 odd {key}", f"63 3 {key} {'00' * 16} 16 32 {ALL}"],
            "ENCRYPTED_DATA_LEN_RANGE": [f"41 21 odd {key}"],
            "WRAPPED_KEY_INVALID": [f"61 19 {key} message 16 32 {ALL}", f"61 19 {key} message 7 {ALL}"],
            "MECHANISM_INVALID": [f"60 13 {key} {key}", "20 1 0 2 1 10 1 0"],
        }.items():
            for answers in cases:
                self.demo(answers, code)
        self.assertEqual((self.handles(), self.attributes(key)), ([key, fixed, public, private], before))

    def test_search_does_not_match_secrets(self):
        key, = self.make(AES)
        self.make(f"40 19 message {key} 61 19 {key} ENCRYPT.BIN 16 16 {ALL}")
        self.assertEqual(self.handles(f"7 1 5 {self.estate.read('message').hex()} 0"), [])
        self.assertEqual(self.handles("7 1 39 1 0"), [key])

    def test_policies(self):
        key, = self.make(f"{AES} 60 21 2 2")
        for policy, answers, code in ((2, f"61 21 {key} wrapped.key 7 {ALL}", "FUNCTION_REJECTED"),
                                      (6, f"61 21 {key} wrapped.key 16 32 {ALL}", "FUNCTION_REJECTED"),
                                      (5, f"60 21 {key} {key}", "KEY_NOT_WRAPPABLE"),
                                      (10, f"45 3 {flags('sign', 'wrap', 'derive')} {AES}", "TEMPLATE_INCONSISTENT"),
                                      (11, f"25 {key} 1 3 new 0 25 {key} 1 16 0 0", "ATTRIBUTE_READ_ONLY")):
            self.policy(policy, 0)
            self.demo(answers, code)

    def test_fips_policy(self):
        self.add_appliance("--mode", "FIPS")
        self.login = "1 2 1 3 1 password"
        self.assertNotIn("ENCRYPT_DATA", self.demo("8 2"))
        self.demo(f"{AES} 63 3 2 {'00' * 16} 16 16 {ALL}", "MECHANISM_INVALID")
        self.demo(f"{EC} 45 15 4 {ALL}", "ATTRIBUTE_VALUE_INVALID")

    def test_object_sizes_and_partition_capacity(self):
        for kind, least, most in (("16 32", 13800, 14200), ("7 2048", 1150, 1250), ("15 1", 5000, 6000),
                                  ("15 5", 4000, 5000)):
            text = self.demo(" ".join(f"23 {key} 22 {key}" for key in self.make(f"45 {kind} {ALL}")))
            self.assertIn(2 ** 21 // sum(map(int, re.findall(r"size is (\d+)", text))), range(least, most))
        self.make(f"20 1 0 0 1 1 1 1 5 {'00' * 51100} 0 " * 2)
        self.demo(EC, "DEVICE_MEMORY")
        self.assertEqual(self.handles("3"), [])
        self.demo(f"{AES} {AES} {AES}", "DEVICE_MEMORY")

    def test_roles(self):
        key, public = self.make(f"{AES} 20 1 0 0 1 1 1 1 2 0 0")
        self.lunash("partition createUser -partition partition1 -password user-password")
        self.login = "1 1 1 3 2 user-password"
        for answers in (AES, f"22 {key}", f"21 {key} 0", f"25 {key} 0", f"60 21 {key} {key}"):
            self.demo(f"40 21 message {key} {answers}", "USER_NOT_AUTHORIZED")
        for self.login in ("1 1 1", "1 1 0 3 0 so-password", f"{LOGIN} 4"):
            self.assertEqual(self.handles(), [public])
            self.demo(f"27 {key}", "OBJECT_HANDLE_INVALID")
            self.demo(f"40 21 message {key}", "USER_NOT_LOGGED_IN")

    def test_session_objects(self):
        new = f"45 16 32 {flags('token')}"
        self.demo(f"{new} {new} 22 2 25 4 1 3 new 0 21 4 1 1 1 0 4 3 1 password 27 4", "OBJECT_HANDLE_INVALID")
        self.demo(f"{new} 1 1 1 2 1 40 21 message 8")
        self.assertEqual(self.handles(), ["6"])
        self.assertEqual(self.attributes(6)["LABEL"], "new")

    def test_usage_limit(self):
        self.demo(f"{AES} 25 2 1 53 2 0 40 21 message 2")
        self.demo("40 21 message 2 40 21 message 2", "KEY_NOT_ACTIVE")
        self.demo("25 2 1 52 0 0", "ATTRIBUTE_READ_ONLY")


class GroupTest(DemoTest):
    """Tests an HA group. Slots 1 and 2 are the member partitions, and slot 3 is the group's virtual slot."""

    def group(self, *options):
        self.add_appliance(*options)
        arn = self.estate.lab_command("cloudhsm", "create-hapg", "--label", "group").answer["HapgArn"]
        self.estate.lab_command("cloudhsm", "modify-hapg", "--hapg-arn", arn,
                                "--partition-serial-list", "150001001", "150002001")

    def slot(self, number):
        self.login = f"1 {number} 1 3 1 password"
        return self

    def cut(self, serial):
        self.estate.lab_command("fault", "set", "--hsm-id", serial, "--kind", "unreachable")

    def test_changes_reach_all_members(self):
        self.group()
        public, private = self.slot(3).make(EC)
        self.demo(f"22 {public} 25 {private} 1 3 new 0")
        clone, = self.slot(2).handles()
        self.demo(f"27 {private}", "OBJECT_HANDLE_INVALID")
        self.assertEqual(self.attributes(clone), self.slot(1).attributes(private))

    def test_change_keeps_each_members_other_attributes(self):
        self.group()
        key, = self.slot(3).make(AES)
        self.cut("150001")
        # During the outage, the group is slot 2. The key becomes unextractable, and spends one of its two uses.
        self.slot(2).demo(f"25 {key} 1 43 0 1 53 2 0 40 21 message {key}")
        self.estate.lab_command("fault", "clear")
        self.slot(3).demo(f"25 {key} 1 3 new 0 25 {key} 1 53 2 0 40 21 message {key}")
        self.demo(f"40 21 message {key}", "KEY_NOT_ACTIVE")
        self.demo(f"25 {key} 1 3 newer 1 43 1 0", "ATTRIBUTE_READ_ONLY")
        first, second = self.slot(1).attributes(key), self.slot(2).attributes(*self.handles())
        self.assertEqual([(each["LABEL"], int(each["EXTRACTABLE"])) for each in (first, second)],
                         [("new", 1), ("new", 0)])

    def test_failover_and_recovery(self):
        self.group()
        key, = self.slot(3).make(f"{AES} 40 21 message 2")
        with self.terminal() as screen:
            self.log_in(screen, 3)
            self.cut("150001")
            screen.line(f"41 21 ENCRYPT.BIN {key} {AES} 13".replace(" ", "\r"))
            screen.expect("Connected Partitions: 1")
            self.cut("150002")
            screen.line("13")
            screen.expect("CKR_DEVICE_ERROR")
        self.assertEqual(self.estate.read("DECRYPT.TXT"), self.estate.read("message"))
        for serial in ("150001", "150002"):
            self.estate.lab_command("fault", "clear", "--hsm-id", serial)
        self.assertEqual([len(self.slot(number).handles()) for number in (1, 3, 1)], [1, 2, 2])

    def test_key_deleted_from_one_member_is_restored(self):
        self.group()
        key, = self.slot(3).make(AES)
        self.slot(1).demo(f"22 {key}")
        self.assertEqual([self.slot(number).handles() for number in (1, 3, 1)], [[], [key], [key]])

    def test_key_rejected_by_one_member_is_created_on_none(self):
        self.group()
        self.policy(0, 0, serial="150002")
        self.slot(3).demo(EC, "FUNCTION_REJECTED")
        self.assertEqual(self.slot(1).handles() + self.slot(2).handles(), [])

    def test_members_must_have_the_same_domain_and_mode(self):
        for options in (("--domain", "another"), ("--mode", "FIPS")):
            self.setUp()
            self.group(*options)
            self.assertEqual(codes(self.feed("1 3 1 3 1 password").stdout), ["OK", "FUNCTION_REJECTED"])


if __name__ == "__main__":
    main()
