### Running aws

# Sets $cause to the error that a program has written to standard error. The client's log may be there, too.
explain_failure() {
	local line
	cause=''
	while IFS= read -r line || [[ $line ]]; do
		[[ $line != @(????-??-??T*Z\ *|thread\ *panicked*|note:\ *|Error\ writing\ to\ log*) ]] || continue
		[[ ! $line || ${cause,,} == *error* ]] || cause=${line//[^[:print:]]/?}
	done <"$work/errors"
	refuse "${cause:-the command failed without a message}"
}

# run_jq PROGRAM: replaces $answer. jq starts slowly, and most answers are the same as the last time.
run_jq() {
	local program=$1 question="$1 $answer" output
	if [[ ! ${jq_output[$question]} ]]; then
		output=$(printf '%s\n' "$answer" | jq -r "$program" 2>"$work/errors") || explain_failure || return
		jq_output[$question]=.$output
	fi
	answer=${jq_output[$question]#.}
}

# call_aws SIDE SERVICE OPERATION [OPTION...]: sets $answer, as text. In our locale, aws may fail on tags beyond ASCII.
call_aws() {
	local side=$1
	[[ $4 == --generate-cli-skeleton ]] || allow "$READING_CALL" "${@:3}"
	answer=$(exec 2>"$work/errors" </dev/null && LC_ALL=$user_locale \
		exec aws "${@:2}" --region "${region[$side]}" --output "${aws_output:-text}" "${endpoint[@]}") ||
		explain_failure
}

# query_aws JQ_PROGRAM SIDE SERVICE OPERATION [OPTION...]: sets $answer to what the program makes of the JSON.
query_aws() {
	local program=$1 operation=$4
	[[ $program != *is_ours* ]] ||
		program="def is_ours: any(.TagList[]?; .Key == \"$TAG\" and .Value == \"$marker\"); $program"
	aws_output=json call_aws "${@:2}" || return
	[[ $answer != *'"NextToken": "'* ]] || refuse "aws gave only the first page of $operation" || return
	run_jq "$program"
}

aws_knows_hsm2m() {
	aws_output=json call_aws source cloudhsmv2 modify-cluster --generate-cli-skeleton input &&
		[[ $answer == *'"HsmType"'* ]]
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
}
