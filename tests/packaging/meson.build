# The packages, as far as they can be tried without a system of their own; tests/package and tests/tarball do the rest.

foreach name : ['client-sdk', 'deps', 'tarball']
  test('package-' + name, bash, args: tests / 'packaging' / name + '.sh',
    suite: ['package', name == 'deps' ? [] : 'thorough'], timeout: 300)
endforeach

test('package-github', python, args: files('github.py'), env: {'PYTHONDONTWRITEBYTECODE': '1'}, suite: 'package')
