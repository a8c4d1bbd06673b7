#!/usr/bin/env python3
"""Tests that 'localhsm verify' and migrate.sh agree with an independent oracle in randomly disrupted migrations.

worlds.py generates the scenarios, and teams.py extends them to shared clusters, on which an operator follows the
printed advice. oracle.py finds the real damage. The test fails in these cases:
- False pass: verification passes although the oracle finds damage.
- False alarm: verification fails although the oracle finds no damage, the plan is up to date, the user supplied
  every password, and the oracle can log in with each one. A rejected login is missing data, so a tool is right not to
  pass. A run that stops before it saves an inventory counts as a failed verification.
- Disagreement: migrate.sh and 'localhsm verify' reach different results from the same inventory, or both pass but print
  different key counts.
- Dead end: the preflight passes, but migrate.sh doesn't exit with status 0 after the user has followed its steps. On a
  shared cluster, the preflight's own advice must lead there too.
- Harmful advice: a tool advises a rollback, or disconnecting a KMS key store, although nothing requires that.

LOCALHSM_TEST_SEED selects the first scenario, and LOCALHSM_TEST_ROUNDS sets the number of scenarios.
"""

import collections
import os

import lab
import oracle
import teams
import worlds


def faults_of(verdict):
    return [name for name, is_there in (
        ("false pass", verdict.complete and verdict.harm),
        ("false alarm", not verdict.complete and not verdict.harm and verdict.is_fair),
        ("run that disagrees", verdict.run is not None and (verdict.run == 0) != verdict.complete),
        ("run with other counts", not verdict.counts_agree),
        ("dead end", verdict.is_dead_end),
        ("harmful advice", verdict.harmful_advice)) if is_there]


def world_class(story):
    return teams.World if story.source in teams.SOURCES else worlds.World


def kind_of(verdict):
    if verdict.step == "stop":
        return "runs that stop"
    return "broken" if verdict.harm else "sound" if verdict.is_fair else "sound without evidence"


