#!/usr/bin/env python3
"""Tests the production warnings of 'localhsm run', with faulty programs and the correct programs that resemble them."""

import os
import re
import sys

import lab
from run_case import LOAD, PRELUDE, RunCase

HELPERS = PRELUDE + """
def encrypt(key, where=None):
    (where or session).run("Encrypt", ck.Mechanism(p.ECB), key, bytes(16))
def find(label="data"):
    return session.find({ck.LABEL: label})[0]
def restart():
    global session
    module.call("C_Initialize", None)
    session = module.open()
    session.login(PIN)
def in_child(work):
    if os.fork() == 0:
        try:
            work()
            os._exit(0)
        finally:
            os._exit(1)
    assert os.wait()[1] == 0
def in_threads(count, work):
    threads = [threading.Thread(target=work) for _ in range(count)]
    for step in threading.Thread.start, threading.Thread.join:
        for thread in threads:
            step(thread)
key = find() if session.find({ck.LABEL: "data"}) else aes({ck.LABEL: "data", ck.TOKEN: True})
"""
SEARCHES = "for _ in range(20): encrypt(find())\n"
LOGINS = 'for _ in range(20): session.call("C_Logout"); session.login(PIN)\n'
KEYS = "for _ in range(50): encrypt(aes({}))\n"
SESSIONS = "for _ in range(50): encrypt(key, module.open())\n"


