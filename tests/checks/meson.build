# Rules of the tree that no compiler holds. Suite static: they ask the same of every build.

layers = {
  'base': base, 'key': key, 'crypto': crypto, 'json': json, 'sqlite-driver': sqlite_driver, 'store': store,
  'partition': partition, 'topology': topology, 'config': config, 'client': client, 'kms': kms, 'luna': luna, 'estate': estate, 'api': api, 'server': server,
  'lab': lab, 'compare': compare, 'twin': twin, 'report': report, 'host': host,
  'cli': cli,
}
libraries = []
library_words = []
foreach name, library : layers
  libraries += library
  library_words += name + '=' + library.full_path()
endforeach
foreach name, library : tables
  libraries += library
  library_words += 'commands/' + name + '=' + library.full_path()
endforeach

# What each check is told, and what is built before it.
foreach name, check : {
  'depends': [[meson.project_build_root()], []],
  'includes': [[], []],
  'headers': [cc.cmd_array(), []],
  'openssl_4': [cc.cmd_array(), []],
  'sources': [[], []],
  'symbols': [library_words, libraries],
  'lint': [[meson.project_build_root() / 'man'], man_pages],
  'lint_new': [[meson.project_build_root()], []],
}
  test('check-' + name.replace('_', '-'), python, args: [files(name + '.py')] + check[0], depends: check[1],
    env: {'PYTHONDONTWRITEBYTECODE': '1'}, suite: 'static', timeout: 900)
endforeach
