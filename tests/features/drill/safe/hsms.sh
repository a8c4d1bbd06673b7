#!/bin/bash
# Adds a fourth HSM to the cluster, unless it already has four.
add() { aws cloudhsmv2 create-hsm --cluster-id "$CLUSTER" --availability-zone us-east-1a; }

count=$(aws cloudhsmv2 describe-clusters --query 'length(Clusters[0].Hsms)') || exit 1
[[ $count -ge 4 ]] || add
