# Builds the programs. Each subdirectory sets `sources` to its source files, and `uses` to the command libraries that
# it links with.

subdir('common')
subdir('sdk3')

# Each command table is a library without main(), so that the man page generator and the tests can link with it.
tables = {}
mains = {}
command_libraries = {}
foreach row : program_folders
  folder = row[1]
  if folder not in command_libraries
    subdir(folder)
    command_libraries += {folder: static_library('commands-' + row[0], sources,
      link_with: uses + [common], dependencies: folder == 'localhsm' ? libyaml : [], kwargs: layer)}
  endif
  tables += {row[0]: command_libraries[folder]}
  mains += {row[0]: files(folder / 'main.c')}
endforeach
