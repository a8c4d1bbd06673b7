#!/usr/bin/env python3
"""Prints how long requests to localhsm serve take, and what happens with many: see docs/performance.md."""

import base64
import http.client
import json
import os
import subprocess

from lab import Lab

REQUESTS, BESIDE = os.environ["LOCALHSM_TEST_REQUESTS"], os.environ["LOCALHSM_TEST_BESIDE"]
COUNT, MANY, CLIENTS = 2000, 100000, 32
HEADERS = {"Authorization": "AWS4-HMAC-SHA256 Credential=test/20260101/us-east-1/kms/aws4_request"}


def kms(port, operation, **members):
    end = http.client.HTTPConnection("127.0.0.1", port)
    end.request("POST", "/", json.dumps(members), {**HEADERS, "X-Amz-Target": f"TrentService.{operation}"})
    return json.loads(end.getresponse().read())


def request(port, operation, count, **members):
    """A client that has started."""
    return subprocess.Popen([REQUESTS, str(port), f"TrentService.{operation}", json.dumps(members), str(count)],
                            stdout=subprocess.PIPE, encoding="utf-8")


def microseconds(client):
    said, _ = client.communicate()
    if client.returncode != 0:
        raise SystemExit("a request has failed")
    return float(said)


def memory(process):
    """Resident, in KiB."""
    with open(f"/proc/{process.pid}/status", encoding="utf-8") as file:
        return int(next(line for line in file if line.startswith("VmRSS")).split()[1])


def main():
    with Lab() as lab:
        estate = lab.estate("none")
        server = subprocess.Popen([os.path.join(lab.bin, "localhsm"), "serve", "--port", "0"],
                                  env=estate.environment(), stdout=subprocess.PIPE, encoding="utf-8")
        port = int(server.stdout.readline().rpartition(":")[2])
        signing = kms(port, "CreateKey", KeySpec="ECC_NIST_P256", KeyUsage="SIGN_VERIFY")["KeyMetadata"]["KeyId"]
        key = kms(port, "CreateKey")["KeyMetadata"]["KeyId"]
        sign = {"KeyId": signing, "Message": "bQ==", "SigningAlgorithm": "ECDSA_SHA_256"}
        encrypt = {"KeyId": key, "Plaintext": base64.b64encode(bytes(1024)).decode()}
        print("| Request | localhsm | OpenSSL alone |\n| --- | --- | --- |")
        for what, operation, members, alone in (("Sign, P-256", "Sign", sign, "ecdsa"),
                                                ("Encrypt 1 KiB", "Encrypt", encrypt, "gcm")):
            bare = subprocess.run([BESIDE, "evp", alone, str(COUNT)], check=True, capture_output=True).stdout
            took = microseconds(request(port, operation, COUNT, **members))
            print(f"| {what} | {took:.0f} µs | {float(bare):.0f} µs |", flush=True)
        crowd = [request(port, "Encrypt", COUNT // 10, **encrypt) for _ in range(CLIENTS)]
        print(f"{CLIENTS} clients at once: {max(map(microseconds, crowd)):.0f} µs each")
        before = memory(server)
        microseconds(request(port, "Encrypt", MANY, **encrypt))
        print(f"Memory: {before} KiB, and {memory(server)} KiB after {MANY} requests")
        server.terminate()
        server.wait()


if __name__ == "__main__":
    main()
