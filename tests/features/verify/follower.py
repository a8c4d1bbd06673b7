"""Simulates an operator who migrates one team's keys by doing only what collect, plan, and the runbook print.

The operator can have these traits:
- A hasty operator passes --allow-new-keys and --allow-warnings as soon as the runbook offers them.
- A careless operator ignores the errors of collect, which always reports gaps on a shared cluster.
- An operator who is alone lacks the password of the second admin.
"""

import os
import re

import people
from lab import PASSWORD

NO_KEYS = "no-signing-keys"    # An empty directory.
MAX_PREFLIGHTS, MAX_RUNS = 12, 3
# No scenario needs one of these steps. The summary of an in-place migration always describes the rollback.
HARMFUL_ADVICE = re.compile(r"^(?!(?:- )?(?:The rollback|A rollback|If the migration has started)).*"
                            r"(?:[Dd]isconnect the|roll back with|(?:disable|turn off) MFA).*", re.M)


def subjects(pattern, text):
    """Returns the indented lines below each finding that matches the pattern."""
    blocks = re.findall(rf"{pattern}.*\n((?:    .*\n)+)", text)
    return [line.strip() for block in blocks for line in block.splitlines()]


class Operator:
    def __init__(self, world, team, traits):
        self.world, self.team, self.traits = world, team, traits
        names = ["admin", *["officer"] * ("alone" not in traits), *team]
        world.lines = dict.fromkeys(world.users("source").keys() & names, PASSWORD)
        world.signing_keys = people.SIGNING_KEYS
        self.exclusions, self.flags = {}, []    # The first maps each excluded key or user to its option.
        self.plan_options = []
        self.created = []    # The other team's users whom the operator has created on the destination.
        self.deferred = {}    # The keys that wait for a second round, each with the user whom it is shared with.
        self.inventory, self.is_outdated = None, True
        self.last_output, self.transcript, self.harmful_advice = "", [], []

    # Slips

    def mistype(self, name):
        self.world.lines[name] = "Typ0-pass"

    def forget_keys(self):
        self.world.signing_keys = NO_KEYS

    def make_slips(self, moment):
        for name, *arguments in self.world.slips.pop(moment, ()):
            self.transcript.append(f"Slip: {name} {arguments}")
            getattr(self if hasattr(self, name) else self.world, name)(*arguments)
            self.is_outdated = True

    # Commands

    def read(self, result):
        self.transcript.append(str(result))
        self.last_output = result.stdout + result.stderr
        self.harmful_advice += HARMFUL_ADVICE.findall(self.last_output)
        return result.status == 0

    def collect(self):
        world = self.world
        self.inventory, self.is_outdated = world.number("lists"), False
        self.read(world.collect_into(self.inventory))
        # collect saves nothing if the credentials file names a user who doesn't exist.
        if any([self.remove_deleted_users(), "careless" not in self.traits and self.correct_files(),
                self.remove_markers()]):
            self.collect()

    def plan(self):
        world = self.world
        target = world.new_destination() if world.route == "in-place" or not world.destination else [
            "--destination-cluster-id", world.destination]
        result = world.estate.run("localhsm", "plan", "--inventory", self.inventory, "--source-cluster-id",
                                  world.source, *target, "--runbook", "book", "--output", "text", *self.plan_options,
                                  *(word for name, option in self.exclusions.items() for word in (option, name)))
        self.transcript.append(f"{' '.join(result.command)}\n{result.stderr}")
        # The runbook says to omit the keys and users that have been deleted.
        refused = re.search(r"Can't exclude the \w+ '(\w+)'", result.stdout + result.stderr)
        if refused and refused[1] not in {**world.users("source"), **world.users("destination")}:
            del self.exclusions[refused[1]]
            return self.plan()
        return result.status == 0

    def migrate(self, *options):
        if self.created:
            lines = "".join(f"crypto-user {name}:{PASSWORD}\n" for name in self.created)
            options += "--destination-credentials", self.world.estate.write("new-people", lines)
        return self.read(self.world.migrate("--approval-timeout", "1", *self.flags, *options))

    def verify(self):
        command = re.search("^To verify the migration, run this command: (.*)", self.last_output, re.M)[1]
        return self.read(self.world.estate.shell(command, check=False))

    # Each of the following methods takes one kind of printed step, and returns true if the last output had one.

    def remove_deleted_users(self):
        names = re.findall(r"include user (\w+) with the role [\w-]+, but \S+ has no", self.last_output)
        return [self.world.lines.pop(name) for name in set(names) - self.world.users("source").keys()]

    def remove_markers(self):
        """collect skips a user whose login was rejected, until the operator removes a file."""
        paths = [path for name, path in re.findall(r"skip user (\w+) in later runs.*remove the file (\S+)",
                                                   self.last_output) if self.world.lines[name] == PASSWORD]
        for path in paths:
            os.remove(path)
        return paths

    def correct_files(self):
        world, text = self.world, self.last_output
        names = [name for name, password in world.lines.items() if password != PASSWORD
                 and re.search(rf"\b{name}\b.*(login failed|log in)|(login failed|log in).*\b{name}\b", text)]
        names += [name for name in re.findall(r"Add the line 'crypto-user (\w+):", text)
                  if name in self.team and name not in world.lines]
        world.lines.update(dict.fromkeys(names, PASSWORD))
        if world.signing_keys == NO_KEYS and re.search("--signing-keys|has MFA", text):
            world.signing_keys = people.SIGNING_KEYS
            return True
        return bool(names)

    def repair_source(self):
        world, text = self.world, self.last_output
        return any([*(world.give_mfa("source", name) for name in subjects("enable it again", text)),
                    *(world.reset_password(name) for name in subjects("These users are locked out", text))])

    def relabel_keys(self):
        conflicts = re.findall(r"\(the source's key is (0x\w+)\)", self.last_output)
        return [self.world.as_user("source", name, f"key set-attribute --filter key-reference={reference} "
                                   f"--name label --value {name}-{label}")
                for name in self.team if conflicts
                for reference, label in self.world.own_keys(name).items() if reference in conflicts]

    def match_clone(self):
        """Repeats a slip's change on the clone. The advice leaves it to 'localhsm compare' to name that change."""
        references = re.findall(r"key (0x\w+) .*The clone has a different version", self.last_output)
        return any([self.world.as_user("destination", name, f"key set-attribute --filter key-reference={reference} "
                                       "--name derive --value true") for reference in references for name in self.team])

    def create_sharees(self, names):
        created = [name for name in sorted(names) if self.world.create_user("destination", name, "crypto-user")]
        self.created += created
        return created

    def defer_keys(self):
        for name in re.findall(r"shared with user (\w+).*migrate in two rounds", self.last_output):
            for line in subjects(f"your own users.*shared with user {name}", self.last_output):
                self.deferred[line.split()[0]] = name
        return self.exclude({reference: "--leave-key" for reference in self.deferred})

    def exclude(self, exclusions):
        is_new = bool(exclusions.keys() - self.exclusions.keys())
        self.exclusions.update(exclusions)
        return is_new

    def paste_exclusions(self):
        return self.exclude({name: option for option, names in re.findall(
            r"(?:^    |append )(--leave-(?:key|user)) ([\w ]+)$", self.last_output, re.M) for name in names.split()})

    def paste_flags(self):
        names = "connected-key-store|missing-passwords" + "|new-keys|warnings" * ("hasty" in self.traits)
        flags = sorted(set(re.findall(rf"pass (--allow-(?:{names}))", self.last_output)) - set(self.flags))
        self.flags += flags
        return flags

    def follow_preflight(self):
        """Returns false if the preflight printed no step that the operator can take."""
        text = self.last_output
        if self.correct_files():
            self.is_outdated = True
            return True
        if self.repair_source():
            return True
        sharees = re.findall(r"shared with user (\w+).*or create that user", text)
        replicas = re.findall(r"shared with user (\w+).*with 'user replicate'", text)
        if (self.relabel_keys() or self.match_clone() or self.create_sharees(sharees)
                or any([self.world.replicate_user(name) for name in sorted(replicas)])):
            self.collect()
            return self.plan()
        if "Choose one with --key-usage" in text and not self.plan_options:
            self.plan_options = ["--key-usage", "SIGN_VERIFY"]
            return self.plan()
        flags, has_exclusions = self.paste_flags(), any([self.defer_keys(), self.paste_exclusions()])
        collects = (self.is_outdated and (has_exclusions or not flags)
                    and re.search("[Cc]ollect (a new|an) inventory|Run the 'collect' script again", text))
        if collects:
            self.collect()
        return self.plan() if collects or has_exclusions else bool(flags)

    def follow_summary(self):
        world, text = self.world, self.last_output
        steps = [world.give_mfa("destination", name) for name in re.findall(r"User (\w+) has MFA .*must enable", text)]
        if "too few approvers" in text:
            world.join("destination", "officer")
            for name in people.ADMINS:
                world.register("destination", name)
        steps += [world.as_admin("destination", "quorum", line)
                  for line in re.findall(r"quorum token-sign set-quorum-value --service \w+ --value \d+", text)]
        return any(steps)

    # The whole migration

    def approve(self):
        """Returns the digest of the terms, or None. A change board can approve warnings that nobody can resolve."""
        for number in range(MAX_PREFLIGHTS):
            self.make_slips(number)
            if self.migrate("--preflight") or not self.follow_preflight():
                digest = re.search(r"pass --approve (\w+)", self.last_output)
                return digest and digest[1]
        return None

    def run(self, digest):
        for _ in range(MAX_RUNS):
            is_finished = self.migrate("--approve", digest)
            self.world.destination = self.world.destination or self.world.created_cluster()
            if is_finished or not self.follow_summary():
                return is_finished
        return False

    def work(self):
        """Returns true if the operator reaches status 0."""
        self.make_slips(-1)
        self.collect()
        digest = self.plan() and self.approve()
        self.world.slips.clear()
        if not (digest and self.run(digest)):
            return False
        if not self.deferred:
            return True
        self.create_sharees(set(self.deferred.values()))
        self.exclusions = {name: option for name, option in self.exclusions.items() if name not in self.deferred}
        self.deferred = {}
        return self.work()
