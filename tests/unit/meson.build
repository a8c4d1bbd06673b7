# Unit tests: one Check suite a module. A suite links its own layer and those below, and sees no other
# header than its layer does. Run one with `meson test -C build bytes`, one test case of it with
# CK_RUN_CASE.

# name: the sources besides test-<name>.c, the libraries, the include path, and dependencies.
unit_tests = {}

foreach name : ['array', 'bytes', 'encoding', 'error', 'files', 'files-draft', 'files-refused', 'names', 'quoted',
    'secret', 'utf8', 'visible']
  unit_tests += {name: {'libs': [base]}}
endforeach

foreach name : ['crypto', 'crypto-key', 'crypto-memory', 'crypto-ml-dsa', 'crypto-mtls', 'crypto-pem',
    'crypto-pkcs8', 'crypto-point', 'crypto-reference', 'crypto-sign', 'crypto-sign-data', 'crypto-sign-ecdsa',
    'crypto-sign-ed25519', 'crypto-sign-rsa', 'crypto-wrap-aes', 'crypto-wrap-rsa', 'crypto-x509',
    'key-file', 'key-table']
  unit_tests += {name: {
    'libs': [crypto, base],
    'needs': [openssl],
  }}
endforeach

foreach name : ['json', 'json-object', 'json-query', 'json-read']
  unit_tests += {name: {
    'libs': [json, base],
    'needs': [cjson],
  }}
endforeach

foreach name : ['medium', 'store', 'store-clock', 'store-key-count', 'store-locks', 'transaction']
  unit_tests += {name: {
    'libs': [store, crypto, base],
    'needs': [sqlite],
  }}
endforeach

foreach name : ['audit-quorum', 'partition', 'partition-approval', 'partition-attribute', 'partition-audit',
    'partition-key', 'partition-key-quorum', 'partition-limited', 'partition-mtls', 'partition-quorum',
    'partition-sign', 'partition-user-copy', 'partition-user-key', 'partition-wrap', 'permission',
    'policy']
  unit_tests += {name: {
    'libs': [partition, store, crypto, base],
  }}
endforeach

foreach name : ['estate', 'estate-backup', 'estate-join', 'estate-migrate', 'estate-policy',
    'estate-retention', 'estate-tag', 'estate-walk']
  unit_tests += {name: {
    'libs': [estate, topology, partition, kms, store, json, crypto, base],
    'needs': [sqlite],
  }}
endforeach

unit_tests += {'luna-appliance': {
  'libs': [luna, partition, store, crypto, base],
}}

unit_tests += {'snapshot': {
  'libs': [estate, topology, partition, kms, store, json, crypto, base],
  'needs': [sqlite],
}}

unit_tests += {
  'compare': {
    'libs': [compare, estate, topology, partition, kms, store, crypto, base],
    'needs': [sqlite],
  },
}

foreach name : ['api', 'api-call']
  unit_tests += {name: {
    'libs': [api, luna, estate, topology, partition, kms, store, json, crypto, base],
    'needs': [sqlite, cjson, dependency('threads')],
  }}
endforeach

unit_tests += {'api-kms': {
  'libs': [api, luna, client, config, estate, topology, partition, kms, store, json, crypto, base],
  'needs': [sqlite],
}}

foreach name : ['client', 'client-change', 'client-crypto', 'client-gather', 'client-key',
    'client-handle', 'client-key-copy', 'client-mtls',
    'client-quorum', 'client-topology', 'client-user-copy', 'client-wait']
  unit_tests += {name: {
    'libs': [client, config, estate, topology, partition, kms, store, json, crypto, base],
    'needs': [sqlite],
  }}
endforeach

unit_tests += {
  'lab': {
    'libs': [lab, api, luna, client, config, estate, topology, partition, kms, store, json, crypto, base],
  },
  'estate-schema': {
    'libs': [lab, api, luna, client, config, estate, topology, partition, kms, store, json, crypto, base],
    'c_args': ['-DSCHEMA="@0@"'.format(root / 'share/estate.schema.json')],
  },
}

foreach name : ['token-file', 'token-proof']
  unit_tests += {name: {
    'libs': [client, config, topology, partition, kms, store, json, crypto, base],
  }}
endforeach

foreach name : ['client-log', 'config']
  unit_tests += {name: {
    'libs': [config, json, base],
    'needs': [cjson],
  }}
endforeach

unit_tests += {
  'home': {'libs': [host, config, json, crypto, base]},
  'host': {
    'libs': [host, client, estate, config, topology, partition, kms, store, json, crypto, base],
  },
  'program': {'libs': [base]},
}

foreach name : ['complete', 'faults', 'help', 'man', 'parse', 'reply', 'tokenise']
  unit_tests += {name: {
    'sources': files('toy.c'),
    'libs': [cli, json, base],
    'needs': [cjson, libedit],
  }}
endforeach

foreach name, unit : unit_tests
  test(name,
    executable('test-' + name, 'test-' + name + '.c', unit.get('sources', []),
      c_args: unit.get('c_args', []),
      link_with: unit['libs'],
      dependencies: unit.get('needs', []) + [check]),
    # A loaded machine under a sanitizer is slow; a hang is a hang at any length.
    env: ['CK_DEFAULT_TIMEOUT=60'],
    # It runs everything out of memory at every turn, which takes long.
    suite: name == 'crypto-memory' ? ['unit', 'long'] : ['unit'],
    timeout: 120)
endforeach
