#!/usr/bin/env python3
"""Runs the AWS recipe of docs/parity.md under 'localhsm run --strict --fresh', beside a cluster that must survive.

Each block runs in a new shell. The AWS CLI is the substitute in tests/lib/bin, because Debian 12's has no --mode.
"""

import json
import os
import shutil

import lab
import markdown
import probing
from lab import PASSWORD, Estate, LabTest

PAGE = "docs/parity.md"
# The names under which the recipe's blocks are saved, in the order of the page.
BLOCKS = "prepare", "cluster", "hsm", "activate", "configure", "record", "key", "outage", "delete"
# sudo runs localhsm's configure programs, and turns the firewall rule into a fault. aws reports a failure after the
# operation in $FAIL_AFTER, which makes a block fail while that operation is in progress. With $NO_WAIT, a
# call of sleep fails the test.
STAND_INS = {
    "sudo": """case "$1 $2" in
        'iptables -I') localhsm fault set --kind unreachable --cluster-id "$(cat cluster-id)" ;;
        'iptables -D') localhsm fault clear >/dev/null ;;
        *) "${1#/opt/cloudhsm/bin/}" "${@:2}" ;;
        esac""",
    "aws": 'PATH=${PATH#*:}; aws "$@" && [[ $2 != "$FAIL_AFTER" ]]',
    "sleep": """[[ -z $NO_WAIT ]] || { touch ~/waited; exit 1; }
        [[ $1 == 10 ]] || localhsm clock advance --by "$1s" >/dev/null""",
}
SESSION = f"""set -eu
export HOME=$PWD PATH=$PWD/bin:$PATH probe_region=us-east-1 probe_subnet=subnet-0000000000000001a
save() {{
    localhsm cloudhsmv2 describe-clusters --query Clusters >"$1-clusters"
    localhsm cloudhsmv2 describe-backups --query Backups >"$1-backups"
}}
steps() {{ for block; do bash "$block"; done; }}
fails() {{ ! bash "$1"; }}
delete() {{ env -u probe_region -u probe_subnet AWS_REGION=eu-west-1 bash delete >deleted; }}
LOCALHSM_CLIENT=$PWD/other-client localhsm up --admin-password '{PASSWORD}'
localhsm clock advance --by 5m
save before
eval "$1"
localhsm clock advance --by 5m
save after
"""


class RecipeTest(LabTest):
    def setUp(self):
        self.estate = estate = Estate(self.lab, self.id())
        blocks = markdown.blocks(PAGE)
        for name, block in zip(BLOCKS, (block for block in blocks if block.not_run), strict=True):
            estate.write(name, "\n".join(block.lines).replace('$rule" 120', '$rule" 0') + "\n")
        experiment, = (block for block in blocks if block.lines[0].startswith("cat >outage.py"))
        estate.shell("\n".join(experiment.lines))
        shutil.copy(probing.PROBE, estate.work)
        os.mkdir(estate.path("bin"))
        for name, code in STAND_INS.items():
            os.chmod(estate.write(f"bin/{name}", f"#!/bin/bash\n{code}\n"), 0o755)

    def follow(self, commands):
        """Runs the commands, and checks that the other cluster is unchanged. Returns the new clusters and backups."""
        self.estate.lab_command("run", "--strict", "--fresh", "--fail-on", "never", "--", "bash", "-c", SESSION, "bash",
                                commands, env={"MODULE": os.environ["LOCALHSM_TEST_PKCS11"]}, timeout=600)
        self.assertFalse(os.path.exists(self.estate.path("waited")), "a block waited for a state that can't come")
        created = []
        for kind in "clusters", "backups":
            before, after = (json.loads(self.estate.read(f"{time}-{kind}")) for time in ("before", "after"))
            other = before[0]["ClusterId"]
            self.assertEqual([each for each in after if each["ClusterId"] == other], before)
            created.append([each for each in after if each["ClusterId"] != other])
        return created

    def follow_and_delete(self, commands):
        clusters, backups = self.follow(f"{commands}; delete")
        cluster = self.estate.read("localhsm-probe/cluster-id").decode().strip()
        self.assertEqual([each for each in clusters if each["State"] != "DELETED"], [])
        self.assertLessEqual({backup["BackupState"] for backup in backups}, {"PENDING_DELETION"})
        self.assertEqual(self.estate.read("deleted").decode().splitlines()[-1], f"HSMs remaining in {cluster}: none")

    def test_whole_recipe(self):
        self.follow_and_delete("""steps prepare cluster hsm activate configure record key
            fails record
            cp outage.py localhsm-probe
            LOCALHSM_PKCS11_MODULE=$MODULE steps outage""")
        recording = probing.Recording(self.estate.read("localhsm-probe/recording.jsonl").decode())
        self.assertEqual((recording.header["level"], recording.header["hsms"], recording.end["left"]), (2, 1, []))
        self.assertRegex(self.estate.read("localhsm-probe/outage.txt").decode(),
                         r"^(before: .* works\n){2}(during: .* CKR_.*\n){2}after: ")

    def test_deletion_while_the_cluster_is_being_created(self):
        self.follow_and_delete("steps prepare; FAIL_AFTER=create-cluster fails cluster")

    def test_deletion_while_the_hsm_is_being_created(self):
        self.follow_and_delete("steps prepare cluster; FAIL_AFTER=create-hsm fails hsm")

    def test_deletion_while_the_cluster_is_being_initialized(self):
        self.follow_and_delete("steps prepare cluster hsm; FAIL_AFTER=initialize-cluster fails activate")

    def test_repeated_blocks_create_one_cluster_and_one_hsm(self):
        self.follow_and_delete("""steps prepare cluster hsm prepare cluster hsm
            (. localhsm-probe/common.sh; field_is '.Hsms | length' 1)
            FAIL_AFTER=initialize-cluster fails activate
            steps activate activate
            NO_WAIT=1 steps cluster hsm
            delete""")

    def test_starting_again_after_the_deletion(self):
        self.follow_and_delete("""steps prepare cluster
            delete
            for block in cluster hsm activate; do NO_WAIT=1 fails $block; done
            mv localhsm-probe localhsm-probe.1
            steps prepare cluster""")

    def test_deletion_fails_if_the_cluster_is_not_found(self):
        self.follow_and_delete("""steps prepare cluster
            echo eu-west-1 >localhsm-probe/region
            fails delete
            echo us-east-1 >localhsm-probe/region""")

    def test_nothing_happens_without_a_subnet(self):
        self.assertEqual(self.follow(f"""unset probe_subnet
            fails delete
            steps prepare
            for block in {' '.join(BLOCKS[1:])}; do fails $block; done
            : >localhsm-probe/cluster-id
            fails delete"""), [[], []])


if __name__ == "__main__":
    lab.main()
