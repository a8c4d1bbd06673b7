# Completion of localhsm's programs in fish: the programs say themselves what can follow.

function __localhsm_complete
    # Since fish 4, -o leaves the quotes on.
    set -l before (commandline -xpc 2>/dev/null; or commandline -opc)
    set -l program (string replace -r '^~/' "$HOME/" -- $before[1])
    # The programs of the Client SDK have the same names, and are not to be run for this. Ours lie beside localhsm.
    test -x (dirname (realpath (command -s $program)))/localhsm; or return 3
    set -l typed (commandline -ct)
    set -l word (string unescape -- $typed; or printf '%s\n' $typed)
    $program __complete $before[2..] "$word" 2>/dev/null
end

# Names of files are completed by fish itself, which knows best.
function __localhsm_wants_file
    __localhsm_complete >/dev/null
    test $status -eq 3
end

for program in @PROGRAMS@
    complete -c $program -n 'not __localhsm_wants_file' -f -a '(__localhsm_complete)'
    complete -c $program -n __localhsm_wants_file -F
end
