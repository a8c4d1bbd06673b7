#!/bin/bash
# Replaces the HSM whose ID is in the file "old-hsm". The cluster has three HSMs.
add() { aws cloudhsmv2 create-hsm --cluster-id "$CLUSTER" --availability-zone us-east-1a; }

old=$(cat old-hsm)
hsms=$(aws cloudhsmv2 describe-clusters --query 'Clusters[0].Hsms[].HsmId' --output text) || exit 1
[[ $hsms == *"$old"* ]] || exit 0
[[ $(wc -w <<<"$hsms") -ge 4 ]] || add || exit 1
aws cloudhsmv2 delete-hsm --cluster-id "$CLUSTER" --hsm-id "$old"
