### Running aws

# Sets $cause to the error that a program has written to standard error.
explain_failure() {
	local line
	cause=''
	while IFS= read -r line || [[ $line ]]; do
		[[ ! $line || ${cause,,} == *error* ]] || cause=${line//[^[:print:]]/?}
	done <"$work/errors"
	refuse "${cause:-the command failed without a message}"
}

# call_aws SIDE SERVICE OPERATION [OPTION...]: sets $answer, as text.
call_aws() {
	local side=$1
	[[ $4 == --generate-cli-skeleton ]] || allow "$READING_CALL" "${@:3}"
	answer=$(aws "${@:2}" --region "${region[$side]}" --output "${aws_output:-text}" "${endpoint[@]}" \
		2>"$work/errors" </dev/null) || explain_failure
}

# query_aws JQ_PROGRAM SIDE SERVICE OPERATION [OPTION...]: sets $answer to what the program makes of the JSON.
query_aws() {
	local is_ours="def is_ours: any(.TagList[]?; .Key == \"$TAG\" and .Value == \"$marker\");"
	aws_output=json call_aws "${@:2}" || return
	answer=$(printf '%s\n' "$answer" | jq -r "$is_ours $1" 2>"$work/errors") || explain_failure
}

aws_knows_hsm2m() {
	query_aws 'has("HsmType")' source cloudhsmv2 modify-cluster --generate-cli-skeleton input && [[ $answer == true ]]
}

# An older aws lacks create-cluster --mode and modify-cluster --hsm-type. It merges this file into its model of the API.
teach_aws() {
	local folder=$work/models/cloudhsmv2/2017-04-28
	! aws_knows_hsm2m || return 0
	mkdir -p "$folder"
	printf '%s\n' '{"version": 1.0, "merge": {"shapes": {
		"ClusterMode": {"type": "string"}, "NetworkType": {"type": "string"},
		"Cluster": {"members": {"Mode": {"shape": "ClusterMode"}, "NetworkType": {"shape": "NetworkType"}}},
		"CreateClusterRequest": {"members": {"Mode": {"shape": "ClusterMode"}, "NetworkType": {"shape": "NetworkType"}}},
		"ModifyClusterRequest": {"required": ["ClusterId"], "members": {"HsmType": {"shape": "HsmType"}}}
	}}}' >"$folder/service-2.sdk-extras.json"
	export AWS_DATA_PATH=$work/models${AWS_DATA_PATH:+:$AWS_DATA_PATH}
	aws_knows_hsm2m || die 'this aws lacks cloudhsmv2 modify-cluster --hsm-type. Install a current AWS CLI 2'
}
