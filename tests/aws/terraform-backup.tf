# Creates a cluster from a backup. The AWS provider waits for the cluster to be ACTIVE before it has any HSMs.

variable "backup" {
  type = string
}

resource "aws_cloudhsm_v2_cluster" "clone" {
  hsm_type                 = "hsm2m.medium"
  mode                     = "FIPS"
  source_backup_identifier = var.backup
  subnet_ids               = ["subnet-0000000000000001a"]
}

resource "aws_cloudhsm_v2_hsm" "first" {
  cluster_id        = aws_cloudhsm_v2_cluster.clone.cluster_id
  availability_zone = "us-east-1a"
}

output "made" {
  value = {
    cluster = aws_cloudhsm_v2_cluster.clone.cluster_id
    state   = aws_cloudhsm_v2_cluster.clone.cluster_state
  }
}
