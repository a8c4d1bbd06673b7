# Layer 4: the shell. It knows no word of HSMs and sees nothing of the engine but base and json.

sources = files(
  'args.c',
  'complete.c',
  'confusable.c',
  'context.c',
  'dispatch.c',
  'edit.c',
  'faults.c',
  'help.c',
  'help-look.c',
  'history.c',
  'interrupt.c',
  'keyboard.c',
  'man.c',
  'man-command.c',
  'man-look.c',
  'man-text.c',
  'nearest.c',
  'output.c',
  'parse.c',
  'parse-aws.c',
  'parse-check.c',
  'parse-look.c',
  'parse-value.c',
  'plain.c',
  'program.c',
  'progress.c',
  'prompt.c',
  'record.c',
  'render.c',
  'render-aws.c',
  'render-aws-boxes.c',
  'render-aws-table.c',
  'render-aws-yaml.c',
  'repl.c',
  'reply.c',
  'reply-look.c',
  'resolve.c',
  'rows.c',
  'table.c',
  'text.c',
  'tokenise.c',
  'usage.c',
  'usage-aws.c',
  'usage-look.c',
  'visit-look.c',
)
cli = static_library('cli', sources, dependencies: libedit, kwargs: layer)

# Shells would use a completion of 'configure' for every ./configure.
completed = []
foreach name : program_names
  completed += name == 'configure' ? [] : [name]
endforeach

completions = {}
foreach file : ['cloudhsm-cli.bash', 'cloudhsm-cli.fish', '_cloudhsm-cli']
  completions += {file: configure_file(input: 'completions' / file, output: file,
    configuration: {'PROGRAMS': ' '.join(completed)})}
endforeach

# Where the shells look by themselves; bash and fish for the name of the command that is completed.
foreach name : completed
  install_data(completions['cloudhsm-cli.bash'],
    rename: name,
    install_dir: get_option('datadir') / 'bash-completion' / 'completions')
  install_data(completions['cloudhsm-cli.fish'],
    rename: name + '.fish',
    install_dir: get_option('datadir') / 'fish' / 'vendor_completions.d')
endforeach
# Under /usr, Debian's zsh reads the second; anywhere else the first is read.
foreach folder : ['site-functions', 'vendor-completions']
  install_data(completions['_cloudhsm-cli'], install_dir: get_option('datadir') / 'zsh' / folder)
endforeach
