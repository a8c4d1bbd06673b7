# Checks the source tree's rules that the compiler doesn't enforce. These tests are in the 'static' suite because their
# results don't depend on the build configuration.

static_check = {'env': {'PYTHONDONTWRITEBYTECODE': '1'}, 'suite': 'static', 'timeout': 900}

libraries = engine + [postgres_driver, sqlite_driver, cli, common, sdk3]
foreach name, library : tables
  libraries += library
endforeach

foreach name, arguments : {
  'depends': meson.project_build_root(),
  'error_arguments': [],
  'error_texts': [],
  'headers': cc.cmd_array() + include_path,
  'includes': [],
  'raised_errors': meson.project_build_root(),
  'sources': [],
  'symbols': libraries,
}
  test('checks' / name, python, args: [files(name + '.py'), arguments], kwargs: static_check)
endforeach

foreach linter : ['clang-format', 'clang-tidy', 'cppcheck', 'esbuild', 'flake8', 'mandoc', 'mypy', 'shellcheck']
  test('checks/lint' / linter, python, args: [files('lint.py'), linter, meson.project_build_root()],
    depends: linter == 'mandoc' ? man_pages : [],
    kwargs: static_check + {'suite': ['static', 'lint']})
endforeach
