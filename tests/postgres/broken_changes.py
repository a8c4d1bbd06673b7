"""Tests what happens when the database connection breaks during a change.

The change must be applied either completely or not at all. The program must report which of the two happened, or report
that the outcome is unknown.
"""

import functools
import itertools
import json
import os
import threading

import lab
import lists
import postgres
from cutter import NEW_KEY, Cutter, Link, commit_of, statement_with
from hosts import (DOUBT, LOST, Application, Endpoint, Outcome, SharedTest, Team, keys_of, make_key, outcome_of, said,
                   together)
from lab import ALICE, LOGIN_ALICE, PASSWORD, LiveSession


class Cut:
    """Makes a Cutter proxy break the connection once, at a chosen request.

    Only requests that satisfy counts(request) are numbered, starting from 0. For request 'number', the proxy calls
    how(link, request) instead of forwarding it. If 'for_good' is true, the proxy then rejects new connections.
    """

    def __init__(self, cutter, number, how, counts=lambda request: True, for_good=False):
        self.cutter, self.number, self.how, self.counts, self.for_good = cutter, number, how, counts, for_good
        self.seen = 0
        self.is_made = False
        self.is_over = threading.Event()
        cutter.decide = self

    def __call__(self, link, request):
        counts = self.counts(request)
        self.seen += counts
        if not counts or self.seen != self.number + 1:
            link.forward(request)
            return
        self.is_made = True
        self.cutter.is_down = self.for_good
        self.how(link, request)
        self.is_over.set()

    def end(self):
        """Restores normal forwarding, and returns true if the connection was broken."""
        assert not self.is_made or self.is_over.wait(120)
        self.cutter.decide, self.cutter.is_down = Link.forward, False
        return self.is_made


