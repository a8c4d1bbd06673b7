#!/usr/bin/env bash
# Calls PKCS #11 functions in random order, first from one thread and then from four. Then compares stored
# certificates with a model while the HSMs change. Set LOCALHSM_TEST_SEED to get a different sequence of calls.
# shellcheck source=tests/applications/application.sh
. "$(dirname -- "$0")/application.sh"
walk=$LOCALHSM_TEST_WALK

rsa_pair web 0x01
for threads in 1 4; do
	seed=$((${LOCALHSM_TEST_SEED:-1} * 10 + threads))
	step "$threads threads, seed $seed"
	"$walk" "$MODULE" "$PIN" "$seed" 2000 "$threads"
done

step 'certificates'
python3 "$applications/certificate-walk.py"
