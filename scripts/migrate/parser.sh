### One jq for all lists of keys that have one page [clone cluster kms]

# Each temporary key costs a list, and jq 1.6 takes longer to start than the HSMs take to answer. The parser appends its
# lines to a file, and then writes a line to standard error. After any other outcome each list gets a jq of its own.
parser_input='' parser_signal='' is_parser_usable=true

start_parser() {
	local program='.owner as $owner | .page as $page | def pages: $page; ('$KEY_LINES'), "end", (0 | debug | empty)'
	mkfifo "$work/parser" || return
	exec {parser_input}> >(close_inherited && exec 9>&- 2>"$work/parser" >>"$work/parsed" &&
		exec jq -r --unbuffered "$program")
	exec {parser_signal}<"$work/parser"
}

# ask_parser OWNER: prints what KEY_LINES makes of the first of $pages, or fails and prints nothing.
ask_parser() {
	local owner=$1 text signal
	$is_parser_usable || return
	is_parser_usable=false
	{ [[ $parser_input ]] || start_parser; } && : >"$work/parsed" && {
		printf '{"owner": "%s", "page": ' "$owner"
		if [[ $sum == '{'* ]]; then printf '%s' "$sum"; else cat "${pages[0]}"; fi
		printf '}\n'
	} >&"$parser_input" && read -r -t 10 -u "$parser_signal" signal && [[ $signal == *DEBUG* ]] || return
	IFS= read -r -d '' text <"$work/parsed"
	[[ $text == *$'end\n' ]] && is_parser_usable=true && printf '%s' "${text:0:${#text}-4}"
}
