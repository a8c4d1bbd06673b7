#!/usr/bin/env python3
"""Compares 'localhsm check' with a test oracle, to find missed problems, false alarms, and harmful repairs.

Each generated cluster (a "world") has two to six problems from mishaps.py. The oracle (oracle.py) tests which
operations still work in it. 'localhsm check' then examines the cluster and its inventory, and a simulated operator runs
the suggested commands, singly and in several orders (people.py). A failing case is reduced to the problems that cause
the failure.

usage: worlds.py [FIRST_SEED COUNT]

Without arguments, this runs some fixed seeds and the tests of the oracle itself. If LOCALHSM_TEST_ROUNDS is set, it
runs that many seeds instead of the fixed ones, starting at LOCALHSM_TEST_SEED.
"""

import collections
import copy
import json
import os
import pathlib
import random
import re
import shutil
import sys

import lab
import recipes
from checking import AES, COLLECT, repair_of, role_of
from mishaps import FAR_REGION, SOUND_WORLDS, draw, make_world
from oracle import MIXED, find_truth
from people import FIRST_KEY, OTHER_KEY, State, follow

# These are regression tests: every seed except the first has caused a failure in the past.
SEEDS = (1, 2019, 2022, 2087, 2203, 4076, 4094, 5114, 6001, 6172, 7305, 8022, 8066, 8254, 8337, 62633125,
         62640012, 62640070, 62670041, 62670060, 64141865, 64141881)
# The number of times that the oracle retries an operation before concluding that it is impossible. Requests go to a
# random HSM, so an operation that works on only one of three HSMs fails 41 times in a row with odds of 1 in 16 million.
RETRIES = 40
# The number of repair orders to try. Each order starts with a different command, which is also tested alone.
ORDERS = 3
ROUNDS = 8    # After this many rounds of checking and repairing, no repair command may remain.

NO_CLIENT = {"no-hsm", "unreachable", "mtls-anchor", "mtls-client"}
# These rules report that something may fail, so a warning from them counts as reporting the problem. The key-owner rule
# is also only a warning if another user can still use the key.
DOUBTS = {"admin-password", "hsm-fault", "key-unusable", "key-owner", "key-store", "no-backup"}
# Maps each type of operation to the rules that report its failure: first the rules that apply to the whole cluster, and
# then the rules that must name the affected key or service.
REPORTED_BY = {
    "service": (NO_CLIENT | {"admins-locked", "admin-password", "hsm-fault"}, {"quorum-unmet"}),
    "use": (NO_CLIENT | {"key-availability"}, {"key-owner", "key-unusable", "key-quorum-unmet"}),
    "kms": ({"key-store", "key-store-broken", "kms-key"}, set()),
    "restore": ({"no-backup"}, set()),
}


def subject_of(finding):
    return finding.get("key-reference", finding["subject"])


def owed(known):
    """Returns the operations that the cluster's owner expects to work."""
    return {("service", "user"), ("restore", "now"), ("restore", "next week"), *[("kms",)] * bool(known.store),
            *(("use", reference, key.owner) for reference, key in known.keys.items()
              if key.is_wanted and known.people[key.owner].is_wanted)}


def gone(known, truth):
    """Returns the key operations that were lost with a deleted or erased HSM, and left no trace for a check to find."""
    return {("use", reference, key.owner) for reference, key in known.keys.items() if known.has_deleted_hsms and
            False in (truth.seen.get(("user", key.owner)), truth.seen.get(("key", reference)))}


def reporting(report, ability):
    general, specific = REPORTED_BY[ability[0]]
    return {each["rule"] for each in report["findings"]
            if (each["severity"] == "critical" or each["rule"] in DOUBTS) and
            (each["rule"] in general or each["rule"] in specific and subject_of(each) == ability[1])}


def is_disclaimed(listed, own, ability):
    """Returns whether the inventory's report admits that damaged or unavailable data could hide this failure."""
    return (any(each["rule"] == "damaged-list" for each in listed["findings"]) or
            bool(reporting(own, ability) & {each.get("rule") for each in listed["limits"]}))


