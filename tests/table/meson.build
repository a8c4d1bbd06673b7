# Validates the command tables, and checks that the help, man pages, examples, and transcripts agree with them.

dumps = []
dump_paths = []
parsers = []
parser_paths = []
foreach name : program_names
  foreach tool : ['faults', 'dump', 'parse']
    derive = tool == 'parse' ? 'derive_all' : 'derive_with_pages'
    table = name == 'localhsm' ? derive + '(&localhsm)' : '&' + name.underscorify()
    built = executable('table-' + tool + '-' + name, 'table-' + tool + '.c',
      c_args: ['-DTABLE=' + table],
      link_with: [tables[name], table_faults, cli] + engine, dependencies: fast_linker)
    if tool == 'faults'
      test('table/table-faults' / name, built, suite: ['table', 'quick'])
    elif tool == 'parse'
      parsers += built
      parser_paths += built.full_path()
    else
      dumps += built
      dump_paths += built.full_path()
    endif
  endforeach
endforeach

permission_dump = executable('permission-dump', 'permission-dump.c',
  c_args: ['-DPROGRAM=cloudhsm_cli'],
  link_with: [tables['cloudhsm-cli'], cli] + engine)

table_env = base_env + {'LOCALHSM_TEST_TABLES': ':'.join(dump_paths)}
judged = [programs, dumps]

test('table/help', python, args: [files('help.py'), meson.project_build_root() / 'man/man1'],
  depends: [judged, man_pages], env: table_env, suite: 'table', timeout: 120)
test('table/synopsis', python, args: [files('synopsis.py'), meson.project_build_root() / 'man/man1'],
  depends: [judged, parsers, man_pages], env: table_env + {'LOCALHSM_TEST_PARSERS': ':'.join(parser_paths)},
  suite: 'table', timeout: 120)
test('table/quoted_commands', python, args: [files('quoted_commands.py'), meson.project_build_root() / 'man'],
  depends: [judged, parsers, man_pages], env: table_env + {'LOCALHSM_TEST_PARSERS': ':'.join(parser_paths)},
  suite: 'table', timeout: 120)
test('table/examples', python, args: files('examples.py'),
  depends: judged, env: table_env, suite: ['table', 'thorough'], timeout: 300)
test('table/own_commands', python, args: files('own_commands.py'),
  depends: judged, env: table_env, suite: 'table', timeout: 120)
test('table/permissions', python, args: [files('permissions.py'), permission_dump],
  depends: judged, env: table_env, suite: ['table', 'thorough'], timeout: 120)
test('table/misplaced_passwords', python, args: files('misplaced_passwords.py'),
  depends: judged, env: table_env, suite: ['table', 'thorough'], timeout: 180)
test('table/transcripts', python, args: files('transcripts.py'),
  depends: judged, env: table_env, suite: 'table')
test('table/key_rows', python, args: files('key_rows.py'), suite: ['table', 'quick'])
