#!/bin/sh
# Builds the JCE provider's JAR file, which includes the native library, and writes a Maven repository next to it.
# We don't use Meson's jar(), because it can't include a built library or write a Maven repository.
#
# usage: make-jar.sh JDK JAR DEPFILE NATIVE_LIBRARY CJSON ARCHIVES SDK_VERSION VERSION JAVAC_ARGUMENT...
#
# ARCHIVES are the static libraries that are linked into NATIVE_LIBRARY, separated by colons.
set -eu

jdk=$1 jar=$2 depfile=$3 native=$4 cjson=$5 archives=$6 sdk_version=$7 version=$8
shift 8
sources=$(dirname -- "$0")/src
tree=$(dirname -- "$0")/../..
work=$jar.p
# shellcheck source=packaging/bundle.sh
. "$tree/packaging/bundle.sh"

# add_native DIRECTORY LICENSE_DIRECTORY
# Copies the native libraries and their licenses, and records their system requirements for NativeLibrary.java.
add_native() {
	cp "$native" "$1/libcloudhsm_jce.so"
	beside=$(needed_libraries "$native" | grep '^libcjson\.') || beside=
	[ -z "$beside" ] || cp -L "$cjson" "$1/$beside"
	cat >"$1/needs.properties" <<END
beside=$beside
glibc=$(needed_glibc "$1"/lib*)
libraries=$(needed_libraries "$1"/lib* | grep -vxF "$beside" | paste -sd ' ')
END
	mkdir -p "$2"
	cp "$tree/LICENSE" "$2/"
	echo "$archives:${beside:+$cjson}" | tr : '\n' | while read -r file; do
		[ -z "$file" ] || add_license "$2" "$file" ||
			echo "Add that licence to the jar before you distribute it." >&2
	done
}

rm -rf "$work"
mkdir -p "$work/classes/native"
# Compiling string concatenation without invokedynamic shortens the provider's startup time.
find "$sources" -name '*.java' -exec "$jdk/bin/javac" -XDstringConcat=inline -d "$work/classes" "$@" {} +
add_native "$work/classes/native" "$work/classes/META-INF/licenses/localhsm"
cat >"$work/manifest" <<END
Implementation-Title: localhsm
Implementation-Version: $sdk_version
Localhsm-Version: $version
END
"$jdk/bin/jar" --create --file "$jar" --manifest "$work/manifest" -C "$work/classes" .

# AWS doesn't publish a Maven artifact. Its examples use the artifact ID cloudhsm, and other projects use cloudhsm-jce.
for name in cloudhsm cloudhsm-jce; do
	artifact=$(dirname -- "$jar")/maven/com/amazonaws/$name/$sdk_version/$name-$sdk_version
	mkdir -p "$(dirname -- "$artifact")"
	cp "$jar" "$artifact.jar"
	cat >"$artifact.pom" <<END
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>com.amazonaws</groupId>
  <artifactId>$name</artifactId>
  <version>$sdk_version</version>
  <description>localhsm $version, a simulation of AWS CloudHSM's JCE provider</description>
</project>
END
	for file in "$artifact.jar" "$artifact.pom"; do
		sha1sum <"$file" | cut -d ' ' -f 1 >"$file.sha1"
	done
done
touch "$(dirname -- "$jar")/maven"

# List the directories as dependencies too, so that adding a source file triggers a rebuild.
printf '%s: %s\n' "$jar" "$(find "$sources" | sed 's/[ #]/\\&/g' | tr '\n' ' ')" >"$depfile"
