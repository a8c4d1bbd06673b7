# Completion of localhsm's programs in bash: the programs say themselves what can
# follow. bash-completion finds this file by itself once it is installed; otherwise it can be sourced.

# Takes a line apart as bash does, and expands nothing in it. Sets words; quote, the one that is still open;
# and kept, what the last word has in front of the part that bash will replace.
_localhsm_split() {
	local line=$1 char word='' begun='' outside='' i
	words=() quote='' kept=''
	for ((i = 0; i < ${#line}; i++)); do
		char=${line:i:1}
		if [[ -z $quote && $char == [[:blank:]] ]]; then
			[[ -z $begun ]] || words+=("$word")
			word='' begun='' kept=''
			continue
		fi
		begun=1
		if [[ -n $quote && $char == "$quote" ]]; then
			quote='' kept=$outside
		elif [[ $char == \\ && $quote != \' ]]; then
			i=$((i + 1))
			char=${line:i:1}
			[[ -z $quote || $char == [\\\"\`\$] ]] || word+=\\
			word+=$char
		elif [[ -n $quote ]]; then
			word+=$char
		elif [[ $char == [\'\"] ]]; then
			outside=$kept quote=$char kept=$word
		else
			word+=$char
			[[ $COMP_WORDBREAKS != *"$char"* ]] || kept=$word
		fi
	done
	words+=("$word")
}

# Writes a candidate so that it stays text, inside the quote that is open or without one.
_localhsm_quote() {
	case $quote in
	\') REPLY=${1//\'/\'\\\'\'} ;;
	\")
		REPLY=${1//\\/\\\\}
		REPLY=${REPLY//\"/\\\"}
		REPLY=${REPLY//\$/\\\$}
		REPLY=${REPLY//\`/\\\`}
		;;
	*)
		REPLY=''
		[[ -z $1 ]] || printf -v REPLY %q "$1"
		;;
	esac
}

# The programs of the Client SDK have the same names, and are not to be run for this. Ours lie beside localhsm.
_localhsm_is_ours() {
	local file
	file=$(readlink -f -- "$(type -P -- "$1")")
	[[ -x ${file%/*}/localhsm ]]
}

_localhsm_complete() {
	local program=${1/#\~\//${HOME-}/} quote kept status candidate REPLY
	local -a words candidates

	COMPREPLY=()
	if ! _localhsm_is_ours "$program"; then
		compopt -o default 2>/dev/null || :
		return 0
	fi
	_localhsm_split "${COMP_LINE:0:COMP_POINT}"
	mapfile -t candidates < <(set +e; "$program" __complete "${words[@]:1}" 2>/dev/null; echo $?)
	status=${candidates[-1]}
	unset 'candidates[-1]'
	if [[ $status -eq 3 ]]; then
		# A file is wanted: bash knows best.
		compopt -o default 2>/dev/null || :
		return 0
	fi
	for candidate in "${candidates[@]}"; do
		_localhsm_quote "${candidate#"$kept"}"
		COMPREPLY+=("$REPLY")
	done
	if [[ ${candidates[0]-} == *= ]]; then
		compopt -o nospace 2>/dev/null || :
	fi
}

complete -F _localhsm_complete @PROGRAMS@
