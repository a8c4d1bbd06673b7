#!/usr/bin/env bash
# Tests the PKCS #11 library with ssh-keygen, ssh-agent, and SSH-signed Git commits.
# shellcheck source=tests/applications/application.sh
. "$(dirname -- "$0")/application.sh"

rsa_pair web 0x01
export HOME=$PWD GIT_CONFIG_GLOBAL=/dev/null GIT_CONFIG_SYSTEM=/dev/null
# shellcheck disable=SC2016
printf '#!/bin/sh\necho "$PIN"\n' >ask.sh
chmod +x ask.sh
export DISPLAY=x SSH_ASKPASS=$PWD/ask.sh SSH_ASKPASS_REQUIRE=force

step 'the agent has the key'
eval "$(ssh-agent -a "$PWD/agent.sock" -P "$MODULE")" >/dev/null
trap 'ssh-agent -k >/dev/null; rm -rf "$lab"' EXIT
ssh-add -s "$MODULE" 2>add.err || fail "$(cat add.err)"
ssh-add -L | grep ' web$' >web.pub || fail 'it has not'
ssh-keygen -D "$MODULE" 2>/dev/null | cut -d' ' -f2 | grep -qxF "$(cut -d' ' -f2 web.pub)" || fail 'ssh-keygen has another'

step 'a signature'
ssh-keygen -Y sign -n file -f web.pub data 2>/dev/null
echo "u@example.com $(cat web.pub)" >allowed
ssh-keygen -Y verify -f allowed -I u@example.com -n file -s data.sig <data >/dev/null

step 'a signed commit'
git init -q repository
cd repository
git config user.name u
git config user.email u@example.com
git config gpg.format ssh
git config user.signingkey ../web.pub
git config gpg.ssh.allowedSignersFile ../allowed
git commit -q -S --allow-empty -m x
git verify-commit HEAD 2>/dev/null
cd ..
