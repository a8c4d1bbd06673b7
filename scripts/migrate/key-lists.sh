### Lists of keys

# Prints a line for each key of $owner, or without $owner for each key. It fails if the pages do not add up.
# A key is "partial" if an HSM lacks it, and "split" if the HSMs disagree about its attributes or users.
readonly KEY_LINES=$KEY_FORMS'
	def line: ."key-reference" as $ref | ."key-info" as $info | .attributes
		| if $owner == "" then "\($ref)||\(.label // "" | @uri)"
		elif any($info."key-owners"[]?; .username | ascii_downcase == $owner) | not
			then "\($ref)|foreign|\(.label // "" | @uri)"
		else (if .id then . else .id = "" end | settings([$info."shared-users"[]?.username | ascii_downcase] | sort;
				$info."key-quorum-values"."manage-key-quorum-value" // 0;
				$info."key-quorum-values"."use-key-quorum-value" // 0)) as $settings
			| (if $info."cluster-coverage" != "full" then "partial"
				elif ($settings | contains("=inconsistent"))
					or any($info."key-owners"[], $info."shared-users"[]?; ."key-coverage" == "inconsistent")
				then "split" else "whole" end) as $state
			| "\($ref)|\(."key-type") \(.class)|\(.label // "" | @uri)|\(material)|\($settings)|\(origin)|\($state)"
		end;
	[pages.data | {total: .total_key_count, refs: [.matched_keys[]."key-reference"], lines: [.matched_keys[] | line]}]
	| ([.[].refs[]] | [length, (unique | length)]) as $counts
	| if any(.[]; [.total, .total] != $counts) then error("the list changed while it was read") else .[].lines[] end'

# fetch_pages SIDE USER OPTION...: sets $pages to the files. A list that fails is not an empty list.
fetch_pages() {
	local side=$1 user=$2 page token=''
	pages=()
	can_log_in "$side" "$user" || return
	while [[ ! ${is_imagined[$side $user]} ]]; do
		page=$work/page.${#pages[@]}
		run_cli "$side $user" key list "${@:3}" --max-items "$PAGE_SIZE" ${token:+--starting-token "$token"} ||
			refuse "cannot list the keys of $user on the $side: $cause" || return
		[[ ! $token && $answer =~ \"total_key_count\":\ *0 ]] || pages+=("$page")
		member next_token && [[ $value != "$token" ]] && token=$value || break
	done
}

# sum_pages: sets $sum to a text that changes with the pages. A short list is that text itself.
sum_pages() {
	sum=empty
	((${#pages[@]} == 0)) || { ! IFS= read -r -N 30000 sum <"${pages[0]}" && ((${#pages[@]} == 1)); } ||
		sum=$(sha256sum "${pages[@]}")
}

# list_keys SIDE USER [FILTER|brief]: sets $listed to the references. It parses no list that is the same as before.
list_keys() {
	local name=$* view=$1 owner=$2 copies='' pages sum ref its_kind label material settings origin its_state
	[[ ${role[$1 $2]} != admin && $3 != brief ]] || view+=-brief owner=''
	fetch_pages "$1" "$2" ${owner:+--verbose ${3:+--filter $3}} || return
	sum_pages
	listed=(${list_references[$name]})
	[[ $sum != "${list_digest[$name]}" ]] || return 0
	[[ ! $other_side || $name != "destination $owner" ]] || ! has_same_copies || return 0
	[[ $kind == in-place || ! $owner || $sum == empty || $sum == '{'* ]] || drop_other_keys "$1"
	{ ((${#pages[@]} == 0)) || { [[ $kind != in-place && ${#pages[@]} == 1 ]] && ask_parser "$owner"; } ||
		jq -rn --arg owner "$owner" "def pages: inputs; $KEY_LINES" "${pages[@]}"; } >"$work/keys" 2>"$work/errors" ||
		explain_failure || return
	for ref in "${listed[@]}"; do
		key_kind[$view $ref]=''
	done
	listed=()
	while IFS='|' read -r ref its_kind label material settings origin its_state; do
		if [[ $its_kind == foreign ]]; then
			[[ $1 != source || $label == "$TAG"-* ]] || seen_label[$ref]=$label
			continue
		fi
		listed+=("$ref")
		ref="$view $ref"
		key_kind[$ref]=${its_kind:-unknown} key_label[$ref]=$label
		[[ ! $owner ]] || key_material[$ref]=$material key_settings[$ref]=$settings key_origin[$ref]=$origin \
			key_state[$ref]=$its_state
		[[ $label != "$TAG"* ]] || ! is_temporary $ref || : "${leftovers[$1 $2]:=an earlier run has left them}"
	done <"$work/keys"
	list_digest[$name]=$sum copies_digest[$name]=$copies list_references[$name]=${listed[*]}
}

# find_differences WANTED ACTUAL: sets $differences to the names of the settings that are known, and differ.
find_differences() {
	local pair
	differences=''
	[[ $1 != "$2" ]] || return 0
	for pair in $1; do
		[[ " $2 " == *" $pair "* || $pair == *=null ]] || differences+="${differences:+ }${pair%%=*}"
	done
}

list_destination() {
	list_keys destination "$owner" && reaches_every_hsm destination "$owner"
}

# The service copies token keys to the HSMs that lack them, within minutes.
has_keys_everywhere() {
	local ref
	list_destination || return
	for ref in "${listed[@]}"; do
		[[ ${key_state[destination $ref]} != partial ]] || is_temporary destination "$ref" ||
			refuse "key $ref is not on every HSM of the destination" || return
	done
}

# Lists the destination. A key that stays on some HSMs only fails by itself, later.
await_keys() {
	until_seen 'the service has copied the keys' has_keys_everywhere || list_destination
}

# is_everywhere NEW_REF
is_everywhere() {
	[[ ${key_kind[destination $1]} ]] || refuse "the destination lacks key $1" || return
	[[ ${key_state[destination $1]} != partial ]] ||
		refuse "$1 is not on every HSM of the destination. Run the script again when all of them answer"
}

# looks_temporary VIEW REF: of any runbook.
looks_temporary() {
	local label=${key_label[$1 $2]}
	[[ $label == "$TAG"-?* && ${user_role[${label#"$TAG"-}]} && ${key_settings[$1 $2]} =~ \ id=[0-9a-f]{32} ]]
}

# is_temporary SIDE REF: those of this directory have the label $TAG-OWNER, and an id that begins with a marker.
is_temporary() {
	[[ ${key_label[$1 $2]} == "$TAG-$owner" && ${key_settings[$1 $2]} =~ \ id=($own_markers) ]]
}

# identify SIDE REF: sets $value to what a key and its copy have in common.
identify() {
	local label=${key_label[$1 $2]}
	[[ $1 == destination ]] || label=${label:-${new_label[$2]}}
	value="${key_kind[$1 $2]}|$label|${key_material[$1 $2]}"
}

# looks_like REF NEW_REF
looks_like() {
	identify source "$1"
	[[ $value == "${key_kind[destination $2]}|${key_label[destination $2]}|${key_material[destination $2]}" ]]
}
