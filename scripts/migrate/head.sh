#!/usr/bin/env bash
# Moves the users and keys of an AWS CloudHSM cluster as plan.json in this directory says, and proves each key.
# `localhsm plan --runbook DIR` writes both files, and collect. This script is the same for every plan of a route.
#
# It has run only against the simulation, never against AWS. Read it, and rehearse it, before you use --real.
#
# usage: bash migrate.sh --rehearsal|--real --credentials FILE [option...]
#
#   --rehearsal                     work on the simulation: localhsm run -- bash migrate.sh --rehearsal ...
#   --real                          work on AWS
#   --credentials FILE              who logs in, one user a line: ROLE USERNAME:PASSWORD. It can be /dev/stdin
#   --destination-credentials FILE  the passwords that differ on the destination, also those of new users
#   --preflight                     only compare the clusters with the plan, as every run does first
#   --dry-run                       log in and list, but only print the commands that change something
#   --allow-new-keys                go on although the source has keys or users that the plan lacks, and list them
#   --skip-iam-check                do not ask IAM's policy simulator about the rights that the run needs
#   --single-commands               send no password to cloudhsm-cli on a pipe. Each command then logs in
#   --signing-keys DIR              sign quorum and MFA tokens with DIR/CLUSTER_ID/USERNAME.pem or DIR/USERNAME.pem
#   --approval-timeout SECONDS      how long to wait for people. Default: 1800; 30 in an unattended rehearsal
#   --rsa-bits 2048|3072|4096       the size of the transport keys. Default: 4096; 2048 in a rehearsal
#
# In place, to override guards that AWS does not ask for. The log and the summary record each use:
#   --allow-connected-key-store     go on although kmsuser cannot log in. Only an admin then lists its keys
#   --allow-missing-passwords       the same for other crypto users
#   --allow-warnings                go on after findings other than Stop
#
# If the plan has a new cluster:
#   --destination-cluster-id ID     use this active cluster, and create none
#   --subnet-ids ID,ID...           its subnets. Default: those of the source. --real needs them in another region
#   --hsms NUMBER                   its HSMs. Default: as planned
#   --backup-id ID                  restore this backup of the source, and make no fresh one
#   --ca-cert FILE                  the certificate of the CA: for a clone, that of the source
#   --ca-key FILE                   the CA's key, to sign an unrelated cluster's certificate. Default: a new CA
#
# The pass phrase of a private key is a line of SIGNING_KEY_PASS_PHRASE, or is asked for once on the terminal.
#
# It needs bash 4.2, coreutils, GNU grep and sed, cloudhsm-cli 5.15 with its configure-cli, aws, jq 1.5 and openssl.
#
# result-rehearsal.csv or result-real.csv lists each key with its old and new reference. The exit status is 0 if every
# key and user has arrived on every HSM or is waived, 2 for wrong usage, and 1 otherwise. After a failure or an
# interruption, run the same command again: it finds what exists already, and makes nothing twice.
#
# Each run that may change something writes a log without secrets, rehearsal-TIME.log or real-TIME.log.
# It deletes only what it has made: its own files, temporary keys, and the HSM that it adds to cause a backup.
#
# Passwords stay in variables, pipes and the environment of cloudhsm-cli. Do not put them into arguments, which all
# users can read, or into here-documents and here-strings, which may be temporary files.
#
# Conventions: SIDE is "source" or "destination". LOGIN is "SIDE USER", two of those with a comma between them, or only
# SIDE if nobody logs in. A function that fails returns 1 and leaves the reason in $cause. Whatever changes a
# cluster or anything in AWS goes through the function "change", which refuses until the preflight is over.

# shellcheck disable=SC2016 # programs of jq, and queries of aws
# shellcheck disable=SC2015 # A && B || C means: if either fails
# shellcheck disable=SC2046,SC2086,SC2206 # lists are split into words, and no word is a pattern: see set -f

# No -e, because one failed key must not stop the others. No -u, because bash 4.2 takes an empty array for unset.
set +aeuvx -f -o pipefail
umask 077
user_locale=$LC_ALL pass_phrases=$SIGNING_KEY_PASS_PHRASE
export LC_ALL=C TZ=UTC0 AWS_PAGER='' AWS_CLI_AUTO_PROMPT=off AWS_CLI_ERROR_FORMAT=legacy
export -n pass_phrases
unset DESTINATION_CLOUDHSM_ROLE DESTINATION_CLOUDHSM_PIN SIGNING_KEY_PASS_PHRASE CDPATH

if ((BASH_VERSINFO[0] * 100 + BASH_VERSINFO[1] < 402)); then
	echo 'migrate.sh: this script needs bash 4.2 or later' >&2
	exit 1
fi

readonly PAGE_SIZE=500 BATCH_SIZE=100
readonly ANSWER_TIMEOUT=180 # seconds; the client itself retries for 87
readonly TOKEN_LIFETIME=600
readonly SIMULATED_ACCOUNT=111122223333 SIMULATED_USER=AIDACKCEVSQ6C2EXAMPLE
readonly TAG=localhsm-migrate PLAN_AGAIN='Run collect and localhsm plan --lists again'
readonly EARLIER_PROOF='an earlier run'
readonly OAEP=(--hash-function sha256 --mgf mgf1-sha256)
readonly BUSY='Response Code: 187' # Only this number tells a busy HSM from one that refuses.

# By SIDE
declare -A cluster_id cluster_option region admin admin_obstacle usernames
# By "SIDE FIELD": what describe-clusters says. By FIELD: what the plan says of the whole migration
declare -A cluster planned
# By "SIDE USERNAME ROLE", in lower case
declare -A password
# By "SIDE USERNAME"
declare -A role has_mfa is_registered is_whole is_disputed is_locked login_style has_logged_in obstacle
declare -A pin is_imagined leftovers
# By "VIEW REFERENCE". VIEW is a SIDE, "SIDE-brief" for a list without details, or "plan". Labels are percent-encoded
declare -A key_kind key_label key_material key_settings key_origin key_state witnessed fingerprint
# By the arguments of list_keys
declare -A list_digest copies_digest list_references
# By "SIDE NAME": the references of the current owner's temporary keys
declare -A temporary
# By reference on the source: the plan, the saved progress, and the outcome
declare -A route shown_label new_label kms_spec kms_usage private_half
declare -A seen_label csv_cells drift saved_reference saved_proof exported doubt owner_of
declare -A new_reference result proof detail kms_state
# By reference on the destination: the source key that it stands for
declare -A claimed_by saved_original
# By username, in lower case
declare -A keys_of all_keys_of user_route user_role user_spelling user_protection user_failure
# By the slot of a session
declare -A session_pid session_input session_output session_login session_fifo
# By "CLUSTER_ID|NAME": the client's configuration. By the file of a private key. By the arguments and the input of jq
declare -A client pass_phrase key_obstacle jq_output
declare -A is_found finding_subjects lacking
routes=() references=() new_keys=() owners=() users=() notes=() findings=() lacks=() unlisted_users=() mtls_options=()
queue=() callbacks=() sent=() sent_callbacks=() planned_calls=() free_fifos=()