def is_about_the_inventory(finding):
    return finding["rule"] in ("damaged-list", "missing-list")


def is_whole(directory):
    """Returns whether an inventory has everything that the collect script could have saved."""
    def load(name):
        return json.loads(pathlib.Path(directory, name).read_text())

    # Only KMS can list the keys of kmsuser, unless the key store is disconnected.
    has_store = any(store["ConnectionState"] != "DISCONNECTED" for store in load("key-stores.json")["CustomKeyStores"])
    if any(not (has_store and gap.get("keys-of") == "kmsuser") for gap in load("gaps.json")["collect-gaps"]):
        return False
    active = [hsm for cluster in load("clusters.json")["Clusters"] for hsm in cluster["Hsms"]
              if hsm["State"] == "ACTIVE"]
    return len(load("cluster/hsm-info.json")["data"]["hsms"]) >= len(active)


def is_refuted(finding, known, can):
    """Returns whether a critical finding claims that an operation is impossible, although the oracle performed it."""
    rule, subject = finding["rule"], subject_of(finding)
    key, users = known.keys.get(subject), {each[2] for each in can if each[:2] == ("use", subject)}
    if "key-reference" in finding:
        return bool(key) and {"key-owner": bool(users), "key-unusable": key.owner in users,
                              "key-quorum-unmet": key.owner in users and ("change", subject) in can}[rule]
    if rule == "key-availability":
        return any(each[0] == "use" for each in can)
    return {"quorum-unmet": ("service", subject), "no-backup": ("restore", "now"), "key-store-broken": ("kms",),
            "kms-key": ("kms",)}.get(rule, ("service", "user")) in can


def wishes(known):
    """Returns the value that the users most recently requested for each entry of Truth.seen."""
    return {**{("user", name): person.is_wanted for name, person in known.people.items()},
            **{("quorum", service): value for service, value in known.quorum.items()},
            **{("key", reference): key.is_wanted for reference, key in known.keys.items()},
            **{("key", reference, what): value for reference, key in known.keys.items()
               for what, value in key.wanted.items() if what not in known.people or known.people[what].is_wanted}}


def harm(known, before, after):
    """Returns the operations that stopped working between 'before' and 'after', and the changes that were undone."""
    def matters(ability):
        if ability[0] in ("use", "change", "list"):
            key = known.keys[ability[1]]
            return key.is_wanted and known.people[key.owner].is_wanted and ability[2:] in ((), (key.owner,))
        return ability[0] not in ("newest password", "export") or known.people[ability[1]].is_wanted

    undone = {(*what, "undone") for what, wanted in wishes(known).items() if what in before.seen and what in after.seen
              and after.seen[what] not in (wanted, MIXED, before.seen[what])}
    return set(filter(matters, before.can - after.can)) | undone


