"""Builds sample cluster inventories, like those that scripts/collect saves, as input for `localhsm twin`."""

import json
import os
import time

CLUSTER, NEW_CLUSTER = "cluster-abcdefghijk", "cluster-lmnopqrstuv"
# Dates for the inventories of a migration. The current time is unsuitable, because a test can save two inventories
# within one second, and 'localhsm verify' rejects a source inventory that has the same date as the plan's inventory.
BEFORE_MIGRATION, AFTER_MIGRATION = "2025-03-01T10:00:00Z", "2025-03-01T11:00:00Z"
# Attributes that depend on the key material. They differ in a twin, which has dummy keys.
MATERIAL = ("check-value", "ec-point", "modulus")
FALSE = ("always-sensitive", "derive", "local", "never-extractable", "sign", "trusted", "unwrap", "verify", "wrap",
         "wrap-with-trusted")


def key(reference, label, owner="alice", **attributes):
    return {"key-reference": reference,
            "key-info": {"key-owners": [{"username": owner, "key-coverage": "full"}], "shared-users": [],
                         "cluster-coverage": "full"},
            "attributes": {"key-type": "aes", "label": label, "id": "0x", "check-value": "0x010203",
                           "class": "secret-key", "encrypt": True, "decrypt": True, "token": True, "sensitive": True,
                           "extractable": True, "destroyable": True, "modifiable": True, "private": True,
                           "key-length-bytes": 32, **dict.fromkeys(FALSE, False), **attributes}}


def without_material(keys):
    for each in keys:
        for name in MATERIAL:
            each["attributes"].pop(name, None)
        # Ignore the length of private keys, because the DER encoding of an RSA key varies by a byte or two.
        if each["attributes"]["class"] == "private-key":
            each["attributes"].pop("key-length-bytes")
    return sorted(keys, key=lambda each: each["key-reference"])


def without_certificates(cluster):
    """Removes the fields of a cluster description that a twin doesn't copy, such as the certificates."""
    for name in ("Certificates", "CreateTimestamp", "StateMessage"):
        cluster.pop(name, None)
    cluster["Hsms"].sort(key=lambda each: each["HsmId"])
    return cluster


def user(name, role):
    return {"username": name, "role": role, "locked": "false", "mfa": [], "cluster-coverage": "full"}


def hsm(number):
    letter = "abc"[number]
    return {"HsmId": f"hsm-{letter * 11}", "AvailabilityZone": f"eu-west-1{letter}", "State": "ACTIVE",
            "EniIp": f"172.31.{number}.9", "EniId": f"eni-{letter * 17}", "SubnetId": f"subnet-{letter * 17}"}


def clusters(hsms=2):
    return {"Clusters": [{
        "ClusterId": CLUSTER, "HsmType": "hsm1.medium", "State": "ACTIVE", "VpcId": "vpc-0123456789abcdef0",
        "SecurityGroup": "sg-0123456789abcdef0", "BackupRetentionPolicy": {"Type": "DAYS", "Value": "90"},
        "CreateTimestamp": 1690000000.5, "Hsms": [hsm(number) for number in range(hsms)],
        "SubnetMapping": {hsm(number)["AvailabilityZone"]: hsm(number)["SubnetId"] for number in range(hsms)}}]}


def certificate(name):
    return {"ClusterCertificate": f"-----BEGIN CERTIFICATE-----\n{name}\n-----END CERTIFICATE-----\n"}


def collected(cluster, users, keys, date=None, **description):
    """Returns the files that scripts/collect would save for a cluster. 'date' defaults to the current time.

    Unless 'description' sets Certificates, all clusters have the same certificate, so they appear to be clones.
    """
    date = date or time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    described = {**clusters()["Clusters"][0], "ClusterId": cluster, "Mode": "FIPS",
                 "Certificates": certificate("source"), **description}
    for each in described["Hsms"] if cluster != CLUSTER else []:
        each.update(HsmId=each["HsmId"][:-1] + cluster[-1], EniId=each["EniId"][:-1] + "0", EniIp=each["EniIp"] + "0")
    answers = {
        "users": {"users": users},
        "keys": {"matched_keys": keys, "total_key_count": len(keys), "listed_by": [each["username"] for each in users]},
        "hsm-info": {"hsms": [{"serial-number": f"{cluster}-{number}", "model": ""} for number in range(2)]},
        "quorum-values": {"user": 1, "quorum": 1, "cluster": 1},
        "trust-anchors": {"trust_anchors": []},
        "mtls-enforcement": {"mtls-enforcement-level": "none"},
    }
    return {"clusters.json": {"Clusters": [described]},
            f"{cluster}/origin.json": {"collect-origin": {"Date": date}},
            **{f"{cluster}/{name}.json": {"error_code": 0, "data": data} for name, data in answers.items()}}


def write(directory, lists):
    """Writes the dict 'lists' as files in 'directory'. Values other than bytes or str are encoded as JSON."""
    for name, text in lists.items():
        path = os.path.join(directory, name)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        data = text if isinstance(text, (str, bytes)) else json.dumps(text, indent=2)
        with open(path, "wb") as file:
            file.write(data if isinstance(data, bytes) else data.encode())


def example():
    """Returns an inventory with two crypto users and three keys. Only an admin listed the third key, so it has no
    details.
    """
    return {
        "clusters.json": clusters(),
        f"{CLUSTER}/users.json": {"error_code": 0, "data": {"users": [
            user("admin", "admin"), user("alice", "crypto-user"), user("bob", "crypto-user"),
            user("app_user", "internal(APPLIANCE_USER)")]}},
        f"{CLUSTER}/keys.json": {"error_code": 0, "data": {"matched_keys": [
            key("0x0000000000040005", "orders"), key("0x0000000000040006", "backups", "bob"),
            {"key-reference": "0x0000000000040007", "attributes": {"label": "payroll"}}], "total_key_count": 3}},
    }
