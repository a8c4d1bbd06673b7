#!/bin/bash
# Gives the only admin of one HSM a new password, in a piped session, and keeps it in admin.pw.
# No list shows whether the HSM has lost the write, so the session sets the password twice.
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
