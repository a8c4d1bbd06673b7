# Creates a KMS key whose policy allows only the given role or, by default, the caller that STS reports.

variable "role" {
  type    = string
  default = null
}

data "aws_caller_identity" "current" {}

locals {
  administrator = coalesce(var.role, data.aws_caller_identity.current.arn)
}

resource "aws_kms_key" "data" {
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect    = "Allow"
      Principal = { AWS = local.administrator }
      Action    = "kms:*"
      Resource  = "*"
    }]
  })
}

output "made" {
  value = local.administrator
}