class KeyTest(SharedTest):
    def setUp(self):
        super().setUp()
        self.witness = self.team.share(self.server.url, self.snapshot)
        self.cutter = self.keep(Cutter(self.server))
        self.host = self.team.join(self.cutter.url)

    def assert_keys(self, *labels):
        self.assertEqual(keys_of(self.witness), [(label, "full") for label in sorted(labels)])

    def test_disconnect_at_each_round_trip_reports_the_true_outcome(self):
        made, refusals = [], []
        for how in (Link.lose_request, Link.lose_answer):
            for number in itertools.count():
                label, cut = f"{how.__name__}-{number}", Cut(self.cutter, number, how)
                result = self.host.cli(*make_key(label), as_user=ALICE)
                if result.status == 0:
                    made.append(label)
                else:
                    self.assertRegex(said(result), f"{LOST}|Cannot connect to the database", label)
                    refusals.append(label)
                if not cut.end():
                    break
        self.assertGreater(len(refusals), 4)
        self.assert_keys(*made)

    def test_lost_commit_request_changes_nothing(self):
        cut = Cut(self.cutter, 0, Link.lose_request, commit_of(NEW_KEY))
        self.assertIn(LOST, said(self.host.cli(*make_key("key"), as_user=ALICE)))
        self.assertTrue(cut.end())
        self.assert_keys()

    def test_commit_outcome_is_determined_after_a_lost_response(self):
        for how in (Link.lose_answer, Link.deliver_late):
            cut = Cut(self.cutter, 0, how, commit_of(NEW_KEY))
            result = self.host.cli(*make_key(how.__name__), as_user=ALICE)
            self.assertTrue(cut.end())
            is_there = (how.__name__, "full") in keys_of(self.witness)
            self.assertEqual(result.status == 0, is_there, str(result))
            self.assertTrue(is_there or (how is Link.deliver_late and LOST in said(result)), str(result))

    def test_commit_is_confirmed_after_writes_by_other_hosts(self):
        def let_others_write(link, request):
            link.is_muted = True
            link.forward(request)
            self.witness.session(LOGIN_ALICE, *(" ".join(make_key(label)) for label in others), check=True)
            link.lose_request(request)

        others = [f"other{number}" for number in range(40)]
        cut = Cut(self.cutter, 0, let_others_write, commit_of(NEW_KEY))
        self.host.ask(*make_key("key"), as_user=ALICE)
        self.assertTrue(cut.end())
        self.assert_keys("key", *others)

    def test_commit_is_confirmed_after_a_schema_upgrade(self):
        def upgrade_meanwhile(link, request):
            link.is_muted = True
            link.forward(request)
            postgres.wait_until(lambda: keys_of(self.witness), "the key is there")
            self.server.sql(f"UPDATE {self.team.schema}.head SET version = 9")
            self.witness.lab_command("upgrade")
            link.lose_request(request)

        cut = Cut(self.cutter, 0, upgrade_meanwhile, commit_of(NEW_KEY))
        self.host.ask(*make_key("key"), as_user=ALICE)
        self.assertTrue(cut.end())
        self.assert_keys("key")

    def test_session_discards_uncommitted_keys_after_a_disconnect(self):
        session = self.keep(LiveSession(self.host))
        for how, total in ((Link.lose_request, 0), (Link.lose_answer, 1)):
            session.must(LOGIN_ALICE)
            session.must("key list")
            cut = Cut(self.cutter, 0, how, commit_of(NEW_KEY))
            out, err = session.watch(" ".join(make_key("key")))
            self.assertTrue(cut.end())
            self.assertEqual(LOST in out + err, total == 0, out + err)
            session.watch("logout")
            session.must(LOGIN_ALICE)
            self.assertEqual(session.must("key list")["total_key_count"], total)
            session.must("logout")

    def test_disconnect_after_commit_still_reports_the_change(self):
        commits = commit_of("INTO receipt")
        cut = Cut(self.cutter, 1, Link.lose_request, lambda request: commits(request) or cut.seen > 0, for_good=True)
        self.assertIn("The clock was changed", said(self.host.run("localhsm", "clock", "advance", "--by", "1h")))
        self.assertTrue(cut.end())
        self.assertEqual(self.witness.lab_command("clock", "show").data["seconds-ahead"], 3600)

    def test_failed_journal_write_does_not_fail_the_command(self):
        self.witness.lab_command("set", "journal", "on")
        commits, writes = commit_of(NEW_KEY), statement_with("INTO journal")
        cut = Cut(self.cutter, 1, Link.lose_request, lambda request: (writes if cut.seen else commits)(request))
        warning = self.host.cli(*make_key("key"), as_user=ALICE, check=True).stderr
        self.assertTrue(cut.end())
        self.assertRegex(warning, "couldn't be saved in the journal: .* was lost")
        self.assertNotRegex(warning, "Try again|Nothing was changed")
        self.assert_keys("key")

    def test_pkcs11_creates_a_key_once_or_not_at_all(self):
        application = self.keep(Application(self.host))
        for how, is_made in ((Link.lose_request, False), (Link.lose_answer, True)):
            cut = Cut(self.cutter, 0, how, commit_of(NEW_KEY))
            self.assertEqual(application.ask("make key") == "made", is_made)
            self.assertTrue(cut.end())
        self.assert_keys("key")

    def test_kms_endpoint_creates_a_key_once_or_not_at_all(self):
        endpoint, made = self.keep(Endpoint(self.host)), []
        for how in (Link.lose_request, Link.lose_answer):
            for number in itertools.count():
                endpoint.kms("ListKeys")
                cut = Cut(self.cutter, number, how)
                status, answer = endpoint.kms("CreateKey")
                if status == 200:
                    made.append(answer["KeyMetadata"]["KeyId"])
                else:
                    self.assertEqual(status, 500, "SDKs try again after this status")
                    self.assertRegex(str(answer), f"{LOST}|Cannot connect to the database")
                if not cut.end():
                    break
        keys = self.witness.lab_command("kms", "list-keys").answer["Keys"]
        self.assertEqual(sorted(key["KeyId"] for key in keys), sorted(made))


class Trial:
    """Base class for running one command on a new shared database while a proxy breaks the connection.

    In each subclass, run() runs the command. is_whole() asserts that the change isn't partly applied, and returns true
    if it was applied. 'middle' and 'last' are SQL fragments that identify where to break the connection.
    """

    middle = last = None
    refusal = LOST

    def __init__(self, test, cutter):
        self.test, self.cutter, self.team = test, cutter, Team(test.lab)

    def start(self):
        """Creates a shared account with no clusters. 'witness' connects directly, and 'host' uses the proxy."""
        self.witness = self.team.share(self.test.server.url)
        self.witness.lab_command("set", "password-cost", "fast")
        self.host = self.team.join(self.cutter.url)

    def has_cluster(self, *options):
        clusters = self.witness.lab_command("cloudhsmv2", "describe-clusters", *options).answer["Clusters"]
        self.test.assertIn([(cluster["State"], len(cluster["Hsms"])) for cluster in clusters], ([], [("ACTIVE", 2)]))
        return bool(clusters)

    def users(self, host):
        return sorted(user["username"] for user in host.ask("user", "list")["users"] if user["role"] == "crypto-user")


