#!/usr/bin/python3
"""Measures the request latency of 'localhsm serve', and its behavior under load. See docs/design/performance.md."""

import base64
import concurrent.futures
import json
import os
import statistics
import subprocess
import tempfile
import threading
import time

import cbor2

from lab import Lab
from serving import HEADERS, call, connect, kms, serve

REQUESTS, BESIDE = os.environ["LOCALHSM_TEST_REQUESTS"], os.environ["LOCALHSM_TEST_BESIDE"]
COUNT, MANY, CLIENTS, CONNECTIONS = 2000, 100000, 32, 800
BLOBS = "Message", "Plaintext"


def in_json(operation, members):
    body = json.dumps(members).encode()
    return "/", f"X-Amz-Target: TrentService.{operation}\r\nContent-Type: application/x-amz-json-1.1", body


def in_cbor(operation, members):
    body = cbor2.dumps({name: base64.b64decode(value) if name in BLOBS else value for name, value in members.items()})
    return (f"/service/TrentService/operation/{operation}",
            "Smithy-Protocol: rpc-v2-cbor\r\nContent-Type: application/cbor", body)


def request(port, operation, count, protocol=in_json, **members):
    """Starts a client process that sends the request 'count' times, and returns the process."""
    path, headers, body = protocol(operation, members)
    with tempfile.TemporaryFile() as file:
        file.write(f"POST {path} HTTP/1.1\r\nHost: localhost\r\nAuthorization: {HEADERS['Authorization']}\r\n"
                   f"{headers}\r\nContent-Length: {len(body)}\r\n\r\n".encode() + body)
        file.seek(0)
        return subprocess.Popen([REQUESTS, str(port), str(count)], stdin=file, stdout=subprocess.PIPE, encoding="utf-8")


def microseconds(client):
    said, _ = client.communicate()
    if client.returncode != 0:
        raise SystemExit("a request has failed")
    return float(said)


def memory(process, kind="VmRSS"):
    """Returns a process's resident memory in KiB. Pass kind="VmHWM" for the peak."""
    with open(f"/proc/{process.pid}/status", encoding="utf-8") as file:
        return int(next(line for line in file if line.startswith(kind)).split()[1])


def processor_time(process):
    """Returns the CPU time of all of a process's threads, in microseconds."""
    return time.clock_gettime(~process.pid << 3 | 2) * 1e6  # This computes the same clock ID as clock_getcpuclockid(3).


def median_with_pauses(port, members):
    """Returns the median latency in microseconds when the client pauses, so that each request wakes the server."""
    end, times = connect(port), []
    for _ in range(COUNT // 10):
        time.sleep(0.002)
        start = time.perf_counter()
        call(end, "Encrypt", **members)
        times.append(time.perf_counter() - start)
    return statistics.median(times) * 1e6


def beside_slow_requests(port, encrypt):
    def medians():
        return microseconds(request(port, "Encrypt", COUNT, **encrypt)), median_with_pauses(port, encrypt)

    def make_keys():
        while not done.is_set():
            kms(port, "CreateKey", KeySpec="RSA_4096", KeyUsage="SIGN_VERIFY")

    done, idle = threading.Event(), medians()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        makers = [pool.submit(make_keys) for _ in range(2)]
        time.sleep(0.1)
        busy = medians()
        done.set()
        for maker in makers:
            maker.result()
    for what, before, after in zip(("without pauses", "with pauses"), idle, busy):
        print(f"Encrypt {what}: {before:.0f} µs, and {after:.0f} µs while two RSA-4096 keys are generated")


def both_logs(estate, server, encrypt):
    """Compares the CPU time of Encrypt under both log settings, alternating them to even out system load."""
    used = {"changes": [], "full": []}
    for _ in range(5):
        for logs, times in used.items():
            estate.lab_command("set", "logs", logs)
            before = processor_time(server)
            microseconds(request(server.port, "Encrypt", COUNT, **encrypt))
            times.append((processor_time(server) - before) / COUNT)
    changes, full = map(statistics.median, used.values())
    print(f"Processor time of Encrypt: {full:.0f} µs with logs full, {changes:.0f} µs with logs changes, "
          f"{changes / full:.2f} times (goal: 0.6)", flush=True)


def both_protocols(server, operation, members):
    """Compares an operation's CPU time with JSON and with CBOR, alternating them to even out system load."""
    used = {in_json: [], in_cbor: []}
    for _ in range(25):
        for protocol, times in used.items():
            before = processor_time(server)
            microseconds(request(server.port, operation, COUNT // 10, protocol, **members))
            times.append((processor_time(server) - before) / (COUNT // 10))
    of_json, of_cbor = map(statistics.median, used.values())
    print(f"Processor time of {operation}: {of_json:.0f} µs in JSON, {of_cbor:.0f} µs in CBOR, "
          f"{of_cbor / of_json:.2f} times (goal: 1)", flush=True)


def main():
    with Lab() as lab, serve(estate := lab.estate("none")) as server:
        port = server.port
        signing = kms(port, "CreateKey", KeySpec="ECC_NIST_P256", KeyUsage="SIGN_VERIFY")["KeyMetadata"]["KeyId"]
        key = kms(port, "CreateKey")["KeyMetadata"]["KeyId"]
        sign = {"KeyId": signing, "Message": "bQ==", "SigningAlgorithm": "ECDSA_SHA_256"}
        encrypt = {"KeyId": key, "Plaintext": base64.b64encode(bytes(1024)).decode()}
        print("| Request | localhsm | Processor time | OpenSSL alone |\n| --- | --- | --- | --- |")
        for what, operation, members, alone in (("Sign, P-256", "Sign", sign, "ecdsa"),
                                                ("Encrypt 1 KiB", "Encrypt", encrypt, "gcm")):
            bare = subprocess.run([BESIDE, "evp", alone, str(COUNT)], check=True, capture_output=True).stdout
            before = processor_time(server)
            took = microseconds(request(port, operation, COUNT, **members))
            used = (processor_time(server) - before) / COUNT
            print(f"| {what} | {took:.0f} µs | {used:.0f} µs | {float(bare):.0f} µs |", flush=True)
        for operation, members in ("Sign", sign), ("Encrypt", encrypt), ("DescribeKey", {"KeyId": key}):
            both_protocols(server, operation, members)
        both_logs(estate, server, encrypt)
        beside_slow_requests(port, encrypt)
        crowd = [request(port, "Encrypt", COUNT // 10, **encrypt) for _ in range(CLIENTS)]
        print(f"{CLIENTS} clients at once: {max(map(microseconds, crowd)):.0f} µs each")
        before = memory(server)
        microseconds(request(port, "Encrypt", MANY, **encrypt))
        print(f"Memory: {before} KiB, and {memory(server)} KiB after {MANY} requests")
        ends = [connect(port) for _ in range(CONNECTIONS)]
        for end in ends:
            call(end, "Encrypt", **encrypt)
        print(f"Peak of memory, with {CONNECTIONS} connections: {memory(server, 'VmHWM')} KiB")


if __name__ == "__main__":
    main()
