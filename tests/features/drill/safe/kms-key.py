"""Creates a KMS key and alias unless they exist. Searches by description, in case a CreateKey response was lost."""

import boto3

kms = boto3.client("kms", region_name="us-east-1")


def find():
    keys = [kms.describe_key(KeyId=key["KeyId"])["KeyMetadata"] for key in kms.list_keys()["Keys"]]
    return next((key["KeyId"] for key in keys if key["Description"] == "orders"), None)


def create():
    return kms.create_key(Description="orders")["KeyMetadata"]["KeyId"]


key = find() or create()
if not kms.list_aliases(KeyId=key)["Aliases"]:
    kms.create_alias(AliasName="alias/orders", TargetKeyId=key)
