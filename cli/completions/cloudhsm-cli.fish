# Tab completion for localhsm's programs in fish. Each program's __describe command lists the candidates.

function __localhsm_complete
    # Prefer -x, because -o no longer removes quotes in fish 4. Older versions have only -o.
    set -l before (commandline -xpc 2>/dev/null; or commandline -opc)
    set -l program (string replace -r '^~/' "$HOME/" -- $before[1])
    # AWS's own programs have the same names, so run a program only if it is installed next to localhsm.
    test -x (dirname (realpath (command -s $program)))/localhsm; or return 3
    set -l typed (commandline -ct)
    set -l word (string unescape -- $typed; or printf '%s\n' $typed)
    $program __describe $before[2..] "$word" 2>/dev/null
end

# Status 3 means that a file name is expected, which fish completes itself.
function __localhsm_wants_file
    __localhsm_complete >/dev/null
    test $status -eq 3
end

for program in @PROGRAMS@
    complete -c $program -n 'not __localhsm_wants_file' -f -a '(__localhsm_complete)'
    complete -c $program -n __localhsm_wants_file -F
end
