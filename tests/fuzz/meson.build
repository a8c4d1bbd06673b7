# Builds the fuzz targets. They use libFuzzer under Clang's AddressSanitizer, and otherwise only replay their seeds.

see_fuzz = coverage + version + unit_fixtures
fuzz_harness = static_library('fuzz-harness', 'fuzz.c', has_libfuzzer ? [] : 'replay.c', c_args: see_fuzz)
json_mutator = static_library('json-mutator', 'mutate-json.c')

foreach name, target : {
  'cbor': {'runs': 500},
  'http': {'runs': 200, 'mutator': json_mutator},
  'kms': {'runs': 300},
  'reference': {'runs': 150, 'loads': openssl_libraries},
  'sdk3': {'runs': 300, 'links': [tables['key_mgmt_util'], cli]},
  'translate': {'runs': 300, 'links': [tables['localhsm'], cli]},
  'twin': {'runs': 300, 'mutator': json_mutator},
}
  if name in ['cbor', 'http'] and not has_endpoint
    continue
  endif
  paths = []
  foreach kind, module : 'loads' in target ? openssl_modules : {}
    paths += '-D@0@_PATH="@1@"'.format(kind.to_upper(), module.full_path())
  endforeach
  fuzzer = executable('fuzz-' + name, 'fuzz-' + name + '.c',
    c_args: see_fuzz + paths,
    link_args: has_libfuzzer ? '-fsanitize=fuzzer' : [],
    link_depends: target.get('loads', []),
    link_whole: [fuzz_harness, has_libfuzzer ? target.get('mutator', []) : []],
    link_with: target.get('links', []) + engine,
    dependencies: [libcbor, openssl])
  test('fuzz/fuzz-' + name, bash, args: [files('run.sh'), fuzzer, '-seed=1', '-runs=@0@'.format(target['runs'])],
    depends: fuzzer, suite: 'fuzz', timeout: 60)
endforeach
