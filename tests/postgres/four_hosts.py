"""Stress test in which four hosts run 64 programs against one shared database for a minute.

During the test, the database server is killed, one host is disconnected, and a synchronous replica is promoted. A
ledger records the outcome of every change, and the database must always agree with the ledger. Each phase lasts until
every program has completed some work, so a slow machine makes the test take longer instead of fail.
"""

import collections
import contextlib
import itertools
import json
import os
import random
import re
import subprocess
import threading
import time
import traceback
import unittest

import lab
import network
import postgres
from hosts import Application, Endpoint, Outcome, Team, keys_of, make_key, outcome_of, said, together
from lab import ADMIN, ALICE, LOGIN_ALICE, PASSWORD, Lab, LiveSession

# Matches the errors that are allowed while the database is unavailable. Any other error fails the test.
OUTAGE = re.compile("Cannot connect to the database|connection to the database .* was lost|might have been saved|"
                    "is busy|[Ll]og ?in|logged in")
# Average number of seconds between a program's steps. The pause leaves CPU time for other tests.
PAUSE = 3
PHASE_PATIENCE = 240

Change = collections.namedtuple("Change", "kind host name outcome")


class Ledger:
    def __init__(self):
        self.changes = []

    def names(self, kind, *outcomes):
        return {change.name for change in list(self.changes) if change.kind == kind and change.outcome in outcomes}

    def newest_elsewhere(self, kind, host):
        return next((change.name for change in self.changes[::-1]
                     if change.kind == kind and change.host is not host and change.outcome is Outcome.DONE), None)


class Outage(Exception):
    pass


def outage(text):
    assert OUTAGE.search(text), text
    return Outage(text)


class Worker:
    """Base class for the test programs. Each step checks another host's latest change, and then makes a change."""

    kind = "key"
    numbers = itertools.count()

    def __init__(self, place, host, ledger):
        self.place, self.host, self.ledger = place, host, ledger
        self.successes = 0
        self.chance = random.Random(f"{lab.SEED} {next(self.numbers)}")

    def program(self):
        return contextlib.nullcontext()

    def step(self):
        other = self.ledger.newest_elsewhere(self.kind, self.host)
        if other:
            found = self.count(other)
            assert found == 1, f"{type(self).__name__} finds {other} {found} times"
        name, outcome = self.make(f"{type(self).__name__}-{next(self.numbers)}")
        self.ledger.changes.append(Change(self.kind, self.host, name, outcome))
        self.successes += outcome is Outcome.DONE

    def run(self, is_over):
        self.place.enter()
        with self.program() as self.running:
            while not is_over.wait(self.chance.uniform(0, 2 * PAUSE)):
                with contextlib.suppress(Outage):
                    self.step()


def judged(succeeded, text):
    assert succeeded or OUTAGE.search(text), text
    return outcome_of(succeeded, text)


class Commands(Worker):
    def count(self, label):
        result = self.host.cli("key", "list", "--filter", f"attr.label={label}", as_user=ALICE)
        if result.status != 0:
            raise outage(said(result))
        return result.data["total_key_count"]

    def make(self, label):
        result = self.host.cli(*make_key(label), as_user=ALICE)
        return label, judged(result.status == 0, said(result))


class Shell(Worker):
    needs_login = True

    def program(self):
        return LiveSession(self.host)

    def answer(self, line):
        """Runs a command in the session, and returns its data (None if it failed) and its complete output."""
        out, err = self.running.watch(line)
        assert self.running.process.poll() is None, f"the session ended: {out}{err}"
        answer = json.loads(out) if out else {"error_code": 1}
        self.needs_login = answer["error_code"] != 0
        return None if self.needs_login else answer["data"], out + err

    def must(self, line):
        data, text = self.answer(line)
        if data is None:
            raise outage(text)
        return data

    def step(self):
        if self.needs_login:
            self.answer("logout")
            self.must(LOGIN_ALICE)
        # Repeat the same query in every step, so that a stale cache would be detected.
        at_least = len(self.ledger.names(self.kind, Outcome.DONE))
        total = self.must("key list --max-items 1")["total_key_count"]
        assert total >= at_least, f"a session sees {total} of {at_least} keys"
        super().step()

    def count(self, label):
        return self.must(f"key list --filter attr.label={label}")["total_key_count"]

    def make(self, label):
        data, text = self.answer(" ".join(make_key(label)))
        return label, judged(data is not None, text)


class Library(Worker):
    def program(self):
        return Application(self.host)

    def count(self, label):
        answer = self.running.ask(f"count {label}")
        if not answer.isdigit():
            raise Outage(answer)
        return int(answer)

    def make(self, label):
        """Creates a key. After a failure the outcome is unknown, because a PKCS #11 return code doesn't tell."""
        return label, Outcome.DONE if self.running.ask(f"make {label}") == "made" else Outcome.UNKNOWN


