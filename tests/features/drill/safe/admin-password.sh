#!/bin/bash
# Changes the password of the only admin of a one-HSM cluster, and saves it in admin.pw.
# No command shows whether the HSM lost the write, so the piped session sets the password twice.
session() {
	local change="user change-password --username admin --role admin --password $new"
	printf '%s\n' "login --username admin --role admin --password $1" "$change" "$change" | cloudhsm-cli interactive
}
change_with() { [ "$(session "$1" | grep -c '"error_code": 0')" = 3 ]; }

old=$(cat admin.pw)
[ -s admin.new ] || openssl rand -hex 12 >admin.new
new=$(cat admin.new)
change_with "$old" || change_with "$new" || exit 1
mv admin.new admin.pw
