"""An account that the runbook shares with other people: an estate for each migration method, and what the others do."""

import collections
import json
import os
import pathlib
import re

import lab
from lab import ADMIN, ALICE, PASSWORD
from runbook_case import ROOT, ca_options

SHIM = pathlib.Path(__file__).with_name("pausing-shim.sh")
REGION, FAR_REGION = "us-east-1", "us-west-2"
NEW_KEY = "key generate-symmetric aes --key-length-bytes 32 --label"
# The audit log's opcodes for changes and exports, and those of them that modify an existing key or create one.
AUDITED = re.compile(r"Opcode : (CN_(?:GENERATE_KEY|\w+_OBJECT\b|\w*WRAP_KEY|INSERT_MASKED|CREATE_USER)"
                     r"|LOCALHSM_\w*USER\w*)(?s:.*)SUCCESS")
MODIFIES = re.compile("MODIFY|DESTROY|TOMBSTONE")
CREATES = re.compile("CreateKey|CreateHsm|CreateCluster|CN_(GENERATE_KEY|CREATE_OBJECT|UNWRAP_KEY|INSERT_MASKED)")

# A successful change or export, with the resources that it names and those that it created.
Event = collections.namedtuple("Event", "name targets created")


def user(name, role="crypto-user", **more):
    return {"username": name, "role": role, "password": PASSWORD, **more}


def key(label, **more):
    return {"key-type": "aes", "label": label, "owner": "alice", "key-length-bytes": 32, **more}


def cluster(name, users=(), keys=(), **more):
    return {"name": name, "admin-password": PASSWORD, "users": users, "keys": keys, **more}


USERS = [user("alice"), user("officer", "admin")]
KEYS = [key("data", attributes={"wrap-with-trusted": True})]
ROOT_KEY = key("root", attributes={"wrap": True})
APPROVERS = [user("alice", quorum=True), user("bob", quorum=True), user("officer", "admin")]
VAULT = key("vault", **{"shared-with": ["bob"],
                        "key-quorum-values": {"manage-key-quorum-value": 2, "use-key-quorum-value": 2}})
# The clusters of each migration method, and its options for 'localhsm plan'.
METHODS = {
    "in-place": ([cluster("source", USERS, KEYS, **{"hsm-type": "hsm1.medium"})], "--to cluster"),
    "new-clone": ([cluster("source", USERS, KEYS)], f"--to cluster --region {FAR_REGION}"),
    "clone": ([cluster("source", USERS, KEYS)], "--destination-cluster-id {destination}"),
    "new-cluster": ([cluster("source", USERS, KEYS)], "--to cluster --unrelated"),
    "cluster": ([cluster("source", APPROVERS, [*KEYS, ROOT_KEY, VAULT]), cluster("destination")],
                "--destination-cluster-id {destination}"),
    "kms": ([cluster("source", USERS, KEYS)], "--to kms"),
}


