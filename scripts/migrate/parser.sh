### One jq for all lists of keys [clone cluster kms]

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

# drop_other_keys SIDE: each list has the public keys of all users. This makes one page of $pages, without the keys that
# do not name $owner, except those of the source that the plan lacks. Pages in another layout, or that do not add up, stay.
drop_other_keys() {
	awk -v side="$1" -v user="\"$owner\"" '
		BEGIN { printf "{\"data\": {\"matched_keys\": [" }
		FILENAME == ARGV[1] { if (match($0, /^key[|][^|]*/)) planned[substr($0, 5, RLENGTH - 4)]; next }
		/^      [{]$/ { key = ""; is_own = 0; next }
		/^      [}],?$/ {
			if (is_own || side == "source" && !(ref in planned)) printf "%s{%s}", (kept++ ? "," : ""), key
			count++; next
		}
		/^ *"key-reference": "/ { split($0, words, "\""); ref = words[4]; unique += !seen[ref]++ }
		/"username"/ && index(tolower($0), user) { is_own = 1 }
		/^       / { key = key $0; next }
		/^    "total_key_count": / { totals[$2 + 0]; pages++ }
		END {
			for (total in totals) if (total + 0 != count || count != unique) exit 1
			printf "], \"total_key_count\": %d}}\n", kept
			exit pages != ARGC - 2
		}' "$work/plan" "${pages[@]}" >"$work/page.own" && pages=("$work/page.own")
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