class Trial:
    """Tests one generated cluster, and records the mistakes of 'localhsm check' in self.faults.

    'ignore' is a line for the ignore file. The self-test uses it to make the check miss a problem.
    """

    def __init__(self, made, name, mishaps, ignore=""):
        self.world = make_world(made, name, mishaps)
        self.estate, self.known = self.world.estate, self.world.known
        self.faults, self.counts = [], collections.Counter()
        self.estate.write("ignore", ignore)

    def check(self, *words):
        return self.estate.run("localhsm", "check", "--ignore", "ignore", *words).data

    def check_lists(self):
        estate, people = self.estate, self.known.people
        shutil.rmtree(estate.path("lists"), ignore_errors=True)
        os.makedirs(estate.path("signing"), exist_ok=True)
        for name in (name for name, person in people.items() if person.has_had_mfa):
            shutil.copy(f"{recipes.KEYS}/{people[name].keys[0]}.key", estate.path("signing", f"{name}.pem"))
        estate.write("people", "".join(f"{role_of(name)} {name}:{person.passwords[0]}\n" for name, person in
                                       people.items() if person.is_wanted and role_of(name) != "admin"))
        estate.run("sh", COLLECT, "--credentials", "people", "--signing-keys", "signing", "--region", "us-east-1",
                   "--region", FAR_REGION, "lists", env={"XDG_STATE_HOME": estate.path("state")})
        return self.check("--inventory", "lists")

    def truth(self, state, expected, with_backups=True):
        """Runs the oracle, and retries while expected(truth) reports missing operations. One success is enough."""
        truth = find_truth(state, self.known, with_backups)
        for _ in range(RETRIES):
            if not expected(truth):
                break
            again = find_truth(state, self.known, False)
            truth.can |= again.can
            # If the owner's password differs between HSMs, each login can show a different copy of a key.
            for what, value in again.seen.items():
                is_key_attribute = len(what) == 3
                if is_key_attribute and truth.seen.setdefault(what, value) != value:
                    truth.seen[what] = MIXED
        return truth

    def judge(self, state, where, with_lists):
        state.restore()
        own = self.check()
        listed = self.check_lists() if with_lists else None
        was_whole = with_lists and is_whole(self.estate.path("lists"))

        def missed(truth):
            lost = owed(self.known) - truth.can - gone(self.known, truth)
            return ([(where, ability) for ability in lost if not reporting(own, ability)] +
                    [("lists", ability) for ability in lost if listed and not reporting(listed, ability) and
                     not is_disclaimed(listed, own, ability)])

        truth = self.truth(state, missed)
        self.faults += [("false pass", *each) for each in missed(truth)]
        for place, report in ((where, own), ("lists", listed))[:1 + with_lists]:
            self.faults += [("false alarm", place, each["rule"], each["message"]) for each in report["findings"]
                            if each["severity"] == "critical" and not is_about_the_inventory(each) and
                            is_refuted(each, self.known, truth.can)]
        if listed:
            gaps = [each["message"] for each in listed["findings"]
                    if is_about_the_inventory(each) and each["severity"] == "critical"]
            if was_whole == bool(gaps):
                self.faults.append(("false alarm" if gaps else "false pass", "lists", "inventory", gaps))
        return truth, own, listed

    def paste(self, finding, where):
        self.counts["commands"] += 1
        if not follow(self.estate, self.known, finding):
            self.faults.append(("failing repair", where, finding["rule"], repair_of(finding)))
        if finding["rule"] == "no-quorum":
            self.known.quorum.pop("user", None)
            self.known.quorum.pop("quorum", None)

    def weigh(self, before, done, where):
        """Records a failure if the repair commands in 'done' broke anything that worked in 'before'."""
        state, with_backups = State(self.estate), any("cloudhsmv2" in repair_of(each) for each in done)
        before = copy.copy(before)
        before.can = {each for each in before.can if with_backups or each[0] != "restore"}
        # Admins who get control back by deleting an HSM must also be able to meet the quorum for quorum values.
        if any("delete-hsm" in repair_of(each) for each in done) and (
                ("service", "user") in find_truth(state, self.known, False).can):
            before.can.add(("service", "quorum"))
        after = self.truth(state, lambda truth: harm(self.known, before, truth), with_backups)
        if lost := harm(self.known, before, after):
            self.faults.append(("harmful repair", where, sorted(lost), [repair_of(each) for each in done]))

    def repair(self, state, truth, repairs, where, orders):
        """Runs the repair commands in several orders, each from 'state'. The result of the last order stays."""
        known = self.known
        for number, first in enumerate(random.Random(len(repairs)).sample(repairs, min(orders, len(repairs)))):
            state.restore()
            self.known = copy.deepcopy(known)
            rest = [each for each in repairs if each is not first][::-1 if number % 2 else 1]
            self.paste(first, where)
            self.weigh(truth, [first], where)
            for finding in rest:
                self.paste(finding, where)
            if rest:
                self.weigh(truth, [first, *rest], where)

    def repair_to_the_end(self, truth, last):
        """Checks and repairs until no commands remain. Suggesting the same repair twice in a row is a failure."""
        done = []
        for _ in range(ROUNDS):
            repairs = commands_of(self.check())
            self.faults += [("broken promise", each["rule"], repair_of(each)) for each in repairs
                            if any(each["message"] == earlier["message"] and repair_of(each) == repair_of(earlier) and
                                   each["subject"] == earlier["subject"] for earlier in last)]
            if not repairs or self.faults:
                break
            for finding in repairs:
                self.paste(finding, "later")
            done, last = done + repairs, repairs
        else:
            self.faults.append(("endless repairs", [repair_of(each) for each in last]))
        if done:
            self.weigh(truth, done, "later")
        return self.judge(State(self.estate), "after the repairs", False)[0]

    def run(self):
        state, known = State(self.estate), self.known
        truth, own, listed = self.judge(state, "estate", True)
        self.counts.update({"worlds": 1, "broken": int(bool(owed(known) - truth.can)),
                            **{f"rule {each['rule']}": 1 for each in own["findings"]}})
        self.counts["broken beyond the lists"] += any(not reporting(listed, each) for each in owed(known) - truth.can)
        self.repair(state, truth, commands_of(listed), "lists", 1)
        self.known = known
        if repairs := commands_of(own):
            self.repair(state, truth, repairs, "estate", ORDERS)
            end = self.repair_to_the_end(truth, repairs)
            self.counts["made whole"] += bool(owed(known) - truth.can) and owed(known) <= end.can
        return self


