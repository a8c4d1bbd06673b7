### Copying keys by wrapping [clone cluster]

# A key waits for its sharees: with a quorum, they could not be added later without approvals.
can_copy() {
	local user
	is_as_planned "$1" || return
	! has_setting source "$1" sharees= && setting source "$1" sharees || return 0
	for user in ${value//,/ }; do
		[[ ${role[destination $user]} == crypto-user && ${is_whole[destination $user]} == true ]] ||
			refuse "it is shared with $user, who is not on every HSM of the destination." \
				"Add that user to the credentials" || return
	done
}

# creation_options REF: sets $options, except label and id. What is left out takes its default, and a quorum is then
# lost silently. Most keys are like an earlier one.
creation_options() {
	local pair class=${key_kind[source $1]#* } settings=${key_settings[source $1]% id=*}
	options=(${options_of[$class $settings]})
	((${#options[@]} == 0)) || return 0
	local attributes=() sharees=() quorum=() is_guarded=true
	! has_setting source "$1" manage-quorum=0 || is_guarded=false
	for pair in $settings; do
		case $pair in
		sharees= | *-quorum=0 | trusted=* | sensitive=true | *=null) ;;
		sharees=*) pair=${pair#*=} && sharees=(--share-crypto-users ${pair//,/ }) ;;
		*-quorum=*) quorum+=("--${pair%-quorum=*}-key-quorum-value" "${pair#*=}") ;;
		sensitive=false) [[ $class != private-key ]] || attributes+=("$pair") ;;
		# These two would make a mistake permanent. They follow the proof, unless that would take approvals.
		destroyable=false) ! $is_guarded || attributes+=("$pair") ;;
		modifiable=false) ! $is_guarded || has_setting source "$1" trusted=true || attributes+=("$pair") ;;
		sign=* | verify=*) [[ $pair == *false && $class != secret-key ]] || attributes+=("$pair") ;;
		destroyable=true | modifiable=true | extractable=true | private=true) ;;
		*=true | extractable=false | private=false) attributes+=("$pair") ;;
		esac
	done
	options=("${sharees[@]}" "${quorum[@]}" --attributes "${attributes[@]}")
	options_of[$class $settings]=${options[*]}
}

take_status() {
	return "$2"
}

export_key() {
	[[ ! ${new_reference[$1]} ]] || return 0
	has_setting source "$1" trusted=false || can_log_in destination "${admin[destination]}" || return
	case ${key_kind[source $1]} in
	*public-key)
		submit take_status "$1" "source $owner" key generate-file --encoding pem --path "$work/$1.pem" \
			--filter "key-reference=$1"
		;;
	# The proof needs this wrap anyway, and one wrap takes fewer approvals than two.
	generic-secret*) can_wrap "$1" && witness "$1" source "$1" ;;
	*)
		[[ ${exported[$1]} ]] || { can_wrap "$1" && once transport make_transport_pair &&
			wrap_key "$1" source "$1" "${temporary[source transport]}" rsa-aes "${OAEP[@]}"; }
		;;
	esac
}

# A wrong --key-type-class can succeed, so it comes from the key itself.
import_key() {
	local words type=${key_kind[source $1]% *} label=${key_label[source $1]:-${new_label[$1]}}
	local id=${key_settings[source $1]##* id=}
	[[ ! ${new_reference[$1]} ]] || return 0
	printf -v label '%b' "${label//%/\\x}"
	creation_options "$1"
	case ${key_kind[source $1]} in
	*public-key) words=(import pem --path "$work/$1.pem") type+=-public ;;
	generic-secret*)
		words=(unwrap aes-zero-pad "--data=${witnessed[source $1]}"
			--filter "key-reference=${temporary[destination witness]}")
		;;
	*private-key) type+=-private ;&
	*)
		words=(unwrap rsa-aes "${OAEP[@]}" "--data=${exported[$1]}"
			--filter "key-reference=${temporary[destination transport]}")
		;;
	esac
	words+=(--key-type-class "$type" "--label=$label" "${options[@]}" ${id:+"id=0x$id"})
	[[ ${words[*]: -1} != --attributes ]] || unset "words[${#words[@]} - 1]"
	submit take_copy "$1" "destination $owner" key "${words[@]}"
}

take_copy() {
	if (($2 == 0)) && new_key_reference; then
		# A dry run has no new key to read, so it presumes one with the options and the quorum of the command.
		! $dry_run || value=COPY-OF-$1 \
			key_settings[destination COPY-OF-$1]=" ${options[*]} sharees=${key_settings[source $1]#* sharees=}"
		claim "$1" "$value"
		save_key "$1"
		exported[$1]=''
	else
		doubt[$1]=$cause has_doubts=true
	fi
}

# A command that failed may have made its key all the same. It is repeated only if the HSM was busy and has no such key.
settle_doubt() {
	cause=${doubt[$1]}
	[[ ${new_reference[$1]} ]] || [[ $2 -lt 16 && $cause =~ $BUSY ]]
}

copy_keys() {
	local has_doubts seconds
	for seconds in 1 2 4 8 16; do
		has_doubts=false
		each_key export_key
		each_key import_key
		$has_doubts || return 0
		pause "$seconds"
		await_keys || each_key settle_doubt 16
		recognize_keys
		each_key settle_doubt "$seconds"
	done
}

wrap_keys_of_owner() {
	local step unfinished='' options
	local -A options_of
	refresh_keys && check_login destination "$owner" && await_keys || return
	each_key keep_earlier_copy
	each_key can_copy
	recognize_keys
	in_parts 70 copy_keys
	$dry_run || { await_keys && in_parts 30 prove_keys; } || return
	# Nothing can be changed after modifiable=false, so every HSM must show each step before the next.
	for step in 'trusted true' 'destroyable false' 'modifiable false'; do
		until_seen "every HSM has set ${step% *}" lock_down_keys $step || each_key lock_down $step last
	done
	$dry_run || each_key compare_settings
}
