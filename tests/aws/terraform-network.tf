# Creates a VPC and subnets in moto, and then a cluster with one HSM in those subnets.

resource "aws_vpc" "main" {
  cidr_block = "10.20.0.0/16"
}

resource "aws_subnet" "hsms" {
  for_each          = { "us-east-1b" = "10.20.2.0/24", "us-east-1d" = "10.20.4.0/24" }
  vpc_id            = aws_vpc.main.id
  availability_zone = each.key
  cidr_block        = each.value
}

resource "aws_cloudhsm_v2_cluster" "main" {
  hsm_type   = "hsm2m.medium"
  mode       = "FIPS"
  subnet_ids = [for subnet in aws_subnet.hsms : subnet.id]
}

resource "aws_cloudhsm_v2_hsm" "first" {
  cluster_id        = aws_cloudhsm_v2_cluster.main.cluster_id
  availability_zone = aws_subnet.hsms["us-east-1d"].availability_zone
}

output "made" {
  value = {
    in_moto     = [aws_vpc.main.id, aws_subnet.hsms["us-east-1d"].id]
    in_localhsm = [aws_cloudhsm_v2_cluster.main.vpc_id, aws_cloudhsm_v2_hsm.first.subnet_id]
  }
}
