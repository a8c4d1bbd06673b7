### Proving private keys by their signatures [clone cluster]

# By curve: why the host's openssl cannot verify on it. By reference on the source: what the copy has signed
declare -A curve_obstacle signature_of

# OpenSSL in FIPS mode lacks some curves.
check_curves() {
	local ref curve key=$work/curve.pem
	for ref in "${references[@]}"; do
		[[ ${route[$ref]} == *wrap && ${key_kind[source $ref]} == 'ec private-key' ]] || continue
		curve=${key_material[source $ref]#* }
		[[ $curve != ed25519 && ! ${curve_obstacle[$curve]+tried} ]] || continue
		run_openssl ecparam -name "$curve" -genkey -noout -out "$key" &&
			run_openssl dgst -sha512 -sign "$key" -out "$work/signature" "$key" &&
			run_openssl dgst -sha512 -prverify "$key" -signature "$work/signature" -out /dev/null "$key" && cause=''
		curve_obstacle[$curve]=$cause
		[[ ! $cause ]] || finding 'Not checked' \
			"Signatures on these curves, which this host's openssl lacks. The public keys are still compared." "$curve"
	done
}

# ask_for_signature REF: if the key may sign, and openssl can verify that.
ask_for_signature() {
	local ref=$1 curve=${key_material[source $1]#* } mechanism=ecdsa
	[[ $curve != ed25519 ]] && has_setting source "$ref" sign=true && has_setting source "$ref" use-quorum=0 || return 0
	if [[ ${curve_obstacle[$curve]} ]]; then
		detail[$ref]="no signature was checked, because the host's openssl lacks $curve"
		note "Keys on $curve were proved only by their public keys, because this host's openssl lacks that curve."
		return 0
	fi
	[[ ${key_kind[source $ref]} != rsa* ]] || mechanism=rsa-pkcs
	submit take_signature "$ref" "destination $owner" crypto sign "$mechanism" \
		--key-filter "key-reference=${new_reference[$ref]}" --hash-function sha512 --data-path "$work/message"
}

# take_signature REF STATUS
take_signature() {
	local ref=$1 status=$2
	if ((status == 0)); then
		member signature && signature_of[$ref]=$value || refuse 'the answer has no signature'
	else
		detail[$ref]="the destination did not sign with it: $cause"
		note "Key $ref has arrived, but the destination did not sign with it: $cause."
	fi
}

# split_signature HEX: sets $lines. The client gives r and s side by side, and openssl takes DER.
split_signature() {
	lines=("r=INTEGER:0x${1:0:${#1}/2}" "s=INTEGER:0x${1:${#1}/2}")
}

# One openssl for each signature takes longer than moving the key. So it first gets those of $batch together, as the
# signers of a PKCS #7 message. Each public key is in an unsigned certificate. If this fails, it says nothing.
verify_together() {
	local ref refs=() hex at=0 length padding lines
	for ref in "${batch[@]}"; do
		[[ ! ${signature_of[$ref]} ]] || refs+=("$ref")
	done
	((${#refs[@]} > 1)) || return 0
	hex=$(for ref in "${refs[@]}"; do printf '%s\n' "${signature_of[$ref]}"; done | base64 -d 2>/dev/null |
		od -An -v -tx1 | tr -d ' \n')
	{
		printf '%s\n' asn1=SEQUENCE:all '[all]' a=OID:pkcs7-signedData b=EXPLICIT:0,SEQUENCE:data '[data]' a=INTEGER:1 \
			b=SETWRAP,SEQUENCE:hash c=SEQWRAP,OID:pkcs7-data d=IMPLICIT:0,SEQUENCE:certificates e=SET:signers \
			'[hash]' a=OID:sha512 '[dates]' {a,b}=UTCTIME:000101000000Z
		echo '[certificates]' && for ref in "${refs[@]}"; do echo "k$ref=SEQUENCE:certificate$ref"; done
		echo '[signers]' && for ref in "${refs[@]}"; do echo "k$ref=SEQUENCE:signer$ref"; done
		for ref in "${refs[@]}"; do
			describe_public_key "$ref"
			printf '%s\n' "[key$ref]" "${lines[@]}" "[certificate$ref]" "a=SEQUENCE:body$ref" b=SEQUENCE:hash \
				c=BITSTRING:0 "[body$ref]" "a=INTEGER:$ref" b=SEQUENCE:hash c=SEQUENCE d=SEQUENCE:dates e=SEQUENCE \
				"f=SEQUENCE:key$ref" "[id$ref]" a=SEQUENCE "b=INTEGER:$ref" "[signer$ref]" a=INTEGER:1 \
				"b=SEQUENCE:id$ref" {c,d}=SEQUENCE:hash
			padding=${signature_of[$ref]//[^=]/} length=$((${#signature_of[$ref]} * 6 / 4 - 2 * ${#padding}))
			if [[ ${key_kind[source $ref]} == rsa* ]]; then
				echo "e=FORMAT:HEX,OCTETSTRING:${hex:at:length}"
			else
				split_signature "${hex:at:length}"
				printf '%s\n' "e=OCTWRAP,SEQUENCE:signature$ref" "[signature$ref]" "${lines[@]}"
			fi
			at=$((at + length))
		done
	} >"$work/der.conf" && run_openssl asn1parse -genconf "$work/der.conf" -noout -out "$work/signers" &&
		run_openssl smime -verify -noverify -binary -inform DER -in "$work/signers" -content "$work/message" \
			-out /dev/null || return 0
	for ref in "${refs[@]}"; do
		proof[$ref]='public key and signature' signature_of[$ref]=''
	done
}

# verify_signature REF: with the public key of the source. Only openssl's verdict counts against the key.
verify_signature() {
	local ref=$1 hex lines
	[[ ${signature_of[$ref]} ]] || return 0
	decode "${signature_of[$ref]}" "$work/signature" || return
	hex=$(od -An -v -tx1 "$work/signature")
	split_signature "${hex//[[:space:]]/}"
	: >"$work/output"
	if write_public_key "$ref" &&
		{ [[ ${key_kind[source $ref]} == rsa* ]] || write_der "$work/signature" "${lines[@]}"; } &&
		run_openssl dgst -sha512 -verify "$work/public.der" -keyform DER -signature "$work/signature" \
			"$work/message" >"$work/output"; then
		proof[$ref]='public key and signature'
	elif [[ $(<"$work/output") == 'Verification '[Ff]ailure* ]]; then
		refuse 'its signature does not verify with the public key of the source'
	else
		detail[$ref]="openssl could not check its signature: $cause"
		note "Key $ref was proved only by its public key: ${detail[$ref]}."
	fi
}
