# The unit tests have a directory for each layer, and one Check suite in each file. The program for
# client/wait.c is test-client-wait.

unit_tests = {
  'api': ['api', 'call', 'kms'],
  'base': ['array', 'bytes', 'encoding', 'error', 'files', 'files-draft', 'files-refused', 'hash-table',
    'names', 'plural', 'pool', 'quoted', 'scratch', 'secret', 'utf8', 'visible', 'wrap'],
  'cli': ['complete', 'faults', 'help', 'man', 'parse', 'reply', 'tokenise'],
  'client': ['certificate', 'change', 'client', 'copy-walk', 'crypto', 'gather', 'handle', 'key', 'key-rejections',
    'key-replicate', 'mtls', 'quorum', 'request', 'sdk3-input', 'token-file', 'token-proof', 'topology', 'use-cache',
    'user-login', 'user-replicate', 'wait'],
  'config': ['client-log', 'config'],
  'crypto': ['crypto', 'key', 'key-file', 'memory', 'ml-dsa', 'mtls', 'pem', 'pkcs8', 'point', 'reference', 'reuse',
    'sign', 'sign-data', 'sign-ecdsa', 'sign-ed25519', 'sign-rsa', 'wrap-aes', 'wrap-rsa', 'x509'],
  'estate': ['backup', 'estate', 'join', 'migrate', 'policy', 'retention', 'snapshot', 'tag', 'walk'],
  'host': ['home', 'host', 'program'],
  'json': ['json', 'object', 'query', 'read'],
  'key': ['table'],
  'kms': ['due', 'find', 'state'],
  'lab/apply': ['apply', 'estate-schema'],
  'lab/check': ['steps'],
  'lab/compare': ['compare'],
  'lab/document': ['page'],
  'lab/drill': ['end', 'output'],
  'lab/key': ['material'],
  'lab/inventory-reader': ['read'],
  'lab/plan': ['routes'],
  'lab/rehearsal': ['stored'],
  'lab/status': ['status'],
  'lab/verify': ['verify'],
  'luna': ['appliance'],
  'partition': ['approval', 'attribute', 'audit', 'audit-quorum', 'key', 'key-admission', 'key-damage',
    'key-protection', 'key-quorum', 'limited', 'mtls', 'partition', 'permission', 'policy', 'quorum',
    'quorum-held-token', 'session-keys', 'sign', 'user-key', 'user-limits', 'user-rejections', 'user-replicate',
    'wrap'],
  'server': has_endpoint ? ['address', 'routes', 'signature'] : ['address'],
  'store': ['changes', 'clock', 'key-count', 'locks', 'lost', 'medium', 'store', 'transaction'],
}

unit_fixtures = ['-iquote', meson.current_source_dir() / 'fixtures']
toy = static_library('toy', 'fixtures/toy.c', link_with: [table_faults, cli])

foreach folder, stems : unit_tests
  foreach stem : stems
    feature = folder.split('/')[-1]
    name = stem == feature ? feature : feature + '-' + stem
    test('unit' / folder / stem,
      executable('test-' + name, folder / stem + '.c',
        c_args: [unit_fixtures, feature == 'apply' ? '-DSCHEMA="@0@"'.format(root / 'share/estate.schema.json') : []],
        link_with: [folder == 'cli' ? toy : [], engine],
        dependencies: [check, cjson, openssl, sqlite, threads, fast_linker]),
      # Use a long timeout, because sanitizer builds are slow on a busy machine. It still catches hangs.
      env: {'CK_DEFAULT_TIMEOUT': '60'} + (folder == 'crypto' ? own_crypto : {}),
      # The test unit/crypto/memory is slow because it makes each memory allocation fail in turn.
      suite: name == 'crypto-memory' ? ['unit', 'long', 'exhaustive'] : ['unit'],
      timeout: 120)
  endforeach
endforeach
