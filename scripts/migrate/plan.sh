### The plan

# What a key and its copy have in common, from attributes in the form of key list. The plan has the same form, and
# lacks what it does not know: that reads "null".
readonly KEY_FORMS='
	def text: tojson | .[1:-1];
	def number: if type == "string" then try tonumber catch "inconsistent" else . end;
	# hsm1.medium prints the bare point, and hsm2m.medium puts a DER header before it.
	def point: ({secp224r1: 57, secp384r1: 97, secp521r1: 133, ed25519: 32}[.curve] // 65) as $bytes
		| "\(."ec-point"[-2 * $bytes:]) \(if .curve == "secp256r1" then "prime256v1" else .curve end)";
	def material: if .modulus then "\(.modulus) \(."public-exponent")" elif ."ec-point" then point
		else "\(."check-value" // "none") \(."key-length-bytes")" end | text;
	def settings($sharees; $manage; $use): "encrypt=\(.encrypt) decrypt=\(.decrypt) sign=\(.sign) verify=\(.verify)"
		+ " wrap=\(.wrap) unwrap=\(.unwrap) derive=\(.derive) extractable=\(.extractable) private=\(.private)"
		+ " sensitive=\(.sensitive) wrap-with-trusted=\(."wrap-with-trusted") trusted=\(.trusted)"
		+ " destroyable=\(.destroyable) modifiable=\(.modifiable) sharees=\($sharees | if . then join(",") else . end)"
		+ " manage-quorum=\($manage | number) use-quorum=\($use | number)"
		+ " id=\(if .id then .id | ltrimstr("0x") else null end)" | text;
	def origin: "local=\(.local) always-sensitive=\(."always-sensitive") never-extractable=\(."never-extractable")"
		| text;'

# Prints the plan as lines of fields. Every field is checked or encoded, so that no label can become a word of its own.
# A cell of the CSV that begins like a formula gets an apostrophe, so that a spreadsheet shows it as text.
readonly PLAN_LINES=$KEY_FORMS'
	def word: if . then tostring | if @uri == . then . else error("unexpected value \(tojson)") end else "" end;
	def words: [.[]? | split(":") | map(word) | join(":")] | join(" ");
	def printable: explode | map(if . >= 127 and . < 160 or . >= 8232 and . < 8239 or . >= 8294 and . < 8298
		then 65533 else . end) | implode | tojson;
	def cell: . // "" | if {"=": 1, "+": 1, "-": 1, "@": 1, "\t": 1, "\r": 1}[.[0:1]] then "\u0027" + . else . end;
	def moves: .route and .route != "rotate" and .route != "stays" and .route != "undecided";
	def by_owner: group_by(.owner)[]
		| [(.[0].owner | word | ascii_downcase), (map(."key-reference") | join(" ") | text)];
	if .format != 1 then error("it is not a plan of format 1") else . end
	| (.keys + ."other-keys") as $keys
	| ({complete: (.complete | word), ready: (."all-keys-move" | word),
		gaps: (if ."needs-repair" != false or any(.keys[]; .route == "undecided" and (.waiver | not)) then []
			elif .gaps then [.gaps[] | ."keys-of" // "-"] else [.users[] | select(.unlisted).username] end
			| unique | words | ascii_downcase),
		zone: (if .date then ."extra-hsm"."availability-zone" | word else "any" end),
		actions: ((."iam-actions" // []) - (."optional-iam-actions" // []) | words)}
		+ (.source | {"source id": ."cluster-id", "source region": .region, "source type": ."hsm-type",
			"source mode": .mode, "source hsms": .hsms, twin, certificate: ."certificate-sha256"} | map_values(word))
		+ (.destination | ({kind, "destination id": ."cluster-id", "destination region": .region, hsms,
			"destination type": ."hsm-type", "destination mode": .mode, days: ."backup-retention-days",
			network: ."network-type"} | map_values(word))
			+ {subnets: (."rehearsal-subnet-ids" | words), users: ([."other-users"[]?.username] | words),
				tags: ([.tags[]? | {Key: .key, Value: .value}] | tojson | @uri)})
		| to_entries[] | ["fact", .key, .value]),
	(.destination."other-keys"[]? | ["fact", "key \(."key-reference" | word)", "true"]),
	(.complete as $is_complete | {undecided: [.keys[] | select(.route == "undecided")."key-reference"],
		unseen: [."other-keys"[]? | select((.unseen or (.owner or $is_complete | not)) and (.waiver | not))
			| ."key-reference"],
		copies: [.keys[] | select((.route == "rotate" or .route == "stays") and (.waiver | not))
			| "\(."key-reference"):\(."destination-reference" // ."may-be-same-as" // empty)"]}
		| to_entries[] | ["fact", .key, (.value | words)]),
	($keys[], .users[], .destination."other-users"[]? | select(.waiver == "user")
		| ["fact", "waived \(.username // ."key-reference" | word | ascii_downcase)", "true"]),
	(.users[] | select(."locked-out" == false) | ["fact", "unlocked \(.username | word | ascii_downcase)", "true"]),
	(.users[] | select(.unlisted) | ["fact", "unlisted \(.username | word | ascii_downcase)", "true"]),
	(("source", "destination") as $side | .[$side]."quorum-values" // {} | to_entries[]
		| ["fact", "\($side) quorum \(.key | word)", (.value | word)]),
	(.users[] | ["user", (.username | ascii_downcase, .), .role, .route, (.mfa, .quorum | tostring)] | map(word)),
	($keys | (["all"] + by_owner), (map(select(moves)) | ["owner"] + by_owner)
		| if .[0:2] == ["owner", ""] then error("it names no owner of the keys \(.[2])") else . end),
	($keys[] | . as $key | (.attributes // {}) as $known
		| (["key", ."key-reference", .route, ."key-spec", ."key-usage", ."private-key"] | map(word))
		+ [(."new-label" // "" | @uri), "\(."key-type" | word) \(.class | word)", (.label // "" | @uri),
			(if .class == "secret-key" or $known.modulus or $known."ec-point" then $known | material else "" end),
			($known | origin, settings($key.sharees; $key."manage-quorum"; $key."use-quorum")),
			([(.label, .owner | cell), .route] | @csv | @uri),
			(if moves then "" else .reason // "" | text | split("|") | join("/") end),
			(.label // "" | if @uri == . then tojson else printable | split("|") | join("\\u007c") end)])
	| join("|")'

# add_planned_key FIELD...: see PLAN_LINES.
add_planned_key() {
	local ref=$1 way=$2 its_kind=$7 settings=${11} name="plan $1"
	[[ $ref == 0x+([0-9a-f]) && ! ${key_kind[$name]} ]] || die "$plan has a wrong or repeated key reference: $ref"
	key_kind[$name]=$7 key_label[$name]=$8 key_material[$name]=$9 key_origin[$name]=${10} key_settings[$name]=${11}
	shown_label[$ref]=${14}
	[[ $way ]] || return 0 # It is outside the filter.
	references+=("$ref") route[$ref]=$way csv_cells[$ref]=${12}
	[[ ! $3$5 ]] || kms_spec[$ref]=$3 kms_usage[$ref]=$4 private_half[$ref]=$5
	[[ ! $6 ]] || new_label[$ref]=$6
	if looks_temporary plan "$ref"; then
		result[$ref]=left detail[$ref]='a temporary key of a runbook' # The plan was made after a killed run.
		return
	fi
	case ${planned[kind]}:$way in
	*:rotate | *:stays | *:undecided) result[$ref]=left detail[$ref]=${13} ;;
	in-place:in-place | *clone:restore | *clone:replicate | *cl*:wrap | *cl*:trusted-wrap | *cl*:pem | kms:kms)
		result[$ref]=pending moving_keys=$((moving_keys + 1))
		# Only an admin trusts a key: the wrapping key, the copy of a trusted key, or the destination's witness.
		[[ $settings == *trusted=true* && $way == @(*wrap|pem|kms) ]] || return 0
		[[ $settings != *wrap-with-trusted=true* ]] || planned[source admin]=needed
		[[ $way != kms ]] || return 0
		[[ $settings != *' trusted=true'* ]] || planned[destination admin]=needed planned[has trusted]=true
		[[ $its_kind != generic-secret* ]] || planned[destination admin]=needed
		;;
	*) die "$plan has the route '$way' for a destination of the kind '${planned[kind]}'. Run localhsm plan again" ;;
	esac
}

read_plan() {
	local fields
	jq -r "$PLAN_LINES" "$plan" >"$work/plan" && [[ -s $work/plan ]] ||
		die "cannot read $plan. Run localhsm plan --runbook again"
	while IFS='|' read -r -a fields; do
		set -- "${fields[@]:1}"
		case ${fields[0]} in
		fact) planned[$1]=$2 ;;
		user) users+=("$1") user_spelling[$1]=$2 user_role[$1]=$3 user_route[$1]=$4 user_protection[$1]="$5 $6" ;;
		owner) owners+=("$1") keys_of[$1]=$2 ;;
		all) all_keys_of[${1:--}]=$2 ;; # "-" owns the keys that only an admin has seen.
		key) add_planned_key "$@" ;;
		esac
	done <"$work/plan"
	kind=${planned[kind]} hsm_type=${planned[destination type]} hsm_mode=${planned[destination mode]}
	cluster_id=([source]=${planned[source id]} [destination]=${planned[destination id]})
	region=([source]=${planned[source region]} [destination]=${planned[destination region]})
	: "${hsm_count:=${planned[hsms]:-0}}"
	has_word "${routes[*]}" "${kind#new-}" && [[ $hsm_count =~ ^[0-9]+$ ]] ||
		die "$plan has a destination of the kind '$kind', and this script is for: ${routes[*]}." \
			'Run localhsm plan --runbook again'
	[[ $kind == new-* || ! $given_cluster$subnets ]] ||
		usage_error '--destination-cluster-id and --subnet-ids are for a plan with a new cluster'
	[[ $kind == new-clone || ! $given_backup ]] || usage_error '--backup-id is for a plan with a new clone'
	[[ $kind == new-cluster || ! $ca_key ]] || usage_error '--ca-key is for a plan with a new, unrelated cluster'
	[[ ${planned[complete]} == true ]] || note 'The plan was made from incomplete lists. It may lack keys and users.'
}
