# Defines one test for each folder of transcripts. The crypto and wrap folders are slow, so they are in the 'long'
# suite. Sanitizer runs lose nothing by skipping them, because the unit tests cover the same code. Keep every folder
# out of the 'thorough' suite, so that the default tests run every command. The test runner/names enforces this.

transcript_folders = []
foreach noun : ['classic', 'cluster', 'cloudhsm_mgmt_util', 'configure', 'control-plane', 'crypto', 'key', 'key_mgmt_util',
    'lab', 'login', 'lunash', 'cmu', 'mtls', 'quorum', 'shell', 'user', 'wrap',
    'apply', 'approve', 'check', 'compare', 'drill', 'parity', 'plan', 'rehearsal', 'status', 'twin', 'up', 'verify']
  transcript_folders += meson.current_source_dir() / noun
  test('transcripts' / noun, python,
    args: [files('run.py'), '--first-modes', meson.current_source_dir() / noun],
    depends: tested, env: test_env,
    suite: ['transcripts', noun in ['crypto', 'wrap'] ? 'long' : [],
      noun in ['key', 'login', 'user'] ? 'quick' : []],
    timeout: 300)
endforeach

# The tests above run most cases in an interactive session. This test reruns them as separate commands.
test('transcripts/run/second-modes', python, args: [files('run.py'), '--second-modes', transcript_folders],
  depends: tested, env: test_env, suite: ['transcripts', 'long', 'exhaustive'], timeout: 600, priority: 10)
