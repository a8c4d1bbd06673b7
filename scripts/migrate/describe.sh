### What AWS says about a cluster

readonly CLUSTER_LINES='.Clusters[0] // empty | "state \(.State)", "type \(.HsmType)", "mode \(.Mode // "")",
	"network \(.NetworkType // "")", (.StateMessage // empty | "message \(tojson)"),
	"rollback \(.HsmTypeRollbackExpiration // "")", "group \(.SecurityGroup)",
	"zones \(.SubnetMapping | keys | join(" "))", "subnets \([.SubnetMapping[]] | join(" "))",
	"hsms \([.Hsms[]? | select(.State != "DELETED")
		| "\(.HsmId),\(.State),\(.AvailabilityZone),\(.EniIp)"] | join(" "))",
	"active \([.Hsms[]? | select(.State == "ACTIVE")] | length)",
	"certificate \(.Certificates.ClusterCertificate // "" | @base64)",
	"request \(.Certificates.ClusterCsr // "" | @base64)"'

# try_describe SIDE
try_describe() {
	local answer name text
	query_aws "$CLUSTER_LINES" "$1" cloudhsmv2 describe-clusters --filters "clusterIds=${cluster_id[$1]}" || return
	cluster[$1 state]=''
	while read -r name text; do
		cluster[$1 $name]=$text
	done < <(printf '%s\n' "$answer")
	[[ ${cluster[$1 state]} ]] || refuse "${region[$1]} has no ${cluster_id[$1]}"
}

describe() {
	try_describe "$1" || die "cannot describe the $1: $cause"
}

# is_settled SIDE [TEXT]: neither the cluster nor one of its HSMs is changing, and "state=STATE HSM..." has the text.
is_settled() {
	describe "$1"
	local now="state=${cluster[$1 state]} ${cluster[$1 hsms]}"
	[[ $now != *@(_IN_PROGRESS|PENDING_)* && $now == *"$2"* ]]
}

# reaches_every_hsm SIDE [USER]: a list says nothing of an HSM that does not answer. A user asks in its own session.
reaches_every_hsm() {
	local answer reached
	[[ ! ${is_imagined[$1 $2]} ]] || return 0
	run_cli "$1${2:+ $2}" cluster hsm-info || return
	reached=${answer//\"serial-number\"/$'\a'} reached=${reached//[^$'\a']/}
	[[ ${#reached} -ge ${cluster[$1 active]} ]] || describe "$1" # An HSM may have been removed.
	[[ ${#reached} -lt ${cluster[$1 active]} ]] || return 0
	close_sessions
	refuse "the client reaches ${#reached} of the ${cluster[$1 active]} HSMs of the $1"
}
