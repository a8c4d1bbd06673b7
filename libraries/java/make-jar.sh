#!/bin/sh
# Compiles the Java library into a jar with the native library in it, and writes a Maven repository beside it.
# Meson's own jar() can neither hold a built library nor be optional in Meson 0.61.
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

# add_native DIRECTORY LICENCES: the libraries, and what NativeLibrary.java has to know of them.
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
		[ -z "$file" ] || add_licence "$2" "$file" ||
			echo "Add that licence to the jar before you distribute it." >&2
	done
}

rm -rf "$work"
mkdir -p "$work/classes/native"
# Joining strings without invokedynamic makes the first provider faster.
find "$sources" -name '*.java' -exec "$jdk/bin/javac" -XDstringConcat=inline -d "$work/classes" "$@" {} +
add_native "$work/classes/native" "$work/classes/META-INF/licenses/localhsm"
cat >"$work/manifest" <<END
Implementation-Title: localhsm
Implementation-Version: $sdk_version
Localhsm-Version: $version
END
"$jdk/bin/jar" --create --file "$jar" --manifest "$work/manifest" -C "$work/classes" .

# AWS publishes no artifact. Its examples install the jar under the first name, and other projects under the second.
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

# With the directories, so that a new file counts, too.
printf '%s: %s\n' "$jar" "$(find "$sources" | sed 's/[ #]/\\&/g' | tr '\n' ' ')" >"$depfile"
