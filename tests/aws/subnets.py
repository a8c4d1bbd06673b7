#!/usr/bin/python3
"""Tests that 'localhsm serve' looks up a new cluster's subnets in an EC2 emulator.

These tests use a mock of EC2. terraform.py tests the same feature with moto.
"""

import http.server
import itertools
import socket
import sys
import threading
import unittest
import urllib.parse

from endpoint_case import EndpointTest

VPC = "vpc-0123456789abcdef0"
NOT_FOUND = "<Response><Errors><Error><Code>InvalidSubnetID.NotFound</Code></Error></Errors></Response>"
NUMBERS = itertools.count(1)


class Ec2(http.server.BaseHTTPRequestHandler):
    answers, asked = {}, []

    def do_POST(self):
        form = dict(urllib.parse.parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        self.asked.append((form["Action"], form["SubnetId.1"], self.headers["Authorization"].split("/")[2:4]))
        body = self.answers.get(form["SubnetId.1"], NOT_FOUND)
        self.send_response(400 if body == NOT_FOUND else 200)
        self.end_headers()
        self.wfile.write(body.encode())

    def log_message(self, *_):
        pass


def subnet(zone=None, vpc=VPC):
    """Returns a new subnet ID. The EC2 mock knows the subnet only if an Availability Zone is given."""
    made = f"subnet-{next(NUMBERS):08x}"
    if zone:
        Ec2.answers[made] = (f"<DescribeSubnetsResponse><subnetSet><item><subnetId>{made}</subnetId><vpcId>{vpc}"
                             f"</vpcId><availabilityZoneId>x</availabilityZoneId><availabilityZone>{zone}"
                             "</availabilityZone></item></subnetSet></DescribeSubnetsResponse>")
    return made


class SubnetTest(EndpointTest):
    def setUp(self):
        ec2 = http.server.HTTPServer(("127.0.0.1", 0), Ec2)
        threading.Thread(target=ec2.serve_forever, args=(0.01,)).start()
        self.addCleanup(ec2.server_close)
        self.addCleanup(ec2.shutdown)
        self.ec2 = f"http://localhost:{ec2.server_port}"
        Ec2.asked.clear()

    def serve(self, strict="off", **variables):
        self.stop()
        type(self).estate, type(self).variables = self.lab.estate("none"), variables
        self.estate.lab_command("set", "strict", strict)
        self.estate.lab_command("set", "lag", "none")
        self.start(self.port)

    def create(self, subnets, region="us-east-1"):
        return self.call("CreateCluster", region, "cloudhsmv2", HsmType="hsm2m.medium", Mode="FIPS",
                         SubnetIds=subnets)["Cluster"]

    def test_availability_zones_and_vpc_come_from_ec2(self):
        self.serve("on", AWS_ENDPOINT_URL=self.ec2)
        zones = {zone: subnet(zone) for zone in ("eu-west-1c", "eu-west-1b")}
        for _ in range(2):
            cluster = self.create(list(zones.values()), "eu-west-1")
            self.assertEqual((zones, VPC), (cluster["SubnetMapping"], cluster["VpcId"]))
        self.assertEqual([("DescribeSubnets", made, ["eu-west-1", "ec2"]) for made in zones.values()], Ec2.asked)
        hsm = {"operation": "CreateHsm", "region": "eu-west-1", "service": "cloudhsmv2",
               "ClusterId": cluster["ClusterId"]}
        self.refused("CloudHsmInvalidRequestException", "no subnet in", self.call, **hsm, AvailabilityZone="eu-west-1a")
        self.assertEqual(zones["eu-west-1c"], self.call(**hsm, AvailabilityZone="eu-west-1c")["Hsm"]["SubnetId"])

    def test_invalid_subnets_are_rejected(self):
        self.serve(AWS_ENDPOINT_URL="http://127.0.0.1:1", AWS_ENDPOINT_URL_EC2=self.ec2 + "/")
        for subnets, text in [([subnet("us-east-1d"), subnet("us-east-1d")], "both in us-east-1d"),
                              ([subnet("us-east-1a"), subnet("us-east-1b", "vpc-00000002")], "the same VPC"),
                              (["subnet-1&Action=DeleteVpc"], "subnetIds")]:
            self.refused("CloudHsmInvalidRequestException", text, self.create, subnets=subnets)
        self.assertEqual(4, len(Ec2.asked))

    def test_only_strict_mode_rejects_subnets_that_ec2_cannot_confirm(self):
        with socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))
            dead = f"http://127.0.0.1:{closed.getsockname()[1]}"
            for url, name, text in [(self.ec2, "CloudHsmResourceNotFoundException", "does not exist"),
                                    (dead, "CloudHsmInvalidRequestException", f"EC2 emulator at {dead}")]:
                self.serve("on", AWS_ENDPOINT_URL=url)
                self.refused(name, text, self.create, subnets=[made := subnet()])
                self.create(["subnet-0000000000000001a"])
                self.estate.lab_command("set", "strict", "off")
                self.estate.lab_command("set", "journal", "on")
                self.assertEqual({"us-east-1a": made}, self.create([made])["SubnetMapping"])
                used, = self.estate.lab_command("report").data["leniencies"]
                self.assertIn("EC2 emulator", used["leniency"])

    def test_https_and_localhsm_endpoints_are_not_queried(self):
        for variables in ({"AWS_ENDPOINT_URL": self.url}, {"AWS_ENDPOINT_URL": self.ec2.replace("http", "https")},
                          {"AWS_ENDPOINT_URL": self.ec2, "AWS_ENDPOINT_URL_CLOUDHSM_V2": self.ec2}):
            self.serve("on", **variables)
            self.assertEqual(["us-east-1a"], list(self.create([subnet("us-east-1f")])["SubnetMapping"]))
        self.assertEqual([], Ec2.asked)

    def test_run_queries_ec2_only_with_the_network_option(self):
        self.serve()
        # Debian's boto3 lacks the parameter Mode, so it can create only the older HSM type.
        self.estate.lab_command("clock", "set", "--time", "2025-03-01")
        for options, zone in (["--network"], "us-east-1e"), ([], "us-east-1a"):
            script = ("import boto3; print(*boto3.client('cloudhsmv2').create_cluster(HsmType='hsm1.medium', "
                      f"SubnetIds=['{subnet('us-east-1e')}'])['Cluster']['SubnetMapping'])")
            done = self.estate.run("localhsm", "run", *options, "--", sys.executable, "-c", script,
                                   env={"AWS_ENDPOINT_URL": self.ec2}, check=True)
            self.assertEqual(zone, done.stdout.strip())


if __name__ == "__main__":
    unittest.main(verbosity=2)
