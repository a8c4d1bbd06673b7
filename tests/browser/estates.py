"""Functions that set up clusters, keys, and faults for the browser tests and the screenshots."""

import contextlib
import json
import pathlib
import subprocess

from lab import LOGIN_ALICE, PASSWORD

COLLECT = str(pathlib.Path(__file__).resolve().parents[2] / "scripts" / "collect")


@contextlib.contextmanager
def serve(estate, *options, env=None):
    """Runs `localhsm serve` and yields the process. Its 'endpoint' and 'page' attributes are the URLs that it printed.
    """
    with subprocess.Popen([estate.lab.program("localhsm"), "serve", "--port", "0", *options],
                          env=estate.environment(env or {}), stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                          encoding="utf-8") as server:
        try:
            server.endpoint = server.stdout.readline().strip()
            server.page = server.stderr.readline().strip().removeprefix("Status page: ")
            assert server.endpoint, server.page
            yield server
        finally:
            server.terminate()


def control(estate, *words):
    return estate.lab_command("cloudhsmv2", *words).answer


def hsms_of(estate, cluster):
    found = control(estate, "describe-clusters", "--filters", f"clusterIds={cluster}")["Clusters"][0]["Hsms"]
    return [hsm["HsmId"] for hsm in found]


def name(estate, cluster, text, *options):
    tags = json.dumps([{"Key": "Name", "Value": text}])
    estate.lab_command("cloudhsmv2", "tag-resource", "--resource-id", cluster, "--tag-list", tags, *options)


def set_fault(estate, hsm, kind):
    estate.lab_command("fault", "set", "--hsm-id", hsm, "--kind", kind)


def begin_joining(estate, cluster):
    """Starts creating an HSM, and returns its ID. The HSM remains in progress because simulated delays are on."""
    estate.lab_command("set", "lag", "realistic")
    return control(estate, "create-hsm", "--cluster-id", cluster, "--availability-zone", "us-east-1a")["Hsm"]["HsmId"]


def write_documents(estate):
    """Plans a migration to a clone and writes the HTML reports. Returns a dict from command name to report path."""
    blue = estate.clusters["source"]
    estate.lab_command("set", "journal", "on")
    green = estate.up("copy", "--source-backup-id", estate.newest_backup())["cluster-id"]
    both = "--source-cluster-id", blue, "--destination-cluster-id", green
    estate.lab_command("plan", *both, "--runbook", "move")
    estate.write("people", f"admin admin:{PASSWORD}\ncrypto-user alice:{PASSWORD}\n")
    estate.run("localhsm", "run", "--", "sh", COLLECT, "--cluster-id", blue, "--cluster-id", green,
               "--credentials", "people", "lists")
    commands = {"status": ["--all"], "report": ["--all"], "plan": both, "check": [],
                "verify": ["--plan", "move/plan.json", "--inventory", "lists"]}
    return {command: estate.write(f"{command}.html", estate.run("localhsm", command, *words, "--output", "html").stdout)
            for command, words in commands.items()}


def open_unfolded(browser, path):
    browser.open("file://" + path)
    browser.value("document.querySelectorAll('details').forEach(fold => fold.open = true)")


def make_keys(estate, labels):
    lines = [f"key generate-symmetric aes --label {label} --key-length-bytes 16" for label in labels]
    result = estate.session(LOGIN_ALICE, *lines, timeout=600, check=True)
    assert result.stdout.count('"error_code": 0') == len(lines) + 1, result.stdout[-2000:]
