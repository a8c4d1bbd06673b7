### The transport key and the witness [clone cluster]

# The private half never leaves the destination.
make_transport_pair() {
	make_temporary_key destination transport key generate-asymmetric-pair rsa --modulus-size-bits "$rsa_bits" \
		--public-exponent 65537 --private-attributes unwrap=true extractable=false || return
	hsm_change "destination $owner" key generate-file --encoding pem --path "$work/transport.pem" \
		--filter "key-reference=${temporary[destination public]}" && import_wrapping_key transport
}

# The witness is one AES key on both sides. aes-zero-pad is deterministic, so equal secrets wrap to equal bytes.
make_witness() {
	once transport make_transport_pair && make_temporary_key source witness key generate-symmetric aes \
		--key-length-bytes 32 --attributes wrap=true || return
	local witness=${temporary[source witness]}
	hsm_change "source $owner" key wrap rsa-aes "${OAEP[@]}" --payload-filter "key-reference=$witness" \
		--wrapping-filter "key-reference=${temporary[source transport]}" && wrapped_data "$witness" || return
	make_temporary_key destination witness key unwrap rsa-aes "${OAEP[@]}" "--data=$value" --key-type-class aes \
		--filter "key-reference=${temporary[destination transport]}" \
		--attributes wrap=true unwrap=true extractable=false || return
	# From now on it is guarded as well as any key that it wraps.
	until_seen 'the witness is guarded' has_temporary_key source "$witness" wrap-with-trusted
}

# witness REF SIDE KEY: wraps a secret key under the witness, once.
witness() {
	[[ ${witnessed[$2 $3]} ]] || { once witness make_witness && wrap_key "$@" "${temporary[$2 witness]}" aes-zero-pad; }
}
