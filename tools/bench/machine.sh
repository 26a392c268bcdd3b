# Sourced by the benchmarks: describes the machine, and starts the benchmarks that are written in Java.

# describe_machine PEER: one line that names the machine, the server that Granary is compared with, and the JDK. PEER is a command.
describe_machine() {
    local root processor version jdk
    root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
    processor=$(sed -n 's/^model name[^:]*: //p' /proc/cpuinfo | head -n 1)
    version=$("$1" --version | sed 's/.* v=\([0-9.]*\).*/\1/')
    jdk=$(sed -n 's/^IMPLEMENTOR_VERSION="\(.*\)"/\1/p' "$("$root/bin/jdk25" --runtime)/release")
    echo "$processor, $(nproc) cores, $(uname -sr); $(basename "$1") $version, $jdk"
}

# java_bench CLASS HEAP ARGUMENT ...: builds Granary if needed, compiles the benchmark from the sources of the tests, and replaces the
# shell by it. FIRST is an optional command that runs the benchmark with another priority.
java_bench() {
    local class=$1 heap=$2 root jdk path classes peer=valkey-server word previous=
    shift 2
    root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
    "$root/bin/granary" --version >/dev/null
    export GRANARY_NO_BUILD=1
    for word in "$@"; do
        [ "$previous" != --peer ] || peer=$word
        [[ $word != --peer=* ]] || peer=${word#*=}
        previous=$word
    done
    command -v "$peer" >/dev/null || { echo "there is no $peer here" >&2; exit 1; }
    describe_machine "$peer"
    echo
    jdk=$("$root/bin/jdk25")
    path=$(printf '%s:' "$root"/target/dist/lib/*.jar "$root"/target/dist/lib/tools/*.jar)
    path=${path%:}
    classes=$root/target/bench-classes/$class
    rm -rf "$classes"
    mkdir -p "$classes"
    # The sources use JSpecify's @Nullable, which the distribution does not ship.
    echo 'package org.jspecify.annotations; import java.lang.annotation.*; @Target(ElementType.TYPE_USE) public @interface Nullable {}' \
        >"$classes/Nullable.java"
    "$jdk/bin/javac" -proc:none -cp "$path" -sourcepath "$root/tools/src/test/java:$root/node/src/test/java" -d "$classes" \
        "$classes/Nullable.java" "$root/tools/src/test/java/io/granary/tools/trial/$class.java"
    # The load shares the cores with the nodes, so the JVM only uses its fast compiler for it.
    # shellcheck disable=SC2086
    exec ${FIRST:-} "$jdk/bin/java" -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx"$heap" \
        --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow \
        -Dgranary.dist="$root/target/dist" -cp "$classes:$path" "io.granary.tools.trial.$class" "$@"
}
