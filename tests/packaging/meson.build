# Packaging tests that don't need a separate Debian system. tests/package and tests/tarball cover the rest.

foreach name : ['client-sdk', 'deps', 'tarball']
  test('package-' + name, bash, args: tests / 'packaging' / name + '.sh',
    suite: ['package', name == 'deps' ? [] : 'thorough'], timeout: 300)
endforeach

test('package-github', python, args: files('github.py'), env: {'PYTHONDONTWRITEBYTECODE': '1'}, suite: 'package')