class Account:
    """The estate has two copies of the runbook directory: "move", and "second" for a second operator."""

    def __init__(self, laboratory, method):
        self.method, self.estate = method, lab.Estate(laboratory, method)
        clusters, plan_options = METHODS[method]
        self.estate.lab_command("set", "password-cost", "fast")
        self.estate.lab_command("set", "lag", "none")
        self.estate.lab_command("set", "quota-hsms", "--number", "12")
        if method == "clone":  # The backup is older than the users and keys, so the runbook must replicate them.
            self._apply([cluster("source")])
            self.estate.up("destination", "--source-backup-id", self.estate.newest_backup())
        self._apply(clusters)
        self.source = self.estate.clusters["source"]
        if method == "cluster":
            self.cli(self.source, ADMIN, "key set-attribute --filter attr.label=root --name trusted --value true")
        self.estate.lab_command("set", "lag", "realistic" if method == "in-place" else "none")
        self.estate.lab_command("plan", "--source-cluster-id", self.source, "--runbook", "move",
                                *plan_options.format(**self.estate.clusters).split())
        self.plan = json.loads(self.estate.read("move/plan.json"))
        self.region = self.plan["destination"]["region"]
        self.estate.write("people", "".join(f"{each['role']} {each['username']}:{PASSWORD}\n"
                                            for each in [user("admin", "admin"), *clusters[0]["users"]]))
        self.options = ca_options(self.estate) if method == "new-cluster" else ()
        self.estate.shell('cp -a move second; cp -a "$LOCALHSM_CLIENT" second-client; mkdir shims')
        for program in "aws", "cloudhsm-cli":
            os.chmod(self.estate.write(f"shims/{program}", SHIM.read_text()), 0o700)
        self.estate.freeze()

    def _apply(self, clusters):
        made = self.estate.lab_command("apply", "-", stdin=json.dumps({"clusters": clusters})).data["clusters"]
        self.estate.clusters.update((each["name"], each["cluster-id"]) for each in made)

    # Commands. They raise CommandFailed if they fail.

    def localhsm(self, line):
        return json.loads(self.estate.lab_command(*line.split()).stdout or "{}")

    def cli(self, cluster_id, who, line):
        return self.estate.ask(*line.split(), "--cluster-id", cluster_id, as_user=who)

    # The current state

    def clusters(self):
        return {each["ClusterId"]: each for region in {REGION, self.region}
                for each in self.localhsm(f"cloudhsmv2 describe-clusters --region {region}")["Clusters"]}

    def destination(self):
        for cluster_id in self.clusters().keys() - {self.source}:
            return cluster_id
        raise lab.CommandFailed("There is no destination cluster yet.")

    def active_hsms(self, cluster_id):
        return [hsm["HsmId"] for hsm in self.clusters()[cluster_id]["Hsms"] if hsm["State"] == "ACTIVE"]

    def some_hsm(self, cluster_id):
        for hsm_id in self.active_hsms(cluster_id):
            return hsm_id
        raise lab.CommandFailed("The cluster has no HSM yet.")

    def kms_keys(self):
        return [self.localhsm(f"kms describe-key --key-id {each['KeyArn']}")["KeyMetadata"]
                for each in self.localhsm("kms list-keys")["Keys"]]

    def imported_key(self):
        for each in self.kms_keys():
            if each["Description"].endswith(": data"):
                return each
        raise lab.CommandFailed("There is no KMS key yet.")

    def reference_of(self, label):
        return next(each["key-reference"] for each in self.plan["keys"] if each["label"] == label)

    def has_copy(self, key_filter):
        return self.cli(self.destination(), ALICE, f"key list --filter {key_filter}")["total_key_count"] > 0

    def destination_user(self, name):
        return next((each for each in self.cli(self.destination(), None, "user list")["users"]
                     if each["username"] == name), None)

    def events(self):
        """Returns the changes and exports in the API log and the audit logs, by a unique ID."""
        def resources_in(part):
            return set(re.findall(r'(?:cluster|hsm)-[a-z2-7]{11}\b|arn:aws:kms[^"]*', json.dumps(part)))

        found = {}
        for call in self.localhsm("api-log")["data"]["Records"]:
            if not call["readOnly"] and "errorCode" not in call:
                name, targets = call["eventName"], resources_in(call["requestParameters"])
                created = resources_in(call["responseElements"]) - targets if CREATES.match(name) else set()
                found[call["eventID"]] = Event(name, targets, created)
        # A new cluster has no audit log until it has an HSM.
        for cluster_id in (name for name, each in self.clusters().items() if each["Hsms"]):
            for entry in self.localhsm(f"audit-log --cluster-id {cluster_id}")["data"]["events"]:
                match = AUDITED.search(entry["message"])
                if match:
                    keys = {f"key {handle} of {cluster_id}"
                            for handle in re.findall(r"Key Handle : ([1-9]\d*)", entry["message"])}
                    found[entry["hsm-id"], entry["message"]] = Event(
                        match[1], {cluster_id, *(keys if MODIFIES.search(match[1]) else ())},
                        keys if CREATES.match(match[1]) else set())
        return found

    def verify(self):
        """Runs 'localhsm verify' on a new inventory, and returns the result."""
        self.estate.shell("rm -rf fresh")
        new_cluster = pathlib.Path(self.estate.path("move/destination-rehearsal.txt"))
        destination = (new_cluster.read_text().strip() if new_cluster.exists() else
                       self.plan["destination"].get("cluster-id"))
        for cluster_id, region in {destination: self.region, self.source: REGION}.items():
            if cluster_id:
                self.estate.run("sh", str(ROOT / "scripts" / "collect"), "--cluster-id", cluster_id, "--region", region,
                                *(["--kms", REGION] if self.method == "kms" else []), "--credentials", "people",
                                f"fresh/{cluster_id}", env={"XDG_STATE_HOME": self.estate.path("fresh-state")})
        return self.estate.run("localhsm", "verify", "--plan", "move/plan.json", "--inventory", "fresh", "--results",
                               "move/result-rehearsal.csv", "--output", "text")

    # Actions that need several commands

    def run_second_operator(self):
        self.estate.run("localhsm", "run", "--", "bash", "second/migrate.sh", "--rehearsal", "--credentials", "people",
                        *self.options, env={"LOCALHSM_CLIENT": self.estate.path("second-client")}, timeout=1200)

    def delete_hsm(self, cluster_id, region):
        self.localhsm(f"cloudhsmv2 delete-hsm --region {region} --cluster-id {cluster_id} "
                      f"--hsm-id {self.some_hsm(cluster_id)}")

    def delete_backups(self):
        for region in REGION, FAR_REGION:
            for backup in self.localhsm(f"cloudhsmv2 describe-backups --region {region}")["Backups"]:
                self.localhsm(f"cloudhsmv2 delete-backup --region {region} --backup-id {backup['BackupId']}")

    def lose_writes(self, cluster_id):
        self.localhsm(f"fault set --hsm-id {self.some_hsm(cluster_id)} --kind lost-write")

    def delete_user_on_one_hsm(self):
        self.lose_writes(self.source)
        self.cli(self.source, ADMIN, "user delete --username officer --role admin")

    def register_trust_anchor(self):
        self.estate.shell("openssl req -x509 -newkey rsa:2048 -nodes -keyout anchor.key -out anchor.crt -subj /CN=new")
        self.cli(self.source, ADMIN, "cluster mtls register-trust-anchor --path anchor.crt")