class MakingKey(Trial):
    last = NEW_KEY

    def run(self, cut):
        self.witness = self.team.share(self.test.server.url, self.test.snapshot)
        self.host = self.team.join(self.cutter.url)
        cut()
        return self.host.cli(*make_key("key"), as_user=ALICE)

    def is_whole(self):
        keys = keys_of(self.witness)
        self.test.assertIn(keys, ([], [("key", "full")]))
        return bool(keys)


class Replicating(Trial):
    middle = last = "INTO key ("

    def run(self, cut):
        self.witness = self.team.share(self.test.server.url, self.test.snapshot)
        source, = (cluster["cluster-id"] for cluster in self.witness.lab_command("status").data["clusters"])
        self.witness.clusters["source"] = source
        self.clone = self.witness.up("clone", "--source-backup-id", self.witness.newest_backup())["cluster-id"]
        self.witness.ask(*make_key("key"), "--cluster-id", source, as_user=ALICE)
        host = self.team.join(self.cutter.url)
        cut()
        return host.cli("key", "replicate", "--filter", "attr.label=key", "--source-cluster-id", source,
                        "--destination-cluster-id", self.clone, as_user=ALICE,
                        env={f"DESTINATION_{name}": value for name, value in ALICE.items()})

    def is_whole(self):
        keys = keys_of(self.witness, "--cluster-id", self.clone)
        self.test.assertIn(keys, ([], [("key", "full")]))
        return bool(keys)


class Up(Trial):
    middle = last = "INTO hsm"

    def run(self, cut):
        self.start()
        cut()
        self.result = self.host.run("localhsm", "up", "--admin-password", PASSWORD)
        return self.result

    def is_whole(self):
        self.test.assertEqual(os.path.exists(self.host.config_path()), self.result.status == 0)
        return self.has_cluster()


class Twinning(Trial):
    """Runs 'localhsm twin' for a cluster whose admin has a quorum key, so a private key file is also written."""

    middle = last = "INTO hsm"

    def run(self, cut):
        self.start()
        files = lists.example()
        files[f"{lists.CLUSTER}/users.json"]["data"]["users"][0]["quorum"] = [
            {"strategy": "token-sign", "status": "enabled"}]
        lists.write(self.host.path("lists"), files)
        self.words = ["twin", "lists", "--password", PASSWORD]
        cut()
        return self.host.run("localhsm", *self.words)

    def is_whole(self):
        """Checks that the host can recover, either by running 'localhsm join' or by repeating the command."""
        is_there = self.has_cluster("--region", lists.hsm(0)["AvailabilityZone"][:-1])
        self.host.lab_command(*(["join"] if is_there else self.words))
        self.test.assertEqual(keys_of(self.host), [("orders", "full")])
        # If the first attempt had an unknown outcome, its key file is kept as admin.pem.1.
        kept = set(os.listdir(os.path.join(self.host.home, "user-keys", lists.CLUSTER)))
        self.test.assertEqual(kept if is_there else kept - {"admin.pem.1"}, {"admin.pem"})
        return is_there


class Applying(Trial):
    """Runs 'localhsm apply', which commits each item separately.

    The connection breaks at the key, so the error must report that the cluster and the user were created.
    """

    last = NEW_KEY
    refusal = "was lost, so any logins and session keys were discarded. Earlier changes were kept"
    KEY = {"key-type": "aes", "label": "key", "owner": "alice", "key-length-bytes": 16}
    ALICE = {"username": "alice", "role": "crypto-user", "password": PASSWORD}

    def run(self, cut):
        self.start()
        self.host.write("estate.json", json.dumps({"clusters": [
            {"name": "blue", "admin-password": PASSWORD, "users": [self.ALICE], "keys": [self.KEY]}]}))
        cut()
        self.result = self.host.run("localhsm", "apply", "estate.json")
        return self.result

    def is_whole(self):
        """Checks that running 'localhsm apply' again creates only the missing key, if any."""
        keys = keys_of(self.host)
        self.test.assertIn(keys, ([], [("key", "full")]))
        self.test.assertIn("Earlier changes were kept: 2 created", said(self.result))
        self.test.assertEqual(self.host.lab_command("apply", "estate.json").data["created"], 1 - len(keys))
        return bool(keys)


