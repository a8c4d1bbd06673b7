# Feature tests cover behavior that transcripts can't show.

# The table below maps each test to its extra suites. Tests in the 'long' suite repeat the same operations many times,
# so CI runs only a few of them under the sanitizers. The README's test command skips the 'thorough' suite, which
# contains the long tests and others that take more than a few seconds. A test in the 'exhaustive' suite is never in
# 'thorough', so .ci/run omits it. See "Exhaustive tests" in tests/README.md.
feature_tests = {
  'apply/regions': [],
  'apply/schema': ['thorough'],
  'audit/logs': ['thorough'],
  'audit/questions': [],
  'check/command': [],
  'check/rules': ['long'],
  'check/walk': ['long', 'exhaustive'],
  'check/worlds': ['long'],
  'cluster/faults': [],
  'cluster/ipv6': [],
  'cluster/missed_changes': ['thorough'],
  'cluster/mutual_tls': ['long'],
  'cluster/refused_changes': ['thorough'],
  'cluster/repairs': [],
  'cluster/subnets': [],
  'cluster/vanishing_hsms': [],
  'compare/fixes': ['long'],
  'compare/material': ['thorough'],
  'compare/quoting': ['long'],
  'compare/walk': ['long', 'exhaustive'],
  'config/doctor': ['thorough'],
  'config/join': [],
  'config/options': [],
  'config/renewal': [],
  'config/settings': [],
  'config/volume': ['thorough'],
  'document/verdicts': [],
  'drill/command': [],
  'drill/isolation': ['thorough'],
  'drill/outputs': ['thorough'],
  'drill/verdicts': ['long'],
  'key/absence': [],
  'key/capacity': ['long'],
  'key/concurrent_changes': [],
  'key/filters': [],
  'key/longest_names': ['long'],
  'key/paging': [],
  'key/random_walk': ['long', 'exhaustive'],
  'key/reservations': [],
  'key/single_match': [],
  'migration/awkward_hosts': ['long'],
  'migration/collect': ['long'],
  'migration/copies': ['thorough'],
  'migration/credentials_files': ['thorough'],
  'migration/in_place': [],
  'migration/in_place_run': ['long'],
  'migration/interference': ['long', 'exhaustive'],
  'migration/kms_run': ['long'],
  'migration/label_rule': ['thorough'],
  'migration/runbook': ['long', 'exhaustive'],
  'migration/runbook_advice': ['long'],
  'migration/runbook_faults': ['long'],
  'migration/runbook_finish': ['long', 'exhaustive'],
  'migration/runbook_guards': ['long'],
  'migration/runbook_options': ['long', 'exhaustive'],
  'migration/runbook_overrides': ['long'],
  'migration/runbook_preflight': ['long'],
  'migration/runbook_reruns': ['long'],
  'migration/runbook_review': [],
  'migration/runbook_rules': ['long'],
  'migration/runbook_safety': ['long', 'exhaustive'],
  'migration/runbook_terms': ['long'],
  'migration/runbook_walk': ['long', 'exhaustive'],
  'migration/second_round': ['long', 'exhaustive'],
  'parity/command': ['thorough'],
  'parity/level_2': ['long', 'exhaustive'],
  'parity/probe': ['long'],
  'parity/recordings': ['thorough'],
  'plan/change': ['thorough'],
  'plan/command': ['thorough'],
  'plan/from_lists': ['thorough'],
  'plan/runbook_files': [],
  'plan/steps': ['long', 'exhaustive'],
  'plan/truth': ['long'],
  'quorum/approval_expiry': [],
  'quorum/approve': ['thorough'],
  'quorum/bad_approvals': ['long'],
  'quorum/single_admin_walk': ['long', 'exhaustive'],
  'rehearsal/guesses': ['long'],
  'rehearsal/journal': [],
  'rehearsal/report': ['long'],
  'rehearsal/verdict': ['long'],
  'run/aws_substitute': [],
  'run/command': [],
  'run/isolation': [],
  'run/regions': [],
  'run/scripts': [],
  'run/sessions': [],
  'secrets/exposure': [],
  'shell/escaping': ['thorough'],
  'shell/file_encodings': ['thorough'],
  'shell/long_values': [],
  'shell/output_files': [],
  'shell/outputs': [],
  'status/command': [],
  'status/screens': ['thorough'],
  'strict/copies': ['thorough'],
  'strict/walk': ['long', 'exhaustive'],
  'twin/command': ['long'],
  'twin/facts': ['thorough'],
  'twin/saved_lists': ['long'],
  'up/everyday': [],
  'up/names': [],
  'up/officers': ['thorough'],
  'user/lockout': ['long'],
  'user/login_walk': ['long'],
  'user/logins': ['long'],
  'verify/command': ['thorough'],
  'verify/verdicts': ['long'],
}
unsanitized += [[beside_faketime, ['features/cluster/dates']], [foreign_host, ['features/strict/leniencies']]]
feature_tests += is_sanitized ? {} : {'cluster/dates': [], 'strict/leniencies': ['thorough']}
unsanitized += [[foreign_host, ['features/apply/known_keys', 'features/apply/walk']]]
feature_tests += is_sanitized ? {} : {'apply/known_keys': [], 'apply/walk': ['thorough']}
unsanitized += [[foreign_host, ['features/drill/applications', 'features/drill/privacy',
  'features/drill/privacy/exhaustive', 'features/drill/samples', 'features/drill/samples/exhaustive',
  'features/drill/service', 'features/drill/supervision', 'features/drill/supervision/exhaustive']]]
