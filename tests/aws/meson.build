# These tests compare localhsm's AWS commands and HTTP API with the AWS CLI and boto3. They use the system's Python,
# because that is where the AWS CLI's modules are installed.

api_call = executable('api-call', 'api-call.c', link_with: engine)

aws_env = base_env + {'LOCALHSM_TEST_API_CALL': api_call.full_path()}

test('aws/compare', find_program('sh'), args: files('alone.sh', 'compare.py'),
  depends: [programs, api_call], env: aws_env, suite: ['aws', 'exhaustive'], timeout: 600, priority: 5)

thorough = ['api_members', 'classic_commands', 'endpoint_access', 'kms_commands', 'kms_crypto', 'kms_declared',
  'kms_grants', 'kms_managed', 'kms_multi_region', 'kms_policies', 'kms_refusals', 'kms_regions', 'recorded_answers',
  'region_loops', 'run_clients']
# Most of these tests call 'localhsm serve' with boto3 or the AWS CLI. The test aws/endpoint spends most of its time
# waiting, so a high priority lets it run alongside CPU-heavy tests.
foreach name : ['api_members', 'classic_api', 'classic_commands', 'endpoint', 'endpoint_access', 'endpoint_journal',
  'kms_commands', 'kms_crypto', 'kms_declared', 'kms_grants', 'kms_key_store', 'kms_keys', 'kms_managed',
  'kms_multi_region', 'kms_policies', 'kms_refusals', 'kms_regions', 'protocols', 'recorded_answers', 'recorded_responses',
  'recorded_secrets', 'region_loops', 'run_clients', 'subnets', 'waits']
  test('aws' / name, find_program('sh'), args: files('alone.sh', name + '.py'),
    depends: [programs, api_call], env: aws_env, timeout: 300, priority: name == 'endpoint' ? 20 : 0,
    suite: ['aws', name in thorough ? 'thorough' : []])
endforeach
test('aws/terraform', find_program('sh'), args: files('alone.sh', 'terraform.py'),
  depends: [programs, api_call], env: aws_env, suite: ['aws', 'long', 'thorough'], timeout: 1800, priority: 5)
