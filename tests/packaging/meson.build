# Packaging tests that don't need a separate Debian system. The scripts 'package' and 'tarball' cover the rest.

foreach name : ['client-sdk', 'deps', 'dummy-tarball', 'static-fallback']
  test('packaging' / name, bash, args: tests / 'packaging' / name + '.sh',
    suite: ['package', name == 'deps' ? [] : 'thorough'], timeout: 300)
endforeach

test('packaging/github', python, args: files('github.py'), env: {'PYTHONDONTWRITEBYTECODE': '1'}, suite: 'package')

# The linker prefers these two files to the engine's libraries, so every build can test a program without both parts.
without_parts = executable('localhsm-without-parts', mains['localhsm'],
  '../../src/server/omitted.c', '../../src/store/postgres/omitted.c', c_args: version,
  link_with: [tables['localhsm'], cli] + engine, dependencies: fast_linker)
test('packaging/omitted_parts', python, args: [files('omitted_parts.py'), without_parts], depends: programs,
  env: base_env, suite: 'package', timeout: 120)
