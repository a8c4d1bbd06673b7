# Extracts the enum constants and prototypes from the .def tables that also contain texts. Headers include these
# extracts instead of the tables, so that rewording a text recompiles only the files that use it.
#
# This works because configure_file() runs again when its input changes, but leaves an unchanged output alone. The
# patterns expect each row's macro and name at the start of a line.

sed = find_program('sed')
foreach output, row : {
  'error-codes.inc': ['base/errors.def', '(ERROR|GUESS)[(]([0-9]+), ([A-Z0-9_]+),', 'ERR_\\3 = \\2,'],
  'guess-ids.inc': ['base/guesses.def', '(RECORDED|STANDING|DOCUMENTED)[(]([A-Z0-9_]+),', 'GUESS_\\2,'],
  'leniency-ids.inc': ['base/leniencies.def', '(DOUBTFUL)[(]([A-Z0-9_]+),', 'LENIENCY_\\2,'],
  'placeholders.inc': ['base/placeholders.def', 'PLACEHOLDER[(]([A-Z0-9_]+),', 'PLACEHOLDER_\\1,'],
  'rule-functions.inc': ['lab/check-rules.def', 'RULE[(][A-Z0-9_]+, ([a-z0-9_]+),', 'void rule_\\1(struct checker *checker);'],
  'rule-ids.inc': ['lab/check-rules.def', 'RULE[(]([A-Z0-9_]+),', 'RULE_\\1,'],
}
  configure_file(input: '..' / row[0], output: output, capture: true,
    command: [sed, '-nE', 's/^@0@.*/@1@/p'.format(row[1], row[2]), '@INPUT@'])
endforeach
