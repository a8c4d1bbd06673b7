#!/usr/bin/env bash
# Tests the files that `meson install` creates. The programs must work from any prefix, through symbolic links, and with
# a configuration inside the prefix, as in /opt/cloudhsm. LOCALHSM_TEST_BUILD names the build directory.
links=$(realpath -- "$(dirname -- "$0")/../docs/links.py")
# shellcheck source=tests/runbooks/runbook.sh
. "$(dirname -- "$0")/runbook.sh"

step 'installing'
meson install -C "$LOCALHSM_TEST_BUILD" --no-rebuild --quiet --destdir "$lab/root"
bin=$(dirname -- "$(find "$lab/root" -path "*/bin/cloudhsm-cli" -type f)")
prefix=${bin%/bin}
for name in "${programs[@]##*/}"; do
	if [ "$name" = configure ]; then
		[ -x "$bin/configure" ] || fail 'no configure'
		[ -z "$(find "$prefix/share" -name configure -o -name configure.fish)" ] || fail './configure is completed'
		! grep -rE '^(complete|#compdef).* configure( |$)' "$prefix/share" || fail './configure is completed'
		continue
	fi
	for file in "bin/$name" "share/man/man1/$name.1" "share/bash-completion/completions/$name" \
		"share/fish/vendor_completions.d/$name.fish"; do
		[ -s "$prefix/$file" ] || fail "no $file under $prefix"
	done
	grep -q "^complete .* $name" "$prefix/share/bash-completion/completions/$name" || fail "$name is not completed"
done
for file in include/pkcs11/{cloudhsm_pkcs11_vendor_defs,cryptoki,pkcs11,pkcs11f,pkcs11t,p11-kit/pkcs11}.h \
	share/man/man1/cloudhsm-cli-key-wrap-rsa-aes.1 share/man/man7/localhsm-errors.7 \
	share/localhsm/estate.schema.json share/localhsm/estate.example.json share/localhsm/kms.example.json \
	share/localhsm/{network,quorum}.example.json share/zsh/{site-functions,vendor-completions}/_cloudhsm-cli; do
	[ -s "$prefix/$file" ] || fail "no $file under $prefix"
done

[ -s "$(find "$prefix" -path '*/ossl-modules/cloudhsm.so')" ] || fail 'no link to the provider'
provider=$(find "$prefix" -name libcloudhsm_openssl_provider.so)
[ "${provider%/*}/cloudhsm.so" -ef "$provider" ] || fail 'no link to the provider beside it'

step 'moved to a prefix of its own'
mkdir "$lab/opt"
mv "$prefix" "$lab/opt/cloudhsm"
mkdir "$lab/links"
ln -s ../opt/cloudhsm/bin/cloudhsm-cli "$lab/links/cloudhsm-cli"
rm -r "${lab:?}/bin"
"$lab/opt/cloudhsm/bin/localhsm" set password-cost fast >/dev/null
"$lab/opt/cloudhsm/bin/localhsm" up --admin-password 'Passw0rd!' >up.json
same 'configuration without one in the prefix' "$LOCALHSM_HOME/client/etc/cloudhsm-cli.cfg" \
	"$(jq -r .data.config up.json)"
"$lab/links/cloudhsm-cli" user list >/dev/null

step 'the links of the manual resolve'
python3 "$links" --installed "$lab/opt/cloudhsm/share/doc/localhsm"

step 'runbooks find configure and sign-token, with only a link to localhsm on the PATH'
mkdir "$lab/path"
ln -s ../opt/cloudhsm/bin/localhsm "$lab/path/"
for name in sdk3-custodian quorum; do
	# With CDPATH and a relative path, a plain cd would print the directory.
	(cd "$lab/opt/cloudhsm/share/localhsm" && CDPATH=. PATH=$lab/path:$PATH "runbooks/$name.sh")
done

step "the examples' session helper fails after a usage error"
cat >"$lab/opt/cloudhsm/share/localhsm/runbooks/mistyped.sh" <<'END'
. "$(dirname -- "$0")/quorum-session.sh"
hsm_open --cluster-id "$(cluster_up --hsms 1)"
hsm_run user list --role CU
END
status=0
PATH=$lab/path:$PATH timeout 120 bash "$lab/opt/cloudhsm/share/localhsm/runbooks/mistyped.sh" >run.txt 2>&1 || status=$?
same 'status after a usage error' 1 "$status"
grep -q "rejected the command 'user list --role CU'" run.txt || fail "$(tail run.txt)"

step "under 'localhsm run', the KMS example leaves the reader's estate alone"
"$lab/path/localhsm" run --network -- bash "$lab/opt/cloudhsm/share/localhsm/runbooks/kms.sh" >run.txt 2>&1 ||
	fail "$(tail run.txt)"
same 'KMS keys' 0 "$("$lab/path/localhsm" kms list-keys --query 'length(Keys)')"

step 'a configuration beside the programs is theirs'
mv "$LOCALHSM_HOME/client/etc" "$lab/opt/cloudhsm/etc"
sed -i "s|$LOCALHSM_HOME/client|$lab/opt/cloudhsm|" "$lab/opt/cloudhsm/etc/cloudhsm-cli.cfg"
(cd / && "$lab/links/cloudhsm-cli" user list >/dev/null)
"$lab/opt/cloudhsm/bin/configure-cli" --disable-key-availability-check
grep -q disable_key_availability_check "$lab/opt/cloudhsm/etc/cloudhsm-cli.cfg" ||
	fail 'configure-cli wrote another file'
[ ! -e "$LOCALHSM_HOME/client/etc" ] || fail 'a second configuration was written'
ls "$lab/opt/cloudhsm/run"/cloudhsm-cli.log* >/dev/null
(cd "$lab/opt/cloudhsm/bin" && ./cloudhsm-cli cluster hsm-info >/dev/null)