class Loading(Trial):
    """Loads a snapshot over a shared account that has a KMS key and uses a different database encryption key."""

    middle, last = 'DELETE FROM "hsm"', 'INTO "hsm"'

    def run(self, cut):
        self.witness = self.team.share(self.test.server.url)
        self.witness.lab_command("kms", "create-key")
        self.host = self.team.host()
        self.host.run("localhsm", "join", self.team.invitation, "--database", self.cutter.url)
        cut()
        return self.host.run("localhsm", "snapshot", "load", "--replace", self.test.snapshot)

    def is_whole(self):
        for host in (self.witness, self.host):
            counts = (len(host.lab_command("cloudhsmv2", "describe-clusters").answer["Clusters"]),
                      len(host.lab_command("kms", "list-keys").answer["Keys"]))
            self.test.assertIn(counts, ((0, 1), (1, 0)))
        return counts == (1, 0)


class Sharing(Trial):
    middle, last = 'CREATE TABLE "hsm"', 'INTO "hsm"'

    def run(self, cut):
        self.host = self.team.host(self.test.snapshot)
        cut()
        self.result = self.host.run("localhsm", *self.team.share_words(self.cutter.url))
        return self.result

    def is_whole(self):
        """Checks that a failed 'localhsm share' leaves the data in the local database, and can be repeated."""
        is_there = self.test.server.sql(f"SELECT to_regnamespace('{self.team.schema}') IS NOT NULL") == "t"
        self.test.assertEqual(os.path.exists(self.host.database()), self.result.status != 0)
        self.test.assertEqual(self.users(self.host), ["alice", "bob"])
        if self.result.status != 0:
            self.host.lab_command(*self.team.share_words(self.cutter.url))
        self.test.assertEqual(self.users(self.team.join(self.test.server.url)), ["alice", "bob"])
        return is_there


class LargeChangeTest(SharedTest):
    def attempt(self, kind, how, counts, for_good, expected, is_whole):
        cuts = []
        with Cutter(self.server) as cutter:
            trial = kind(self, cutter)
            result = trial.run(lambda: cuts.append(Cut(cutter, 0, how, counts, for_good)))
            where = f"{kind.__name__}, {how.__name__}: {result}"
            self.assertTrue(cuts[0].end(), where)
            self.assertEqual(outcome_of(result.status == 0, said(result)), expected, where)
            if expected is not Outcome.DONE:
                self.assertEqual(said(result).count(DOUBT if for_good else kind.refusal), 1, where)
            self.assertEqual(trial.is_whole(), is_whole, where)

    def test_large_changes_stay_consistent_even_if_reconnecting_fails(self):
        """Runs all cases in parallel, because a program that can't reconnect keeps retrying for 10 seconds."""
        attempts = []
        for kind in (MakingKey, Up, Twinning, Loading, Sharing):
            attempts += [(kind, Link.lose_request, commit_of(kind.last), True, Outcome.UNKNOWN, False)]
        for kind in (MakingKey, Replicating, Up, Twinning, Applying, Loading, Sharing):
            attempts += [(kind, Link.lose_answer, commit_of(kind.last), True, Outcome.UNKNOWN, True)]
        for kind in (Up, Applying, Loading, Sharing):
            attempts += [(kind, Link.lose_request, commit_of(kind.last), False, Outcome.NOT_DONE, False)]
        for kind in (Replicating, Up, Twinning, Loading, Sharing):
            attempts += [(kind, Link.lose_answer, statement_with(kind.middle), False, Outcome.NOT_DONE, False),
                         (kind, Link.lose_answer, commit_of(kind.last), False, Outcome.DONE, True)]
        together(*(functools.partial(self.attempt, *attempt) for attempt in attempts))


if __name__ == "__main__":
    lab.main()
