# One test for each folder of transcripts. Those of the mechanisms are long, and tell a sanitizer nothing that the
# unit tests of the layers below do not.

transcript_folders = []
foreach noun : ['classic', 'cluster', 'cloudhsm_mgmt_util', 'configure', 'control-plane', 'crypto', 'key', 'key_mgmt_util',
    'lab', 'login', 'lunash', 'cmu', 'mtls', 'quorum', 'shell', 'user', 'wrap',
    'apply', 'approve', 'check', 'compare', 'drill', 'parity', 'plan', 'rehearsal', 'status', 'twin', 'up', 'verify']
  transcript_folders += meson.current_source_dir() / noun
  test('transcripts-' + noun, python,
    args: [files('run.py'), '--first-modes', meson.current_source_dir() / noun],
    depends: tested, env: test_env,
    suite: ['transcripts', noun in ['crypto', 'wrap'] ? ['long', 'thorough'] : [],
      noun in ['key', 'login', 'user'] ? 'quick' : []],
    timeout: 300)
endforeach

# Most cases run in a session first. Here the same commands run as single ones.
test('transcripts-second-modes', python, args: [files('run.py'), '--second-modes', transcript_folders],
  depends: tested, env: test_env, suite: ['transcripts', 'long', 'thorough'], timeout: 600, priority: 10)
