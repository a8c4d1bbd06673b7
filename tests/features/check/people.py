"""Simulates the users of a generated cluster: what they know and intend, and how they log in and run commands."""

import base64
import contextlib
import dataclasses
import functools
import itertools
import json
import os
import re
import select
import shutil
import subprocess

import recipes
from checking import repair_of, role_of
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import padding, utils
from lab import PASSWORD

PATIENCE = 120  # The number of seconds to wait for a session's response.
FIRST_KEY, OTHER_KEY = "admin", "officer1"  # The names of two private keys in tests/lib/keys.
# This shell function adds --password to the commands that would otherwise prompt for a password.
TYPIST = """cloudhsm-cli() {
    case "$1 $2" in
    "user create" | "user change-password") [[ $* == *--password* ]] || set -- "$@" --password "$P" ;;
    esac
    command cloudhsm-cli "$@"
}
"""


@functools.cache
def private_key(name):
    with open(os.path.join(recipes.KEYS, f"{name}.key"), "rb") as file:
        return serialization.load_pem_private_key(file.read(), None)


def sign(key, digest):
    signature = private_key(key).sign(base64.b64decode(digest), padding.PKCS1v15(), utils.Prehashed(hashes.SHA256()))
    return base64.b64encode(signature).decode()


@dataclasses.dataclass
class Person:
    """A user, with all the passwords and signing keys that the user has had, newest first."""

    passwords: list = dataclasses.field(default_factory=lambda: [PASSWORD])
    keys: list = dataclasses.field(default_factory=list)
    has_had_mfa: bool = False
    is_wanted: bool = True


@dataclasses.dataclass
class Key:
    owner: str
    users: set  # Every user who has ever had access to the key.
    has_quorum: bool
    # Maps attribute names to their intended values, and usernames to whether the key should be shared with them.
    wanted: dict = dataclasses.field(default_factory=dict)
    is_wanted: bool = True


@dataclasses.dataclass
class Knowledge:
    """The users' record of the changes that they have made successfully."""

    people: dict
    keys: dict = dataclasses.field(default_factory=dict)  # Maps key references to Key objects.
    quorum: dict = dataclasses.field(default_factory=dict)
    # Each entry is (owner, payload key label, wrapping key label).
    exports: list = dataclasses.field(default_factory=list)
    store: str = None
    kms_key: str = None
    has_deleted_hsms: bool = False

    def of_role(self, role):
        return [name for name in self.people if role_of(name) == role and name != "kmsuser"]


class Session:
    """An interactive cloudhsm-cli session. If the client can't connect, every command fails."""

    def __init__(self, estate, known):
        self.estate, self.known, self.name = estate, known, None
        self.process = subprocess.Popen([estate.lab.program("cloudhsm-cli"), "interactive"], cwd=estate.work,
                                        env=estate.environment(), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                        stderr=subprocess.PIPE, bufsize=0, start_new_session=True)

    def __enter__(self):
        return self

    def __exit__(self, *unused):
        self.process.communicate()

    def write(self, line):
        with contextlib.suppress(BrokenPipeError):
            self.process.stdin.write(line.encode() + b"\n")

    def has_answer(self, seconds):
        return bool(select.select([self.process.stdout], [], [], seconds)[0])

    def ask(self, line=None):
        """Sends a command, and returns the response data, or None if the command fails."""
        if line is not None:
            self.write(line)
        text = b""
        while not text.endswith(b"\n}\n"):
            ready, _, _ = select.select([self.process.stdout, self.process.stderr], [], [], PATIENCE)
            assert ready, f"no answer to {line}"
            more = ready[0].read(1 << 16)
            if ready[0] is self.process.stdout:
                text += more
            # An invalid command, or one that can't reach any HSM, prints an error message instead of JSON.
            if not more or re.search(rb"(?m)^[Ee]rror: ", more):
                return None
        answer = json.loads(text)
        return answer["data"] if answer["error_code"] == 0 else None

    def sign_challenges(self, key):
        file = json.loads(self.estate.read("challenges"))
        for token in file["tokens"]:
            token["signed"] = sign(key, token["unsigned"])
        self.estate.write("challenges", json.dumps(file))

    def challenged(self, line, key, *replies):
        """Runs a command that prompts for signed tokens, signs them with 'key', and then enters the 'replies'."""
        with contextlib.suppress(FileNotFoundError):
            os.remove(self.estate.path("challenges"))
        self.write(f"{line} --token challenges")
        while not os.path.exists(self.estate.path("challenges")):
            if self.has_answer(0.002):
                return self.ask()
        self.sign_challenges(key)
        return self.ask("\n".join(("", *replies)))

    def login_with(self, name, password):
        if self.name:
            self.ask("logout")
        person, line = self.known.people[name], f"login --username {name} --role {role_of(name)} --password {password}"
        is_in = self.ask(line) if not person.has_had_mfa else any(
            self.challenged(f"{line} mfa-token-sign", key) for key in person.keys)
        self.name = name if is_in else None
        return bool(is_in)

    def login(self, name):
        """Tries to log in up to four times, because the client picks a random HSM that might not have the user.

        More attempts could lock the user out if the password is wrong.
        """
        passwords = self.known.people[name].passwords
        return any(self.login_with(name, password) for password in (passwords * 4)[:4])

    def approved(self, line, service, names, selector=""):
        """Runs a command with approvals from each possible set of signers, largest first, until it succeeds.

        The word TEAM in the command line is replaced with the number of the attempt.
        """
        choices = [[(name, key) for key in self.known.people[name].keys] + [None] for name in names]
        teams = sorted(([each for each in team if each] for team in itertools.product(*choices)), key=len, reverse=True)
        for number, team in enumerate(team for team in teams if len(team) > 1):
            if not selector:
                self.ask("quorum token-sign delete --scope user")
            if not self.ask(f"quorum token-sign generate --service {service} --token token {selector}"):
                return None
            file = json.loads(self.estate.read("token"))
            file["signatures"] = [{"username": name, "role": role_of(name), "signature": sign(key, file["token"])}
                                  for name, key in team]
            self.estate.write("token", json.dumps(file))
            if data := self.ask(f"{line.replace('TEAM', str(number))} --approval token"):
                return data
        return None

    def as_admin(self, line, service):
        return self.ask(line) or self.approved(line, service, self.known.of_role("admin"))

    def on_key(self, line, service, reference):
        key = self.known.keys[reference]
        return self.ask(line) or (key.has_quorum and self.approved(line, service, sorted(key.users),
                                                                   f"--filter key-reference={reference}"))

    def register(self, key):
        if not self.ask("quorum token-sign generate --service registration --token challenges"):
            return None
        self.sign_challenges(key)
        return self.ask(f"user change-quorum token-sign register --public-key {key}.pub --signed-token challenges")


