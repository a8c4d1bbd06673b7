#!/usr/bin/python3
"""Tests that the API call log and the journal never store sensitive or unrecognized request values."""

import contextlib
import http.client
import json
import unittest

from endpoint_case import EndpointTest

SECRET = "XyzzyXyzzyXyzzy0"


def sample(shape, is_wrong):
    """Builds a request value that has SECRET in each sensitive field and in some unknown fields.

    If 'is_wrong' is true, all other fields also contain SECRET, as a wrong type or an invalid enum value.
    """
    if shape.type_name == "structure":
        members = {name: sample(member, is_wrong) for name, member in shape.members.items()}
        return {**members, "PassWord": SECRET, SECRET: 1}
    if shape.type_name == "list":
        element = sample(shape.member, is_wrong)
        return element and [element]
    if shape.metadata.get("sensitive"):
        return SECRET
    if is_wrong:
        return [SECRET] if shape.type_name == "string" and not shape.enum else SECRET
    return None


class RecordTest(EndpointTest):
    recipe = "rehearsed"

    def call(self, model, operation, body):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)) as connection:
            connection.request("POST", "/", body if isinstance(body, str) else json.dumps(body), {
                "X-Amz-Target": f"{model.metadata['targetPrefix']}.{operation}",
                "Authorization": f"AWS4-HMAC-SHA256 Credential=test/20260101/us-east-1/{model.signing_name}/"
                                 "aws4_request, SignedHeaders=host, Signature=00"})
            return connection.getresponse().read().decode()

    def records(self):
        records = self.estate.lab_command("api-log").data["Records"]
        self.assertEqual([record for record in records if SECRET[1:] in str(record)], [])
        self.assertFalse(SECRET[1:].encode() in self.estate.stored())
        return records

    def test_no_operation_logs_sensitive_values(self):
        for service in "kms", "cloudhsmv2", "cloudhsm":
            model = self.client(service).meta.service_model
            self.call(model, SECRET, {"Name": SECRET})
            self.call(model, model.operation_names[0], '{"Name": ' + SECRET)
            for operation in model.operation_names:
                for is_wrong in False, True:
                    self.call(model, operation, sample(model.operation_model(operation).input_shape, is_wrong))
        self.assertGreater(len(self.records()), 150)

    def test_values_in_logged_error_messages_are_redacted(self):
        kms, clusters = (self.client(service).meta.service_model for service in ("kms", "cloudhsmv2"))
        for call in ((clusters, "DescribeClusters", {"Filters": {SECRET: [SECRET]}}),
                     (clusters, "DeleteCluster", {"ClusterId": SECRET}),
                     (kms, "Encrypt", {"KeyId": SECRET, "Plaintext": "AAAA"}),
                     (kms, "CreateKey", {"Description": "payroll", "KeySpec": SECRET})):
            self.assertIn(SECRET, self.call(*call))
        record = self.records()[-1]
        self.assertEqual(record["requestParameters"], {"description": "payroll", "keySpec": "..."})
        self.assertIn("Value '...' at 'keySpec'", record["errorMessage"])


if __name__ == "__main__":
    unittest.main()
