# What a transcript cannot show of each feature. key/paging.py is the test key-paging.

# Long tests do the same things many times, so the sanitizers leave them out.
feature_tests = {
  'apply/schema': [],
  'audit/logs': [],
  'cluster/faults': [],
  'cluster/ipv6': [],
  'cluster/missed_changes': [],
  'cluster/mutual_tls': ['long'],
  'cluster/repairs': [],
  'cluster/subnets': [],
  'cluster/vanishing_hsms': [],
  'config/join': [],
  'config/options': [],
  'config/renewal': [],
  'key/capacity': ['long'],
  'key/concurrent_changes': [],
  'key/filters': [],
  'key/paging': [],
  'key/random_walk': ['long'],
  'key/single_match': [],
  'migration/collect': ['long'],
  'migration/compare_fixes': ['long'],
  'migration/compare_material': [],
  'migration/compare_quoting': ['long'],
  'migration/compare_walk': ['long'],
  'migration/guesses': ['long'],
  'migration/in_place': [],
  'migration/journal': [],
  'migration/plan': [],
  'migration/rehearsal': ['long'],
  'migration/runbook': ['long'],
  'migration/runbook_guards': ['long'],
  'migration/runbook_options': ['long'],
  'migration/runbook_safety': ['long'],
  'migration/runbook_walk': ['long'],
  'migration/twin': ['long'],
  'migration/twin_lists': ['long'],
  'migration/verdict': ['long'],
  'quorum/approval_expiry': [],
  'quorum/bad_approvals': ['long'],
  'quorum/single_admin_walk': ['long'],
  'run/command': [],
  'run/isolation': [],
  'secrets/exposure': [],
  'shell/escaping': [],
  'shell/file_encodings': [],
  'shell/outputs': [],
  'user/lockout': ['long'],
}
# A sanitizer cannot be loaded after faketime, nor with a library into programs that lack one.
feature_tests += is_sanitized ? {} : {'cluster/dates': [], 'strict/leniencies': []}

foreach script, suites : feature_tests
  test(script.replace('/', '-').replace('_', '-'), python, args: files(script + '.py'), depends: [tested, pkcs11_module],
    env: test_env + {'LOCALHSM_TEST_PKCS11': pkcs11_module.full_path()},
    suite: ['features', suites], timeout: 300, priority: 'long' in suites ? 10 : 0)
endforeach