class State:
    """A snapshot of the estate and the client configuration."""

    numbers = itertools.count()

    def __init__(self, estate):
        self.estate, self.place = estate, os.path.join(estate.dir, "states", str(next(self.numbers)))
        os.makedirs(self.place)
        shutil.copytree(estate.home, f"{self.place}/home")
        shutil.copy(estate.config_path(), f"{self.place}/config")

    def restore(self):
        shutil.rmtree(self.estate.home)
        shutil.copytree(f"{self.place}/home", self.estate.home)
        shutil.copy(f"{self.place}/config", self.estate.config_path())


def subject_of(command):
    words = command.split()
    return words[words.index("--username") + 1] if "--username" in words else None


def type_once(estate, known, finding, password):
    """Runs a finding's repair command once, as the user that the finding names, and returns whether it succeeded.

    If the command sets a password, it uses the affected user's current password.
    """
    command, name = repair_of(finding), finding.get("run-as")
    new = known.people.get(subject_of(command), Person()).passwords[0]
    if "session-command" not in finding:
        login = {"CLOUDHSM_ROLE": role_of(name), "CLOUDHSM_PIN": f"{name}:{password}"} if name else {}
        return estate.run("bash", "-c", TYPIST + command, env={"P": new, **login}).status == 0
    if command.startswith(("user create", "user change-password")):
        command += f" --password {new}"
    with Session(estate, known) as session:
        if not session.login_with(name, password):
            return False
        if "approval" not in finding:
            return bool(session.ask(command))
        barred = set(re.findall(r"Don't ask user (\w+) to approve", finding["message"]))
        if role_of(name) == "admin":
            # A rejected token still changes the HSMs that require no approval. Like a real operator, ask
            # only the admins who have a signing key.
            registered = {user["username"] for user in session.ask("user list")["users"] if user["quorum"]}
            signers = registered.intersection(known.of_role("admin")) - barred
            return bool(session.approved(command, finding["approval"], sorted(signers)))
        reference = finding["key-reference"]
        signers = known.keys[reference].users - barred
        return bool(session.approved(command, finding["approval"], sorted(signers),
                                     f"--filter key-reference={reference}"))


def follow(estate, known, finding):
    """Runs a finding's repair command, and returns whether it succeeded. Retries, because logins go to random HSMs."""
    name = finding.get("run-as")
    if not name:
        return type_once(estate, known, finding, None)

    def insist(*passwords):
        before = State(estate)
        for password in passwords * 16:
            if type_once(estate, known, finding, password):
                return True
            before.restore()
        return False

    newest, *older = known.people.setdefault(name, Person()).passwords
    if subject_of(repair_of(finding)) == name:
        for password in older:
            insist(password)
    has_worked = insist(newest, *older)
    if has_worked and subject_of(repair_of(finding)):
        known.people.setdefault(subject_of(repair_of(finding)), Person())
    return has_worked
