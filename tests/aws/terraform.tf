# terraform.py applies, changes, and destroys these resources. 'localhsm serve --print-env' prints the provider block.

variable "stage" {
  type = string
}

resource "aws_kms_key" "data" {
  description             = "data of ${var.stage}"
  enable_key_rotation     = true
  rotation_period_in_days = var.stage == "test" ? 90 : 180
  deletion_window_in_days = 7
  tags                    = { (var.stage) = "yes" }
}

resource "aws_kms_key" "signing" {
  customer_master_key_spec = "ECC_NIST_P256"
  key_usage                = "SIGN_VERIFY"
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Sid       = var.stage
      Effect    = "Allow"
      Principal = { AWS = "arn:aws:iam::111122223333:root" }
      Action    = "kms:*"
      Resource  = "*"
    }]
  })
}

resource "aws_kms_external_key" "imported" {
  key_material_base64 = base64sha256("material")
  enabled             = true
}

resource "aws_kms_alias" "data" {
  name          = "alias/data"
  target_key_id = var.stage == "test" ? aws_kms_key.data.id : aws_kms_external_key.imported.id
}

resource "aws_kms_grant" "reader" {
  name              = "reader"
  key_id            = aws_kms_key.data.id
  grantee_principal = "arn:aws:iam::111122223333:role/reader"
  operations        = ["Decrypt"]
  constraints {
    encryption_context_equals = { purpose = "test" }
  }
}

resource "aws_kms_ciphertext" "secret" {
  key_id    = aws_kms_external_key.imported.id
  plaintext = "a secret"
}

resource "aws_cloudhsm_v2_cluster" "main" {
  hsm_type   = "hsm2m.medium"
  mode       = "FIPS"
  subnet_ids = ["subnet-0000000000000001a"]
  tags       = { (var.stage) = "yes" }
}

resource "aws_cloudhsm_v2_hsm" "first" {
  cluster_id = aws_cloudhsm_v2_cluster.main.cluster_id
  subnet_id  = "subnet-0000000000000001a"
}

data "aws_cloudhsm_v2_cluster" "main" {
  cluster_id = aws_cloudhsm_v2_hsm.first.cluster_id
}

data "aws_kms_public_key" "signing" {
  key_id = aws_kms_key.signing.id
}

output "made" {
  value = {
    data       = aws_kms_key.data.id
    imported   = aws_kms_external_key.imported.id
    ciphertext = aws_kms_ciphertext.secret.ciphertext_blob
    public_key = data.aws_kms_public_key.signing.public_key_pem
    request    = data.aws_cloudhsm_v2_cluster.main.cluster_certificates[0].cluster_csr
  }
}