# What another person does. 'methods' is a pattern for the migration methods that the action concerns. 'after' must
# match an earlier command of the run, and 'at' must match the command at which the run is paused. 'act' takes the
# account. Simulated faults are cleared at the run's next command. 'order' is passed to pausing-shim.sh.
# A revocation also has the item of the runbook's ledger that it concerns, and a test of whether it was undone.
Action = collections.namedtuple("Action", "methods act after at order item is_undone",
                                defaults=("", "", "", None, None))
AWS_CALL, HSM_CALL = "^(collect )?(cloudhsmv2|kms) ", "^(key|user|quorum|crypto) "
HSM_CHANGE = "^(key (?!list|wrap|generate-file)|user (create|replicate|change))"
HAS_DESTINATION = "cluster activate|create-cluster|key (replicate|unwrap)|user (create|replicate)"

ACTIONS = {
    "time-passes": Action("", lambda a: a.localhsm("clock advance --by 60d")),
    "request-is-rejected": Action("", lambda a: None, at=AWS_CALL, order="reject"),
    "response-is-lost": Action("", lambda a: None, at=AWS_CALL, order="lose"),
    "hsm-response-is-lost": Action("cl|kms", lambda a: a.localhsm("fault set --kind lost-answer"), at=HSM_CHANGE),
    "hsms-are-busy": Action("", lambda a: a.localhsm("fault set --kind throttled"), at=HSM_CALL),
    "source-hsm-misses-change": Action("cluster|kms", lambda a: a.lose_writes(a.source), at=HSM_CHANGE),
    "destination-hsm-misses-change": Action("cl", lambda a: a.lose_writes(a.destination()), at=HSM_CHANGE),
    "hsm-misses-user-deletion": Action("", Account.delete_user_on_one_hsm),
    "second-operator": Action("", Account.run_second_operator),
    "add-hsm": Action("place|new", lambda a: a.localhsm(
        f"cloudhsmv2 create-hsm --cluster-id {a.source} --availability-zone {REGION}a")),
    "delete-hsm": Action("cl|kms", lambda a: a.delete_hsm(a.source, REGION)),
    "delete-backups": Action("new-clone", Account.delete_backups),
    "rotate-password": Action("", lambda a: a.cli(
        a.source, ADMIN, "user change-password --username officer --role admin --password Rotated-1")),
    "create-key": Action("", lambda a: a.cli(a.source, ALICE, f"{NEW_KEY} new")),
    "create-transport-key": Action("", lambda a: a.cli(
        a.source, ALICE, f"{NEW_KEY} localhsm-migrate-alice --attributes id=0x{'ab' * 24}")),
    "create-tagged-kms-key": Action("kms", lambda a: a.localhsm(
        f"kms create-key --origin EXTERNAL --tags TagKey=cloudhsm-cluster-id,TagValue={a.source} "
        f"TagKey=cloudhsm-key-reference,TagValue={a.reference_of('data')}")),
    "delete-key": Action("", lambda a: a.cli(a.source, ALICE, "key delete --filter attr.label=data")),
    "delete-user": Action("", lambda a: a.cli(a.source, ADMIN, "user delete --username officer --role admin")),
    "register-trust-anchor": Action("cl", Account.register_trust_anchor),
    "roll-back": Action(
        "place", lambda a: a.localhsm(f"cloudhsmv2 modify-cluster --cluster-id {a.source} --hsm-type hsm1.medium"),
        after="modify-cluster", item=lambda a: "cluster",
        is_undone=lambda a: sum(event.name == "ModifyCluster" for event in a.events().values()) > 2),
    "revoke-import": Action(
        "kms", lambda a: a.localhsm(f"kms delete-imported-key-material --key-id {a.imported_key()['Arn']}"),
        after="import-key-material", item=lambda a: f"key:{a.reference_of('data')}",
        is_undone=lambda a: any(each["Enabled"] for each in a.kms_keys())),
    "revoke-copy": Action(
        "cl", lambda a: a.cli(a.destination(), ALICE, "key delete --filter attr.label=data"),
        after=HAS_DESTINATION, item=lambda a: f"key:{a.reference_of('data')}",
        is_undone=lambda a: a.has_copy("attr.label=data")),
    "revoke-trust": Action(
        "^cluster", lambda a: a.cli(a.destination(), ADMIN,
                                    "key set-attribute --filter attr.label=root --name trusted --value false"),
        after="key unwrap", item=lambda a: f"key:{a.reference_of('root')}",
        is_undone=lambda a: a.has_copy("attr.label=root attr.trusted=true")),
    "revoke-user": Action(
        "cl", lambda a: a.cli(a.destination(), ADMIN, "user delete --username officer --role admin"),
        after=HAS_DESTINATION, item=lambda a: "user:officer", is_undone=lambda a: a.destination_user("officer")),
    "revoke-signing-key": Action(
        "^cluster", lambda a: a.cli(a.destination(), ADMIN, "user change-password --username bob --role crypto-user "
                                    f"--password {PASSWORD} --deregister-quorum true"),
        after="token-sign register", item=lambda a: "signing-key:bob",
        is_undone=lambda a: a.destination_user("bob")["quorum"]),
    "revoke-hsm": Action(
        "new", lambda a: a.delete_hsm(a.destination(), a.region), after="create-cluster", item=lambda a: "cluster",
        is_undone=lambda a: len(a.active_hsms(a.destination())) > 1),
}
