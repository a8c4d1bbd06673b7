# Shell functions that download from the system's Debian mirrors, with separate package lists. They don't need root,
# and don't change the system's packages or package lists. Source this file from sh, and set $state to a directory.
# shellcheck shell=sh disable=SC2154

# write_sources TYPE RELEASE OPTIONS: writes a source of the Debian release RELEASE for each of the system's Debian 12
# sources, including its sources of updates. Fails if the system has no Debian 12 source.
write_sources() {
	mkdir -p "$state/lists/partial"
	# apt-get, not the shell, expands the fields in this format.
	# shellcheck disable=SC2016
	apt-get indextargets --format '$(REPO_URI) $(CODENAME)' 'Origin: Debian' 'Component: main' 'Created-By: Packages' |
		sed -nE "s/ bookworm(-security|-updates)?\$/ $2\1/p" | sort -u | while read -r source; do
		echo "$1 [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg $3] $source main"
	done >"$state/sources.list"
	[ -s "$state/sources.list" ]
}

# Writes settings that disable the system's hooks and pins, and that make every download error fatal. Otherwise, apt
# would fall back to an older index without the security updates.
write_settings() {
	cat >"$state/apt.conf" <<'END'
#clear APT::Default-Release;
#clear APT::Update;
APT::Update::Error-Mode "any";
APT::Get::AllowUnauthenticated "false";
Acquire::AllowInsecureRepositories "false";
Acquire::AllowDowngradeToInsecureRepositories "false";
Dir::Etc::Preferences "/dev/null";
Dir::Etc::PreferencesParts "/dev/null";
Dir::Etc::SourceParts "/dev/null";
Dir::State::status "/dev/null";
END
}

private_apt() {
	write_settings
	apt-get --quiet --config-file "$state/apt.conf" -o Dir::Etc::SourceList="$state/sources.list" \
		-o Dir::State::Lists="$state/lists" -o Dir::Cache="$state" "$@"
}