def commands_of(report):
    """Returns the report's findings that have a repair command, with only one finding for each distinct command."""
    return list({repair_of(each): each for each in report["findings"] if repair_of(each)}.values())


def shrink(made, name, mishaps, trial, ignore=""):
    """Minimizes a failing case by removing each disruption that isn't needed to reproduce the failure."""
    for mishap in list(mishaps):
        fewer = [each for each in mishaps if each is not mishap]
        smaller = Trial(made, name, fewer, ignore).run()
        if trial.faults[0][0] in (fault[0] for fault in smaller.faults):
            mishaps, trial = fewer, smaller
    return mishaps, trial


def tell(seed, name, trial):
    return "\n".join((f"Seed {seed}, in the world '{name}':", *(f"  {line}" for line in trial.world.story),
                      *(f"! {' | '.join(map(str, fault))}" for fault in trial.faults)))


def try_seeds(made, seeds):
    """Tests the cluster for each seed, prints the minimized steps of each failure, and returns statistics."""
    counts = collections.Counter()
    for seed in seeds:
        name, mishaps = draw(seed)
        trial = Trial(made, name, mishaps).run()
        counts.update(trial.counts)
        counts.update({fault[0] for fault in trial.faults}, failed=bool(trial.faults))
        if trial.faults:
            print(tell(seed, name, shrink(made, name, mishaps, trial)[1]), flush=True)
    print(*(f"{count} {what}" for what, count in sorted(counts.items())), sep=", ")
    return counts


