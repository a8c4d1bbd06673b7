# The programs. Each folder sets `sources`, and `uses` for the libraries of other commands that it needs.

subdir('common')
subdir('sdk3')

# The tables are libraries without the mains, for the man pages and the tests too.
tables = {}
mains = {}
command_libraries = {}
foreach row : program_folders
  folder = row[1]
  if folder not in command_libraries
    subdir(folder)
    command_libraries += {folder: static_library('commands-' + row[0], sources,
      link_with: uses + [common], kwargs: layer)}
  endif
  tables += {row[0]: command_libraries[folder]}
  mains += {row[0]: files(folder / 'main.c')}
endforeach
