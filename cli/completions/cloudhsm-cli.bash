# Tab completion for localhsm's programs in bash. Each program's __describe command lists the candidates.
# bash-completion loads this file automatically once it is installed. You can also source it.

# Splits a line into words as bash does, without expanding anything. Sets 'words' to the result, 'quote' to any
# unclosed quote character, and 'kept' to the prefix of the last word that bash won't replace. Redirections are left out
# of 'words', and 'redirected' is nonempty if the last word is the target of one.
_localhsm_split() {
	local line=$1 char word='' begun='' outside='' i
	words=() quote='' kept='' redirected=''
	for ((i = 0; i < ${#line}; i++)); do
		char=${line:i:1}
		if [[ -z $quote && $char == [[:blank:]\<\>] ]]; then
			# The 2 in "2>" is part of the redirection.
			[[ $word$char != [0-9\&][\<\>] ]] || begun=''
			if [[ -n $begun ]]; then
				[[ -n $redirected ]] || words+=("$word")
				redirected=''
			fi
			[[ $char == [[:blank:]] ]] || redirected=1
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

# Sets REPLY to a candidate, escaped so that bash reads it literally in the current quoting context.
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

# AWS's own programs have the same names, so run a program only if it is installed next to localhsm.
_localhsm_is_ours() {
	local file
	file=$(readlink -f -- "$(type -P -- "$1")")
	[[ -x ${file%/*}/localhsm ]]
}

_localhsm_complete() {
	local program=${1/#\~\//${HOME-}/} quote kept redirected status candidate note REPLY
	local -a words candidates

	COMPREPLY=()
	_localhsm_split "${COMP_LINE:0:COMP_POINT}"
	if [[ -n $redirected ]] || ! _localhsm_is_ours "$program"; then
		compopt -o default 2>/dev/null || :
		return 0
	fi
	mapfile -t candidates < <(set +e; "$program" __describe "${words[@]:1}" 2>/dev/null; echo $?)
	status=${candidates[-1]}
	unset 'candidates[-1]'
	if [[ $status -eq 3 ]]; then
		# Status 3 means that a file name is expected, so let bash complete it.
		compopt -o default 2>/dev/null || :
		return 0
	fi
	for candidate in "${candidates[@]}"; do
		note=''
		if [[ $candidate == *$'\t'* ]]; then
			note=${candidate#*$'\t'} candidate=${candidate%%$'\t'*}
		fi
		_localhsm_quote "${candidate#"$kept"}"
		# Add the note only when bash is listing the candidates (type 63), so that it is never inserted.
		if [[ -n $note && ${COMP_TYPE-} == 63 && ${#candidates[@]} -gt 1 ]]; then
			REPLY+=" ($note)"
		fi
		COMPREPLY+=("$REPLY")
	done
	if [[ ${candidates[0]-} == *[=/] ]]; then
		compopt -o nospace 2>/dev/null || :
	fi
}

complete -F _localhsm_complete @PROGRAMS@