class Worlds(lab.LabTest):
    @lab.exhaustive
    def test_all_operations_work_on_healthy_clusters(self):
        for name in SOUND_WORLDS:
            trial = Trial(self.lab, name, [])
            truth, own, _ = trial.judge(State(trial.estate), "estate", False)
            self.assertEqual((owed(trial.known) - truth.can, own["counts"]["critical"]), (set(), 0), name)
            self.assertIn(("export", "alice", "for-escrow"), truth.can)
            self.assertEqual({ability[2] for ability in owed(trial.known) if ability[0] == "use"}, {"alice", "bob"})

    def test_oracle_detects_a_repair_that_breaks_key_export(self):
        trial = Trial(self.lab, "pair", [])
        before = find_truth(State(trial.estate), trial.known, False)
        finding = {"rule": "extractable-key", "run-as": "alice", "command": "cloudhsm-cli key set-attribute "
                   "--filter attr.label=for-escrow --name wrap-with-trusted --value true"}
        trial.paste(finding, "estate")
        after = find_truth(State(trial.estate), trial.known, False)
        self.assertEqual(harm(trial.known, before, after), {("export", "alice", "for-escrow")})

    def test_oracle_distinguishes_a_restored_user_from_a_deletion_that_reached_no_hsm(self):
        for losing_hsms, expected in (1, {("user", "erin", "undone")}), (2, set()):
            trial = Trial(self.lab, "pair", [])
            world, known = trial.world, trial.known
            world.new_user("erin")
            for hsm in world.hsms()[:losing_hsms]:
                world.localhsm(f"fault set --hsm-id {hsm} --kind lost-write")
            self.assertTrue(world.on_user("delete", "erin", ""))
            known.people["erin"].is_wanted = False
            world.localhsm("fault clear")
            world.localhsm(f"fault set --hsm-id {world.hsms()[1]} --kind unreachable")
            before = find_truth(State(trial.estate), known, False)
            world.localhsm("fault clear")
            world.on_user("create", "erin", f"--password {lab.PASSWORD}")
            after = find_truth(State(trial.estate), known, False)
            self.assertEqual(harm(known, before, after), expected)

    def test_oracle_detects_copies_that_are_visible_to_different_logins(self):
        trial = Trial(self.lab, "pair", [])
        world, known = trial.world, trial.known
        reference = next(reference for reference, key in known.keys.items() if key.owner == "alice")
        first, second = world.hsms()
        world.localhsm(f"fault set --hsm-id {first} --kind lost-write")
        world.owner(reference, "set-attribute", "--name label --value renamed")
        known.keys[reference].wanted["label"] = "renamed"
        world.localhsm("fault clear")
        world.localhsm(f"fault set --hsm-id {second} --kind unreachable")
        world.on_user("change-password", "alice", "--password Passw0rd-1")
        known.people["alice"].passwords.insert(0, "Passw0rd-1")
        world.localhsm("fault clear")
        label = ("key", reference, "label")
        truth = trial.truth(State(trial.estate), lambda truth: truth.seen.get(label) != MIXED, False)
        self.assertEqual(truth.seen.get(label), MIXED)

    def test_replacement_of_an_hsm_without_a_trust_anchor_accepts_clients(self):
        trial = Trial(self.lab, "guarded", [])
        world = trial.world
        for hsm, change in zip(world.hsms(), (world.enforce, world.drop_anchor)):
            world.localhsm(f"fault set --hsm-id {hsm} --kind lost-write")
            change()
            world.localhsm("fault clear")
        finding, = (each for each in trial.check()["findings"] if each["rule"] == "mtls-anchor")
        self.assertTrue(follow(trial.estate, trial.known, finding))
        self.assertEqual(trial.check()["counts"]["critical"], 0)

    def test_hsm_is_replaced_only_after_the_others_can_meet_every_quorum(self):
        trial = Trial(self.lab, "full house", [("replace_approver", 1)])
        world, report = trial.world, trial.check()
        self.assertNotIn("delete-hsm", str(commands_of(report)))
        affected = re.search(r"Don't delete the affected HSMs (.*?) yet, .*? for the 'quorum' service",
                             "\n".join(each["message"] for each in report["findings"]))[1]
        for hsm in re.findall(r"hsm-\w+", affected):
            world.localhsm(f"fault set --kind unreachable --hsm-id {hsm}")
        world.register("officer6", FIRST_KEY)
        world.localhsm("fault clear")
        finding, = commands_of(trial.check())
        self.assertTrue(follow(trial.estate, trial.known, finding))
        self.assertEqual(trial.check()["counts"]["critical"], 0)

    def test_hsm_is_not_replaced_if_only_it_can_approve_changes_to_a_key(self):
        trial = Trial(self.lab, "solo", [])
        world = trial.world
        first, *others = world.hsms()
        line = f"{AES} managed --share-crypto-users bob carol --manage-key-quorum-value 3 --use-key-quorum-value 2"
        self.assertTrue(world.act(["alice"], line, lambda session: session.ask(line)))
        world.localhsm(f"fault set --hsm-id {first} --kind unreachable")
        world.new_password("carol", "--deregister-quorum true")
        world.localhsm("fault clear")
        for hsm in others:
            world.localhsm(f"fault set --hsm-id {hsm} --kind unreachable")
        world.lock("admin")
        world.localhsm("fault clear")
        finding, = (each for each in trial.check()["findings"] if each["rule"] == "admins-locked")
        self.assertFalse(repair_of(finding))
        self.assertIn("enough approvers to meet the quorum for key", finding["message"])
        world.localhsm(f"fault set --hsm-id {first} --kind unreachable")
        world.register("carol", FIRST_KEY)
        world.localhsm("fault clear")
        self.assertIn(f"--hsm-id {first}", str(commands_of(trial.check())))

    def test_key_of_a_namesake_waits_for_the_password_repair(self):
        trial = Trial(self.lab, "solo", [])
        world = trial.world
        world.new_user("erin")
        world.localhsm(f"fault set --hsm-id {world.hsms()[0]} --kind unreachable")
        self.assertTrue(world.on_user("delete", "erin", ""))
        self.assertTrue(world.on_user("create", "erin", f"--password {lab.PASSWORD}"))
        world.new_key("erin", [])
        world.localhsm("fault clear")
        world.localhsm("clock advance --by 1h")
        self.assertRegex(str(trial.check()["findings"]), "User erin differs .* rule out .* deleted account")
        for step in "user change-password", "clock advance":
            finding, = (each for each in commands_of(trial.check()) if each["rule"].startswith("inconsistent"))
            self.assertIn(step, repair_of(finding))
            self.assertTrue(follow(trial.estate, trial.known, finding))
        self.assertNotIn("inconsistent-key", [each["rule"] for each in trial.check()["findings"]])

    def test_repair_waits_for_an_approver_whose_key_differs(self):
        trial = Trial(self.lab, "guarded", [])
        world = trial.world
        first, *others = world.hsms()
        world.localhsm(f"fault set --hsm-id {first} --kind lost-write")
        world.shrink_board()
        world.localhsm("fault clear")
        for hsm in others:
            world.localhsm(f"fault set --hsm-id {hsm} --kind lost-write")
        world.register("officer1", OTHER_KEY)
        world.localhsm("fault clear")
        world.be_strict()
        report = trial.check()
        self.assertEqual(commands_of(report), [])
        self.assertIn("requires approval from user officer1, whose signing key differs", str(report))
        world.register("officer1", OTHER_KEY)
        finding, = (each for each in commands_of(trial.check()) if "user delete" in repair_of(each))
        self.assertTrue(follow(trial.estate, trial.known, finding))

    def assert_agreement(self, seeds):
        counts = try_seeds(self.lab, seeds)
        self.assertEqual(counts["failed"], 0)
        self.assertGreater(min(counts["broken"], counts["made whole"]), 0)

    def test_check_agrees_with_the_oracle_on_generated_clusters(self):
        rounds = int(os.environ.get("LOCALHSM_TEST_ROUNDS", "0"))
        self.assert_agreement(range(lab.SEED, lab.SEED + rounds) if rounds else SEEDS[:5])

    @lab.exhaustive
    def test_check_agrees_with_the_oracle_on_the_remaining_seeds(self):
        self.assert_agreement(SEEDS[5:])

    @lab.exhaustive
    def test_oracle_detects_a_missed_problem_and_minimizes_the_case(self):
        mishaps, ignore = [("keep_briefly", 0), ("lock_admin", 0)], "admins-locked * to blind the check"
        trial = Trial(self.lab, "solo", mishaps, ignore).run()
        self.assertIn(("false pass", "estate", ("service", "user")), trial.faults)
        self.assertEqual(shrink(self.lab, "solo", mishaps, trial, ignore)[0], mishaps[1:])


if __name__ == "__main__":
    if not "".join(sys.argv[1:2]).isdigit():
        lab.main()
    with lab.Lab() as laboratory:
        start = int(sys.argv[1])
        sys.exit(bool(try_seeds(laboratory, range(start, start + int(sys.argv[2])))["failed"]))
