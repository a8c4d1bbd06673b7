# This file defines the benchmarks. Run them with: meson test -C build --benchmark

beside = executable('beside', 'beside.c',
  dependencies: [openssl, p11_kit.partial_dependency(compile_args: true, includes: true),
    cc.find_library('dl', required: false), dependency('threads')],
  override_options: ['b_sanitize=none'])

requests = executable('requests', 'requests.c', override_options: ['b_sanitize=none'])
delay = executable('delay', 'delay.c', override_options: ['b_sanitize=none'])

bench_env = base_env + {
  'LOCALHSM_TEST_BESIDE': beside.full_path(),
  'LOCALHSM_TEST_REQUESTS': requests.full_path(),
  'LOCALHSM_TEST_PKCS11': pkcs11_module.full_path(),
}

benchmark('figures', python, args: files('bench.py'), depends: [programs, beside, requests, pkcs11_module],
  env: bench_env, timeout: 1800)
if not is_sanitized
  benchmark('goals', python, args: files('goals.py'),
    depends: [programs, beside, requests, pkcs11_module, traced_module, tracer], env: bench_env + tracer_env, timeout: 300)
  benchmark('shared', python, args: files('shared.py'), depends: [programs, beside, requests, delay, pkcs11_module],
    env: bench_env + {'LOCALHSM_TEST_DELAY': delay.full_path()}, timeout: 900)
  benchmark('risks', python, args: files('risks.py'), depends: [programs, beside, requests, pkcs11_module],
    env: bench_env, timeout: 300)
endif
benchmark('suite', python, args: files('suite.py'), depends: [programs, beside, requests, pkcs11_module],
  env: bench_env, timeout: 900)
benchmark('endpoint', python, args: files('endpoint.py'), depends: [programs, beside, requests, pkcs11_module],
  env: bench_env, timeout: 900)
benchmark('plan', python, args: files('plan.py'), depends: [programs, beside, requests, pkcs11_module],
  env: bench_env, timeout: 900)
benchmark('check', python, args: files('check.py'), depends: [programs, beside, requests, pkcs11_module],
  env: bench_env, timeout: 900)
benchmark('growth', python, args: files('growth/growth.py'),
  depends: openssl_tested + (tests_java ? [jce, java_programs] : []),
  env: openssl_env + (tests_java ? java_env : {}), timeout: 1800)
if tests_java
  benchmark('java', python, args: files('java.py'), depends: [programs, beside, pkcs11_module, jce, java_programs],
    env: java_env + {'LOCALHSM_TEST_BESIDE': beside.full_path(), 'LOCALHSM_TEST_PKCS11': pkcs11_module.full_path()},
    timeout: 900)
endif
benchmark('drill', python, args: files('drill.py'), depends: [programs, beside, requests, pkcs11_module],
  env: bench_env, timeout: 900)
benchmark('migrate', python, args: files('migrate.py'), depends: tested, env: test_env, timeout: 900)
benchmark('runbook', python, args: files('runbook.py'), depends: tested, env: test_env, timeout: 1800)
benchmark('refusals', python, args: files('refusals.py'), depends: [programs, evp, softhsm], env: interop_env,
  timeout: 900)
benchmark('service', bash, args: files('service.sh'), depends: openssl_tested, env: openssl_env, timeout: 600)
if 'engine' in openssl_modules
  benchmark('tls', bash, args: files('tls.sh'), depends: openssl_tested, env: openssl_env, timeout: 300)
endif
