#!/bin/sh
# Maven for this project: an installed one from 3.10 on, else the one that .mvn/wrapper names, fetched once into ~/.m2.
# Maven runs on the JDK 25 that compiles and tests the code. So it needs no new JVM for each run of the compiler.
set -eu
root=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
properties=$root/.mvn/wrapper/maven-wrapper.properties

JAVA25_HOME=$("$root/bin/jdk25") || exit 1
export JAVA25_HOME JAVA_HOME="$JAVA25_HOME"
# Java 25 would warn of what the libraries of Maven do. The compiler needs a large heap, also if the user's options name a small one.
export MAVEN_OPTS="--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow ${MAVEN_OPTS:-} -Xms1g -Xmn700m -Xmx3g"
. "$root/bin/launcher.sh"
drop_collectors
# Some tests have file names beyond ASCII, which Java refuses in the locale POSIX.
choose_locale

say() { echo "mvnw: $*" >&2; }

property() { sed -n "s/^$1=//p" "$properties"; }

recent_enough() {
    version=$("$1" -version 2>/dev/null | sed -n 's/.*Apache Maven \([0-9][0-9.]*\).*/\1/p' | head -n 1)
    [ -n "$version" ] || return 1
    printf '3.10.0\n%s\n' "$version" | sort -t. -k1,1n -k2,2n -k3,3n -c 2>/dev/null
}

checksum() {
    if command -v sha512sum >/dev/null 2>&1; then sha512sum "$1"; else shasum -a 512 "$1"; fi | cut -d' ' -f1
}

fetch() {
    url=$(property distributionUrl)
    [ -n "${MVNW_REPOURL:-}" ] && url=$MVNW_REPOURL/${url#*/maven2/}
    archive=${url##*/}
    home=${MAVEN_USER_HOME:-$HOME/.m2}/wrapper/dists/${archive%-bin.tar.gz}
    maven=$home/bin/mvn
    [ -x "$maven" ] && return
    say "no Maven 3.10 or later installed: fetching $archive"
    mkdir -p "${home%/*}"
    work=$(mktemp -d "${home%/*}/fetch.XXXXXX")
    trap 'rm -rf "$work"' EXIT
    if command -v curl >/dev/null 2>&1; then
        curl -fsSL -o "$work/$archive" "$url" || { say "cannot fetch $url"; exit 1; }
    else
        wget -q -O "$work/$archive" "$url" || { say "cannot fetch $url"; exit 1; }
    fi
    [ "$(checksum "$work/$archive")" = "$(property distributionSha512Sum)" ] || { say "$archive: wrong checksum"; exit 1; }
    tar -xzf "$work/$archive" -C "$work"
    mv "$work/${archive%-bin.tar.gz}" "$home" 2>/dev/null || [ -x "$maven" ]
    rm -rf "$work"
    trap - EXIT
}

maven=$(command -v mvn 2>/dev/null || true)
if [ -z "$maven" ] || ! recent_enough "$maven"; then
    fetch
fi
exec "$maven" "$@"