class RunWarningsTest(RunCase):
    def warnings(self, code, *options, **how):
        said = self.summary(code, *options, **{"status": 0, "prelude": HELPERS, **how})
        names = re.findall(r"(?m)^Warning \d+ of \d+ \[(.*?)\]: python.* \(PKCS #11\)\.\n  Cause: .+\n  Fix: .+", said)
        self.assertEqual(bool(said), bool(names), said)
        return names

    def test_each_risk_is_reported_once(self):
        self.assertCountEqual(["repeated-search", "session-key-leak", "session-leak", "repeated-login"],
                              self.warnings((SEARCHES + KEYS + SESSIONS + LOGINS) * 2))

    def test_following_each_fix_ends_the_warning(self):
        self.assertEqual([], self.warnings("""
found = find()
for _ in range(100):
    encrypt(found)
    encrypt(temporary := aes({}))
    session.call("C_DestroyObject", temporary)
    encrypt(found, own := module.open())
    own.call("C_CloseSession")
in_threads(4, lambda: [encrypt(found, own) for own in [module.open()] * 5])
session.call("C_Logout")
"""))

    def test_searches_for_many_keys_add_up(self):
        said = self.summary("""
for number in range(10): aes({ck.LABEL: f"tenant {number}"})
for number in range(190): encrypt(find(f"tenant {number % 10}"))
""", status=0, prelude=HELPERS)
        self.assertRegex(said, r'succeeded, but.*\n\nWarning 1 of 1 \[repeated-search\].*"tenant \d"')

    def test_polling_caches_batches_and_pools_are_quiet(self):
        self.assertEqual([], self.warnings("""
for _ in range(60): find()
for _ in range(60): session.find({ck.LABEL: "absent"}); encrypt(key)
preloaded = [aes({}) for _ in range(60)]
cache = {}
for number in range(120):
    if number < 60: cache[number] = aes({})
    encrypt(cache[number % 60])
batch = []
for _ in range(60): batch.append(aes({})); encrypt(batch[-1])
for each in batch: session.call("C_DestroyObject", each)
pool = [module.open() for _ in range(60)]
for _ in range(60):
    own = module.open()
    encrypt(own.generate(p.AES_GEN, {ck.VALUE_LEN: 32, ck.ENCRYPT: True}), own)
    own.call("C_CloseSession")
"""))

    def test_rare_searches_and_bounded_resources_are_quiet(self):
        self.assertEqual([], self.warnings("""
for _ in range(30): encrypt(find())
for _ in range(300): encrypt(key)
recent = []
for _ in range(150):
    recent.append(aes({})); encrypt(recent[-1])
    if len(recent) > 64: session.call("C_DestroyObject", recent.pop(0))
pool = []
for _ in range(64): pool.append(module.open()); encrypt(key, pool[-1])
for _ in range(120): encrypt(key, pool[-1])
"""))
        self.assertEqual(["session-key-leak"], self.warnings("""
for number in range(300):
    own = aes({}); encrypt(own)
    if number % 3: session.call("C_DestroyObject", own)
"""))

    def test_a_slow_leak_is_reported_wherever_the_test_stops(self):
        said = self.summary("""
recent = []
for _ in range(52):
    encrypt(aes({}))
    recent.append(aes({})); encrypt(recent[-1])
    if len(recent) > 20: session.call("C_DestroyObject", recent.pop(0))
for _ in range(60):
    recent.append(aes({})); encrypt(recent[-1])
    session.call("C_DestroyObject", recent.pop(0))
for _ in range(51):
    module.open()
    for _ in range(110): session.call("C_GenerateRandom", ck.buffer(bytes(1)), 1)
""", status=0, prelude=HELPERS)
        self.assertRegex(said, r"(?s)1 of 2 \[session-key-leak\]: \S+ had 73 session keys at once.*"
                               r"2 of 2 \[session-leak\]: \S+ had 52 sessions open at once.*limit the pool's size")

    def test_a_finished_batch_does_not_hide_a_later_leak(self):
        self.assertEqual(["session-key-leak"], self.warnings("""
for each in [aes({}) for _ in range(120)]: session.call("C_DestroyObject", each)
encrypt(key)
""" + KEYS))

    def test_a_thousand_live_keys_always_cause_the_warning(self):
        self.assertEqual([], self.warnings("for _ in range(999): aes({})"))
        said = self.summary("""
made = [aes({}) for _ in range(600)]
os.environ["PYTEST_CURRENT_TEST"] = "next"
made.append(aes({}))
del os.environ["PYTEST_CURRENT_TEST"]
made += [aes({}) for _ in range(402)]
for each in made: session.call("C_DestroyObject", each)
""", status=0, prelude=HELPERS, suffix=["unittest"])
        self.assertRegex(said, r"1 of 1 \[session-key-leak\]: \S+ had 1003 session keys at once \(")

    def test_a_worker_does_not_share_the_pending_warning_of_its_parent(self):
        self.assertEqual(["session-key-leak"], self.warnings("""
batch = []
for _ in range(60): batch.append(aes({})); encrypt(batch[-1])
def work():
    restart()
    for _ in range(60): encrypt(aes({}))
in_child(work)
for each in batch: session.call("C_DestroyObject", each)
"""))
        self.assertEqual(["use-after-fork"], self.warnings("""
def work():
    with rejected: encrypt(key)
    in_child(restart)
in_child(work)
"""))

    def test_an_exemption_is_mentioned_if_warnings_fail_the_run(self):
        def run(name, *arguments, code=KEYS):
            *environment, _, option, program = self.application(code, 0, HELPERS)
            done = self.estate.run("localhsm", "run", "--network", "--fail-on", "warning", "--", *environment,
                                   "bash", "-c", 'exec -a "$0" "$@"', f"{os.path.dirname(sys.executable)}/{name}",
                                   sys.executable, option, program, *arguments)
            return done.status, done.stderr

        for words in ["tests"], ["keys.test"], ["KeyTest"], ["python3", "suite/test_keys.py"]:
            status, said = run(*words)
            self.assertEqual(0, status, said)
            self.assertRegex(said, rf"^localhsm run: The warning \[session-key-leak\] was suppressed, because "
                                   rf"{words[0]} looks like a test runner.*\n$")
        for words in ["attest"], ["python3", "test_data/service.py"]:
            self.assertEqual(1, run(*words)[0], words)
        self.assertEqual((0, ""), run("tests", code="""
batch = []
for _ in range(60): batch.append(aes({})); encrypt(batch[-1])
for each in batch: session.call("C_DestroyObject", each)
"""))

    def test_a_library_from_another_version_fails_the_run(self):
        for options, status in ((), 0), (("--fail-on", "never"), 0), ((), 3):
            done = self.estate.run("localhsm", "run", "--network", *options, "--", "env", "LOCALHSM_RUN_VERSION=99.0.0",
                                   *self.application("", status))
            self.assertEqual(125, done.status, done)
            self.assertRegex(done.stderr, r"^localhsm run: \S+ loaded a library \(PKCS #11\) from localhsm \d\S+, but "
                                          r"was started by localhsm 99.0.0.*\n$")

    def test_a_library_from_another_version_stops_the_drill(self):
        done = self.estate.run("localhsm", "drill", "--", "env", "LOCALHSM_RUN_VERSION=99.0.0",
                               *self.application("", 0, PRELUDE))
        self.assertEqual((1, 1), (done.status, (done.stdout + done.stderr).count("started by localhsm 99.0.0")), done)

    def test_a_search_before_the_login_is_doubtful_unless_it_is_repeated_afterward(self):
        early = "session = module.open(); session.find({})\n"
        self.assertIn("[doubtful-request]", self.summary(early, status=0, prelude=LOAD))
        self.assertEqual("", self.summary(early + "session.login(PIN); session.find({})", status=0, prelude=LOAD))

    def test_closing_the_last_session_gets_its_own_advice(self):
        said = self.summary("""
session.call("C_CloseSession")
def work():
    with rejected: encrypt(key, module.open())
in_threads(1, work)
""", status=0, prelude=HELPERS)
        self.assertRegex(said, r"(?s)\[shared-login\]: \S+ closed its last session.*Fix: Keep the session that logged")

    def test_a_session_for_each_thread_is_a_leak_only_if_the_thread_ends(self):
        self.assertEqual([], self.warnings("""
barrier, lock = threading.Barrier(60), threading.Lock()
def work():
    with lock: encrypt(key, module.open())
    barrier.wait()
in_threads(60, work)
"""))
        self.assertEqual(["session-leak"],
                         self.warnings("for _ in range(60): in_threads(1, lambda: encrypt(key, module.open()))"))

    def test_cleanup_at_shutdown_does_not_hide_a_leak(self):
        self.assertEqual(["session-key-leak", "session-leak"],
                         self.warnings(KEYS + SESSIONS + 'module.call("C_Finalize", None)'))

    def test_logins_after_a_lost_connection_are_quiet(self):
        self.estate.lab_command("snapshot", "save", "saved")
        self.assertEqual([], self.warnings(LOGINS.replace("20", "18") + """
import subprocess
for _ in range(2):
    subprocess.run(["localhsm", "snapshot", "load", "--replace", "saved"], check=True, capture_output=True)
    session = module.open()
    session.login(PIN)
"""))

    def test_separate_tests_are_quiet(self):
        code = SEARCHES + KEYS + SESSIONS + LOGINS
        self.assertEqual([], self.warnings(code, suffix=["unittest"]))
        self.assertEqual([], self.warnings(re.sub(r"(range\(\d+\):)", r'\1 os.environ["PYTEST_CURRENT_TEST"] = str(_);',
                                                  code)))
        self.assertEqual(["repeated-search"], self.warnings(SEARCHES, prefix=["env", "PYTEST_CURRENT_TEST=one"],
                                                            suffix=["test_one.py"]))

    def test_a_child_must_initialize_the_library_and_open_its_own_session(self):
        self.assertEqual(["use-after-fork"], self.warnings("""
def work():
    with rejected: encrypt(key)
in_child(work)
"""))
        self.assertEqual(["use-after-fork"], self.warnings("""
def work(inherited=session):
    restart()
    with rejected: encrypt(key, inherited)
in_child(work)
"""))
        self.assertEqual([], self.warnings("""
def work():
    with rejected: encrypt(key)
    restart()
    encrypt(find())
in_child(work)
in_child(lambda: session.ask("C_CloseSession"))
"""))

    def test_a_logout_is_reported_only_if_it_breaks_another_session(self):
        for victim in "session", "module.open()":
            self.assertEqual(["shared-login"], self.warnings(f"""
module.open().call("C_Logout")
with rejected: encrypt(key, {victim})
"""))
        self.assertEqual([], self.warnings("""
other = module.open()
session.call("C_Logout")
with rejected: encrypt(key)
other.ask("C_Logout")
"""))

    def test_threads_need_a_lock_to_share_a_session(self):
        start = 'session.call("C_EncryptInit", ctypes.byref(ck.Mechanism(p.ECB)), key)\n'
        self.assertEqual(["shared-session"], self.warnings(start + """
def work():
    with rejected: encrypt(key)
in_threads(1, work)
"""))
        self.assertEqual([], self.warnings("""
lock = threading.Lock()
def work():
    with lock: encrypt(key)
in_threads(4, work)
""" + start + "with rejected: encrypt(key)"))

    def test_options_control_the_exit_status_and_the_warnings(self):
        def run(*options, status=0):
            done = self.estate.run("localhsm", "run", "--network", *options, "--",
                                   *self.application(SEARCHES + KEYS, status, HELPERS))
            return done.status, re.findall(r"\[([a-z-]+)\]: ", done.stderr)

        self.assertEqual((1, ["session-key-leak"]), run("--fail-on", "warning", "--no-warn", "repeated-search"))
        self.assertEqual((0, []), run("--fail-on", "warning", "--no-warn", "repeated-search",
                                      "--no-warn", "session-key-leak"))
        self.assertEqual((7, ["repeated-search", "session-key-leak"]), run("--fail-on", "warning", status=7))
        self.assertEqual((2, []), run("--no-warn", "search"))

    def test_fail_on_warning_does_not_pass_without_the_evidence(self):
        for damage in 'echo cut >>"$LOCALHSM_RUN_DIAGNOSTICS"', 'rm "$LOCALHSM_RUN_DIAGNOSTICS"':
            done = self.estate.run("localhsm", "run", "--network", "--fail-on", "warning", "--", "sh", "-c", damage)
            self.assertEqual(125, done.status, done.stderr)


if __name__ == "__main__":
    lab.main()