class VerdictTest(lab.LabTest):
    estates = {}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.lab.cache_runbook_bytecode()

    def make_world(self, story):
        if story.source not in self.estates:
            self.estates[story.source] = world_class(story).prepare(self.lab, story.source)
        return world_class(story)(self.estates[story.source], story)

    def play(self, story):
        world = self.make_world(story)
        for count, step in enumerate(story.steps, 1):
            world.take_step(*step)
            if world.verdicts and faults_of(world.verdicts[-1]):
                return world.verdicts, story._replace(steps=story.steps[:count])
        return world.verdicts, story

    def shrink(self, story, verdict):
        """Minimizes a failing scenario by removing each step that isn't needed to reproduce the failure."""
        for index in reversed(range(len(story.steps) - 1)):
            steps = story.steps[:index] + story.steps[index + 1:]
            if not world_class(story).can_play([step[0] for step in steps]):
                continue
            verdicts, shorter = self.play(story._replace(steps=steps))
            if verdicts and faults_of(verdicts[-1]) == faults_of(verdict):
                story, verdict = shorter, verdicts[-1]
        return story, verdict

    def test_oracle_finds_only_one_key_that_cannot_be_migrated(self):
        world = self.make_world(worlds.Story("cluster", "plain", ()))
        with oracle.Oracle(world.estate) as truth:
            view = truth.view(world.source, world.passwords)
        stuck = oracle.stuck_keys(view)
        self.assertEqual([use.label for uses in view.keys.values() for use in uses if use.reference in stuck],
                         ["root"])

    @lab.exhaustive
    def test_quorum_and_mutual_tls_results_match_the_oracle(self):
        stories = {
            "cluster": [(("run",), True), (("register_anchor",), False),
                        (("deregister", "destination", "alice"), True), (("register", "destination", "alice"), False),
                        (("raise_quorum", "source"), True), (("raise_quorum", "destination"), False)],
            "clone": [(("raise_quorum", "destination"), False), (("enable_mfa", "destination"), False),
                      (("seal_key", "destination", "orders"), False), (("run",), False),
                      (("change_anchors", "source", "replace"), True), (("run",), True)]}
        for route, steps in stories.items():
            world = self.make_world(worlds.Story(route, "guarded", ()))
            world.take_step("plan", "estate")
            self.assertVerdicts(world, *steps)

    @lab.exhaustive
    def test_a_new_plan_accepts_a_stricter_key_on_a_clone(self):
        steps = ("harden_key", "destination", "orders"), ("plan", "estate"), ("run",)
        verdict, = self.play(worlds.Story("clone", "plain", steps))[0]
        self.assertEqual((verdict.run, verdict.complete, verdict.harm), (0, True, []), verdict.output)

    @lab.exhaustive
    def test_a_key_may_lose_either_wrap_or_decrypt_as_check_advises(self):
        def turn_off(label, name):
            self.assertTrue(world.cli("destination", "alice",
                                      f"key set-attribute --filter attr.label={label} --name {name} --value false"))

        for route, name, harmful in ("cluster", "decrypt", ("dual", "wrap")), ("clone", "wrap", ("orders", "decrypt")):
            world = self.make_world(worlds.Story(route, "plain", ()))
            world.cli("source", "alice", f"key {worlds.AES} wrap=true --label dual")
            world.take_step("plan", "estate")
            world.take_step("run")
            turn_off("dual", name)
            for step in ("run",), ("plan", "estate"), ("run",):
                world.take_step(*step)
            turn_off(*harmful)
            world.take_step("verify")
            self.assertEqual([(each.complete, bool(each.harm), faults_of(each)) for each in world.verdicts],
                             [(True, False, [])] * 3 + [(False, True, [])], [each.output for each in world.verdicts])

    def assertVerdicts(self, world, *steps):
        """Each step comes with whether the oracle must find damage afterward. 'localhsm verify' must agree."""
        for step, is_harmful in steps:
            world.take_step(*step)
            if step != ("run",):
                world.take_step("verify")
            verdict = world.verdicts[-1]
            self.assertEqual((bool(verdict.harm), verdict.complete, faults_of(verdict)),
                             (is_harmful, not is_harmful, []), f"{step}: {verdict.harm}\n{verdict.output}")

    @lab.exhaustive
    def test_an_rsa_key_pair_may_lose_one_purpose(self):
        for first, second in ("wrap", "decrypt"), ("decrypt", "modifiable"):
            world = self.make_world(worlds.Story("clone", "plain", ()))
            world.take_step("plan", "estate")
            self.assertVerdicts(world, (("restrict_pair", "destination", first), False),
                                (("restrict_pair", "destination", second), True))

    @lab.exhaustive
    def test_an_import_into_kms_does_not_depend_on_the_public_key_object(self):
        for command in "set-attribute --name wrap --value false", "delete":
            world = self.make_world(worlds.Story("kms", "plain", ()))
            world.take_step("plan", "estate")
            self.assertTrue(world.on_key("source", "envelope", command, "public"))
            self.assertVerdicts(world, (("run",), False), (("run",), False))

    @lab.exhaustive
    def test_a_new_clone_must_not_keep_an_admin_who_was_deleted_from_the_source(self):
        world = self.make_world(worlds.Story("new-clone", "plain", ()))
        world.take_step("plan", "estate")
        self.assertVerdicts(world, (("run",), False), (("make_user", "destination", "admin"), False),
                            (("delete_user", "source", "officer"), True), (("plan", "estate"), True), (("run",), True),
                            (("delete_user", "destination", "officer"), False))

    @lab.exhaustive
    def test_an_excluded_key_that_changed_before_the_backup_is_found_on_the_clone(self):
        verdicts, _ = self.play(worlds.Story("new-clone", "plain", (
            ("plan", "estate", "--filter", "attr.key-type=aes"), ("restrict_pair", "source", "decrypt", "modifiable"),
            ("run",))))
        self.assertEqual([(verdict.complete, faults_of(verdict)) for verdict in verdicts], [(True, [])])

    @lab.exhaustive
    def test_verify_may_fail_only_while_the_destination_rejects_a_login(self):
        world = self.make_world(worlds.Story("clone", "plain", ()))
        for step in (("delete_user", "source", "officer"), ("plan", "estate"), ("change_password", "officer"),
                     ("verify",), ("delete_user", "destination", "officer"), ("verify",)):
            world.take_step(*step)
        self.assertEqual([(each.complete, each.harm, each.is_fair) for each in world.verdicts],
                         [(False, [], False), (True, [], True)], [each.output for each in world.verdicts])

    @lab.exhaustive
    def test_a_run_may_stop_if_the_source_rejects_a_login(self):
        steps = ("lock_user", "destination", "alice"), ("plan", "lists"), ("run",)
        world = self.make_world(worlds.Story("in-place", "plain", steps))
        for step in steps:
            world.take_step(*step)
        verdict, = world.verdicts
        self.assertEqual((verdict.step, world.excuses, faults_of(verdict)), ("stop", set(), []), verdict.output)
        self.assertEqual(world.rejected_logins(), {world.source: {"alice"}})

    @lab.exhaustive
    def test_a_passed_preflight_and_the_printed_steps_lead_to_status_0(self):
        steps = ("enable_mfa", "source"), ("raise_quorum", "source"), ("plan", "estate"), ("finish",)
        verdict, = self.play(worlds.Story("cluster", "guarded", steps))[0]
        self.assertEqual((verdict.run, verdict.complete, verdict.harm), (0, True, []), verdict.output)

    @lab.exhaustive
    def test_the_destination_needs_the_mfa_that_the_plan_recorded(self):
        world = self.make_world(worlds.Story("cluster", "plain", ()))
        for step in ("enable_mfa", "source"), ("plan", "lists"), ("disable_mfa",):
            world.take_step(*step)
        self.assertVerdicts(world, (("run",), True), (("enable_mfa", "destination"), False))

    def test_results_match_the_oracle_in_two_random_scenarios(self):
        self.check_scenarios(worlds.tell, 2)

    @lab.exhaustive
    def test_results_match_the_oracle_in_many_random_scenarios(self):
        counts = self.check_scenarios(worlds.tell, int(os.environ.get("LOCALHSM_TEST_ROUNDS", "10")))
        if counts["worlds"] >= 10:
            self.assertTrue(counts["broken"] and counts["sound"] and counts["runs"], counts)

    @lab.exhaustive
    def test_the_advice_finishes_migrations_in_three_random_scenarios(self):
        self.assertGreaterEqual(self.check_scenarios(teams.tell, 3)["runs"], 3)

    @lab.exhaustive
    def test_the_advice_finishes_migrations_in_many_random_scenarios(self):
        rounds = int(os.environ.get("LOCALHSM_TEST_ROUNDS", "9"))
        self.assertGreaterEqual(self.check_scenarios(teams.tell, rounds)["runs"], rounds)

    def check_scenarios(self, tell, rounds):
        counts = collections.Counter()
        for seed in range(lab.SEED, lab.SEED + rounds):
            verdicts, story = self.play(tell(seed))
            counts["worlds"] += 1
            for verdict in verdicts:
                counts.update([kind_of(verdict), *["runs"] * (verdict.step == "run"), *faults_of(verdict)])
            with self.subTest(seed=seed):
                if verdicts and faults_of(verdicts[-1]):
                    print(self.describe(seed, story, verdicts[-1]._replace(output="")), "\nShrinking", flush=True)
                    self.fail(self.describe(seed, *self.shrink(story, verdicts[-1])))
        print(", ".join(f"{name}: {count}" for name, count in sorted(counts.items())))
        return counts

    @staticmethod
    def describe(seed, story, verdict):
        steps = "".join(f"  {' '.join(map(str, step))}\n" for step in story.steps)
        return (f"{verdict.output}\nLOCALHSM_TEST_SEED={seed} LOCALHSM_TEST_ROUNDS=1: a "
                f"{' and a '.join(faults_of(verdict))}, to {story.route} from a {story.source} source\n"
                f"{steps}The oracle finds: {'; '.join([*verdict.harm, *verdict.harmful_advice]) or 'no harm'}")


if __name__ == "__main__":
    lab.main()
