### Initializing and activating an unrelated cluster [cluster]

routes+=(cluster)

# The CA is kept outside of the saved progress: without its certificate no client can reach the cluster.
make_ca() {
	local folder=$directory/ca-$mode
	[[ ! $ca_cert ]] || return 0
	# An earlier run may have had --ca-key.
	[[ -f $folder/customerCA.crt || ${cluster[destination state]:-UNINITIALIZED} == UNINITIALIZED ]] || return 0
	ca_cert=$folder/customerCA.crt ca_key=$folder/customerCA.key
	note "The cluster's CA is in $folder. Every client needs customerCA.crt. Move customerCA.key to a safe place," \
		"and keep it."
	! $dry_run && [[ ! -f $ca_cert ]] || return 0
	mkdir -p "$folder" && { [[ -e $ca_key ]] ||
		{ run_openssl genrsa -out "$state/ca.key" "$rsa_bits" && mv "$state/ca.key" "$ca_key"; }; } &&
		run_openssl req -x509 -new -key "$ca_key" -sha256 -days 3652 -subj "/CN=CloudHSM customer CA" \
			-out "$state/ca.crt" && mv "$state/ca.crt" "$ca_cert" || die "cannot make a CA in $folder: $cause"
}

planned_calls+=('new-cluster cloudhsmv2 initialize-cluster --cluster-id ID --signed-cert PEM --trust-anchor PEM')

initialize_cluster() {
	if $dry_run; then
		say "Sign the cluster's certificate request with $ca_key"
	else
		{ decode "${cluster[destination request]}" "$work/cluster.csr" &&
			with_key "$ca_key" x509 -req -in "$work/cluster.csr" -CA "$ca_cert" -CAkey "$ca_key" -sha256 \
				-days 3652 -set_serial "0x$(openssl rand -hex 16)" -out "$work/cluster.crt"; } ||
				die "cannot sign the cluster's request: $cause"
	fi
	aws_change destination cloudhsmv2 initialize-cluster --cluster-id "${cluster_id[destination]}" \
		--signed-cert "file://$work/cluster.crt" --trust-anchor "file://$ca_cert" ||
		die "cannot initialize the cluster: $cause"
	wait_until 'the cluster is initialized' 60 is_settled destination state=INITIALIZED
}

activate_cluster() {
	if [[ ${role[destination admin]} != admin && ${cluster[destination state]} != ACTIVE ]]; then
		password_change destination "${password[destination admin admin]}" cluster activate ||
			{ local failure=$cause && list_users destination && [[ ${role[destination admin]} == admin ]]; } ||
			die "cannot activate the cluster: $failure"
		close_sessions
	fi
	[[ ${cluster[destination state]} == ACTIVE ]] ||
		wait_until 'the cluster is active' 60 is_settled destination state=ACTIVE
}

# The first admin of every cluster is called admin.
check_first_admin() {
	if [[ ! ${password[destination admin admin]} && ${admin[source]} ]]; then
		password[destination admin admin]=${password[destination ${admin[source]} admin]}
		note "The user admin of the new cluster has the password of ${admin[source]}."
	fi
	can_create admin admin || finding Stop "The new cluster cannot be activated: $cause."
}

# Without this, a wrong file would show only after the cluster and its first HSM were made.
check_ca() {
	[[ $ca_cert ]] || return 0
	[[ $ca_key ]] || usage_error 'a new cluster needs --ca-key with --ca-cert'
	if ! { open_key "$ca_key" && with_key "$ca_key" pkey -in "$ca_key" -pubout -out "$work/key.pub"; }; then
		finding Stop "openssl cannot read the file of --ca-key: $cause."
	elif ! run_openssl x509 -in "$ca_cert" -noout -pubkey >"$work/cert.pub"; then
		finding Stop "openssl cannot read the file of --ca-cert: $cause."
	elif [[ $(<"$work/key.pub") != "$(<"$work/cert.pub")" ]]; then
		finding Stop '--ca-key is not the key of --ca-cert. Give the two PEM files of one CA.'
	fi
}
