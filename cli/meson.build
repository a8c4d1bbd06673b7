# The command-line framework. It depends only on src/base and src/json.

sources = files(
  'args.c',
  'complete.c',
  'confusable.c',
  'context.c',
  'diagnose.c',
  'dispatch.c',
  'fold.c',
  'history.c',
  'interrupt.c',
  'key-sequence.c',
  'keyboard.c',
  'misplaced.c',
  'nearest.c',
  'new-password.c',
  'output.c',
  'parse.c',
  'parse-check.c',
  'parse-value.c',
  'piped.c',
  'plain.c',
  'program.c',
  'progress.c',
  'prompt.c',
  'record.c',
  'render.c',
  'repl.c',
  'reply.c',
  'resolve.c',
  'shell-syntax.c',
  'table.c',
  'terminal.c',
  'terminal-mode.c',
  'text.c',
  'tokenise.c',
  'usage.c',
  'edit/edit.c',
  'edit/editrc.c',
  'edit/keymap.c',
  'edit/tab.c',
  'edit/words.c',
  'man/command.c',
  'man/man.c',
  'man/text.c',
  'style/style.c',
  'style/aws/boxes.c',
  'style/aws/format.c',
  'style/aws/parse.c',
  'style/aws/render.c',
  'style/aws/table.c',
  'style/aws/usage.c',
  'style/clap/format.c',
  'style/clap/help.c',
  'style/clap/man.c',
  'style/clap/rows.c',
  'style/clap/style.c',
  'style/clap/usage.c',
  'style/lines/help.c',
  'style/lines/man.c',
  'style/lines/parse.c',
  'style/lines/reply.c',
  'style/lines/style.c',
  'style/lines/usage.c',
  'style/lines/visit.c',
)
cli = static_library('cli', sources, dependencies: libedit, kwargs: layer)

# Skip 'configure', because shells would apply its completion to every ./configure script.
completed = []
foreach name : program_names
  completed += name == 'configure' ? [] : [name]
endforeach

completions = {}
foreach file : ['cloudhsm-cli.bash', 'cloudhsm-cli.fish', '_cloudhsm-cli']
  completions += {file: configure_file(input: 'completions' / file, output: file,
    configuration: {'PROGRAMS': ' '.join(completed)})}
endforeach

# bash and fish load a completion file by the command's name, so install one copy for each program.
foreach name : completed
  install_data(completions['cloudhsm-cli.bash'],
    rename: name,
    install_dir: get_option('datadir') / 'bash-completion' / 'completions')
  install_data(completions['cloudhsm-cli.fish'],
    rename: name + '.fish',
    install_dir: get_option('datadir') / 'fish' / 'vendor_completions.d')
endforeach
# Debian's zsh reads vendor-completions under /usr, and site-functions under other prefixes.
foreach folder : ['site-functions', 'vendor-completions']
  install_data(completions['_cloudhsm-cli'], install_dir: get_option('datadir') / 'zsh' / folder)
endforeach
