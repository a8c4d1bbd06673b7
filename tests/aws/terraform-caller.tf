# A key whose policy names only a role, or else the caller that STS shows.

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
