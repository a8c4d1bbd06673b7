# Packaging tests that don't need a separate Debian system. The scripts 'package' and 'tarball' cover the rest.

foreach name : ['client-sdk', 'deps', 'dummy-tarball', 'static-fallback']
  test('packaging' / name, bash, args: tests / 'packaging' / name + '.sh',
    suite: ['package', name == 'deps' ? [] : 'thorough'], timeout: 300)
endforeach

test('packaging/github', python, args: files('github.py'), env: {'PYTHONDONTWRITEBYTECODE': '1'}, suite: 'package')