class Kms(Worker):
    """Creates KMS aliases. Each alias gets its own key, because a key can have at most 50 aliases."""

    kind = "alias"

    def program(self):
        return Endpoint(self.host)

    def must(self, operation, **members):
        status, answer = self.running.kms(operation, **members)
        if status != 200:
            raise outage(str(answer))
        return answer

    def count(self, alias):
        key = self.must("DescribeKey", KeyId=alias)["KeyMetadata"]
        self.must("Encrypt", KeyId=alias, Plaintext="AAAA")
        return int(alias == "alias/" + key["Description"])

    def make(self, name):
        key = self.must("CreateKey", Description=name)["KeyMetadata"]["KeyId"]
        status, answer = self.running.kms("CreateAlias", AliasName=f"alias/{name}", TargetKeyId=key)
        return f"alias/{name}", judged(status == 200, str(answer))


def start_cmu(host):
    """Starts cloudhsm_mgmt_util, and logs in as the admin.

    This tool's quorum tokens belong to the user rather than the session, so any host can use them.
    """
    process = subprocess.Popen(
        [host.lab.program("cloudhsm_mgmt_util"), os.path.join(host.client, "etc", "cloudhsm_mgmt_util.cfg")],
        env=host.environment(), cwd=host.work, encoding="utf-8", stdin=subprocess.PIPE, stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT)
    process.stdin.write(f"loginHSM CO admin {PASSWORD}\n")
    with contextlib.suppress(BrokenPipeError):
        process.stdin.flush()
    return process


def finish_cmu(process, *lines):
    text, _ = process.communicate("".join(line + "\n" for line in lines), timeout=240)
    assert process.returncode >= 0, text
    return text


def is_created(server, text):
    """Returns true if the output of createUser shows that the user was created on the given server.

    cloudhsm_mgmt_util names only the servers that fail. "unknown command" errors are ignored, because the test sends
    responses to prompts that might not appear.
    """
    return "on 2 nodes" in text and not re.search(rf"user on server {server}\S* failed|\nError: (?!unknown c)", text)


class Racers:
    """Tests that a quorum token works only once. In each round, four hosts race to create a user with one token."""

    APPROVAL = "Multi Token File Path = token;\nToken File Path = ;\nNumber of Approvals = 2;\n" + "".join(
        f"Approver Type = 2;\nApprover Name = {name};\nApproval File = {name}.sig;\n" for name in ("admin", "officer1"))

    def __init__(self, hosts, keys):
        self.hosts = hosts
        self.place, self.host = hosts[0]
        self.keys = keys
        self.successes = 0
        self.created = set()
        self.host.write("approval", self.APPROVAL)

    def approve(self):
        text = finish_cmu(start_cmu(self.host), "delToken", "getToken 3 admin token")
        if text.count("delToken success") != 2 or text.count("getToken success") != 2:
            return False
        for name in ("admin", "officer1"):
            self.host.run("openssl", "dgst", "-sha256", "-sign", os.path.join(self.keys, f"{name}.key"),
                          "-out", f"{name}.sig", "token", check=True)
        return finish_cmu(start_cmu(self.host), "approveToken approval").count("approveToken success") == 2

    def race(self, number):
        processes = [place.call(start_cmu, host) for place, host in self.hosts]
        names = [f"round{number}host{index}" for index in range(len(processes))]
        time.sleep(0.3)
        texts = together(*(lambda process=process, name=name: finish_cmu(process, f"createUser CU {name} {PASSWORD}",
                                                                         "y", "I", "I")
                           for process, name in zip(processes, names)))
        created = {(server, name) for name, text in zip(names, texts) for server in "01"
                   if is_created(server, text)}
        self.created |= created
        self.successes += bool(created)

    def run(self, is_over):
        self.place.enter()
        for number in itertools.takewhile(lambda _: not is_over.wait(1), itertools.count()):
            if self.approve():
                self.race(number)

    def users(self):
        """Returns a (server, username) pair for each user that the races created."""
        sections = re.split(r"Users on server (\d)", finish_cmu(start_cmu(self.host), "listUsers"))[1:]
        return {(server, name) for server, text in zip(sections[::2], sections[1::2])
                for name in re.findall(r"round\d+host\d", text)}