feature_tests += is_sanitized ? {} : {'drill/applications': [], 'drill/privacy': ['thorough'],
  'drill/samples': ['thorough'], 'drill/service': [], 'drill/supervision': ['thorough']}
unsanitized += [['its trials would take too long', ['features/drill/mutation', 'features/drill/mutation/exhaustive',
  'features/migration/runbook_drill', 'features/migration/runbook_drill/exhaustive']]]
feature_tests += is_sanitized ? {} : {'drill/mutation': ['long'], 'migration/runbook_drill': ['long']}

# In these files, the cases that are marked with @lab.exhaustive form a second test, in the 'exhaustive' suite.
partly_exhaustive = [
  'check/worlds',
  'compare/fixes',
  'config/doctor',
  'drill/isolation',
  'drill/mutation',
  'drill/privacy',
  'drill/samples',
  'drill/supervision',
  'drill/verdicts',
  'key/capacity',
  'migration/awkward_hosts',
  'migration/collect',
  'migration/credentials_files',
  'migration/in_place_run',
  'migration/kms_run',
  'migration/runbook_advice',
  'migration/runbook_drill',
  'migration/runbook_faults',
  'migration/runbook_guards',
  'migration/runbook_overrides',
  'migration/runbook_preflight',
  'migration/runbook_reruns',
  'migration/runbook_rules',
  'migration/runbook_terms',
  'parity/command',
  'parity/probe',
  'plan/command',
  'plan/truth',
  'quorum/bad_approvals',
  'rehearsal/guesses',
  'verify/verdicts',
]

# These tests also use other targets, which they find in the build directory.
other_targets = {
  'drill/samples': has_java ? jce : [],
  'plan/runbook_files': migrate_script,
  'rehearsal/guesses': openssl_libraries,
  'strict/leniencies': openssl_libraries,
}

# These tests need more environment variables.
other_variables = {
  'drill/samples': has_java ? {'LOCALHSM_TEST_JDK': jdk, 'LOCALHSM_TEST_JAR': jce[0].full_path()} : {},
}

# These tests read the command tables through tests/lib/advice.py or tests/lib/tables.py, so they need the programs that
# dump the tables.
table_readers = ['check/rules']

# These tests load the PKCS #11 library, so a build without that library doesn't define them.
pkcs11_users = ['apply/known_keys', 'apply/walk', 'drill/applications', 'drill/isolation', 'drill/mutation', 'drill/privacy',
  'drill/samples', 'drill/service', 'drill/supervision', 'drill/verdicts', 'plan/steps', 'plan/truth',
  'rehearsal/guesses', 'rehearsal/verdict', 'strict/leniencies', 'verify/verdicts']

# If the PKCS #11 library is built, every test depends on it, because the programs can find it by themselves.
foreach script, suites : feature_tests
  if script in pkcs11_users and not p11_kit.found()
    continue
  endif
  reads_tables = script in table_readers
  settings = {
    'depends': [tested, reads_tables ? dumps : [], optional_pkcs11, other_targets.get(script, [])],
    'env': test_env + (reads_tables ? table_env : {}) + optional_pkcs11_env + other_variables.get(script, {}),
    'timeout': 300,
    'priority': 'long' in suites ? 10 : 0,
  }
  is_split = script in partly_exhaustive
  is_thorough = 'long' in suites and 'exhaustive' not in suites
  test('features' / script, python, args: [files(script + '.py'), is_split ? '--no-exhaustive' : []],
    suite: ['features', suites, is_thorough ? 'thorough' : []], kwargs: settings)
  if is_split
    test('features' / script / 'exhaustive', python, args: [files(script + '.py'), '--exhaustive'],
      suite: ['features', 'long', 'exhaustive'], kwargs: settings)
  endif
endforeach

test('features/migration/routes', python, args: files('migration/routes.py'), depends: tested, env: test_env,
  suite: ['features', 'long'], timeout: 300, priority: 10)