class FourHostsTest(unittest.TestCase):
    def setUp(self):
        self.stack = contextlib.ExitStack()
        self.addCleanup(self.stack.close)
        self.team = Team(self.stack.enter_context(Lab()))
        self.primary = self.stack.enter_context(postgres.Server({"max_connections": 200}, network.SERVERS[0]))
        self.replica = self.stack.enter_context(self.primary.replica(address=network.SERVERS[1]))
        self.ledger, self.failures = Ledger(), []
        hosts = self.make_hosts()
        self.racers = Racers(hosts, self.first.work)
        self.workers = [kind(place, host, self.ledger) for place, host in hosts
                        for kind in [Commands] * 4 + [Shell] * 5 + [Library] * 4 + [Kms] * 2] + [self.racers]

    def make_hosts(self):
        self.first = self.team.lab.estate("sdk3_quorum")
        self.first.ask("quorum", "token-sign", "set-quorum-value", "--service", "user", "--value", "2", as_user=ADMIN)
        self.first.lab_command(*self.team.share_words(
            f"postgresql://{postgres.USER}@{','.join(network.SERVERS)}/{postgres.DATABASE}"))
        places = [network.Host(number) for number in range(1, 5)]
        hosts = [(place, place.call(self.team.join)) for place in places]
        for _, host in hosts:
            host.run("configure", "-a", self.first.config()["clusters"][0]["cluster"]["servers"][0]["hostname"],
                     check=True)
        return hosts

    @contextlib.contextmanager
    def working(self):
        def work(worker):
            try:
                worker.run(is_over)
            except Exception:
                self.failures.append(traceback.format_exc())

        is_over = threading.Event()
        threads = [threading.Thread(target=work, args=[worker], daemon=True) for worker in self.workers]
        for thread in threads:
            thread.start()
        try:
            yield
        finally:
            is_over.set()
        for thread in threads:
            thread.join()
        self.assertFalse(self.failures, "\n".join(self.failures))

    def phase(self, name, seconds, workers=None):
        start = time.monotonic()
        idle = {worker: worker.successes for worker in workers or self.workers}
        while idle or time.monotonic() < start + seconds:
            self.assertFalse(self.failures, "\n".join(self.failures))
            self.assertLess(time.monotonic(), start + PHASE_PATIENCE, f"{name}: no work of {list(idle)}")
            time.sleep(0.1)
            idle = {worker: before for worker, before in idle.items() if worker.successes == before}
        print(f"{name}: {time.monotonic() - start:.0f} s, {len(self.ledger.changes)} changes so far", flush=True)

    def hold_writers(self):
        """Slows down commits and waits until a writer is blocked, so that the next failure interrupts a commit."""
        self.primary.sql("ALTER SYSTEM SET commit_delay = 100000; ALTER SYSTEM SET commit_siblings = 0;"
                         "SELECT pg_reload_conf()")
        postgres.wait_until(
            lambda: self.primary.sql("SELECT count(*) > 0 FROM pg_locks WHERE NOT granted") == "t", "writers queue")

    def check(self, kind, found):
        self.assertEqual(len(found), len(set(found)), "a change was made twice")
        self.assertEqual(self.ledger.names(kind, Outcome.DONE) - set(found), set(), "acknowledged, and lost")
        self.assertEqual(set(found) - self.ledger.names(kind, Outcome.DONE, Outcome.UNKNOWN), set(),
                         "refused, and made")

    def check_estate(self, host):
        keys = keys_of(host)
        self.check("key", [label for label, _ in keys])
        self.assertEqual({coverage for _, coverage in keys}, {"full"})
        aliases = [alias["AliasName"] for alias in host.lab_command("kms", "list-aliases").answer["Aliases"]]
        self.check("alias", [alias for alias in aliases if not alias.startswith("alias/aws/")])

    def check_tokens(self):
        users = self.racers.users()
        self.assertEqual(self.racers.created - users, set(), "acknowledged, and lost")
        uses = collections.Counter((server, name.partition("host")[0]) for server, name in users)
        self.assertEqual(set(uses.values()), {1}, f"a token was spent twice: {sorted(users)}")

    def test_no_change_is_lost_or_duplicated_during_outages(self):
        away = self.workers[-2].place
        with self.working():
            self.phase("calm", 8)
            self.hold_writers()
            self.primary.kill()
            self.primary.start()
            self.primary.sql("ALTER SYSTEM RESET commit_delay; SELECT pg_reload_conf()")
            self.phase("after a crash", 12)
            away.cut_off()
            self.phase("without a host", 15, [worker for worker in self.workers[:-1] if worker.place is not away])
            away.reconnect()
            self.phase("with it again", 10)
            self.hold_writers()
            self.primary.kill()
            self.replica.promote()
            self.phase("on the replica", 15)
        print(dict(collections.Counter(change.outcome.value for change in self.ledger.changes)),
              f"and {self.racers.successes} races")
        self.check_estate(self.first)
        self.check_tokens()
        self.first.lab_command("snapshot", "save", "after.snapshot")
        self.check_estate(self.team.host(self.first.path("after.snapshot")))


if __name__ == "__main__":
    network.isolate_or_skip()
    lab.main()
