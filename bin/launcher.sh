# Sourced by the launchers: finds the distribution, builds it if needed, and chooses the Java runtime.

# locate BIN [full]: sets home (the checkout, or the distribution if there is no checkout) and dist (the distribution).
# With "full", the distribution also gets its own runtime, the AOT caches and the SBOM.
locate() {
    profile=${2:-}
    home=${1%/*}
    if [ -f "$home/pom.xml" ]; then
        dist=$home/target/dist
        [ -n "${GRANARY_NO_BUILD:-}" ] || build_if_needed
    else
        dist=$home
    fi
}

is_current() {
    [ -z "$profile" ] || { [ -f "$dist/granary.cdx.json" ] && [ -f "$dist/lib/aot.release" ]; } || return 1
    [ -f "$dist/lib/built" ] && [ -z "$(find "$home/pom.xml" "$home"/*/pom.xml "$home"/*/src/main "$home"/bin "$home"/tools/src/assembly \
        -newer "$dist/lib/built" 2>/dev/null | head -n 1)" ]
}

build_if_needed() {
    if is_current; then
        return
    elif [ -n "$profile" ]; then
        build "making the full build of Granary, which takes a few minutes"
    elif [ -f "$dist/lib/built" ]; then
        build "the sources have changed: building Granary"
    else
        build "building Granary, which takes about a minute"
    fi
}

# show_progress: reads the output of Maven, and names each module that Maven begins.
show_progress() {
    while read -r _ verb product module _ count; do
        case "$verb $product $count" in
            'Building Granary ['*) echo "granary:   $count $module" >&2 ;;
        esac
    done
}

# One build at a time: several nodes may be started at once in a fresh checkout.
build() {
    "$home/bin/jdk25" >/dev/null || exit 1
    mkdir -p "$home/target"
    lock=$home/target/build.lock
    if ! mkdir "$lock" 2>/dev/null; then
        # the builder may not have written its ID yet
        [ -s "$lock/pid" ] || sleep 1
        builder=$(cat "$lock/pid" 2>/dev/null || echo none)
        while [ -d "$lock" ] && kill -0 "$builder" 2>/dev/null; do sleep 0.2; done
        is_current && return
        # only a builder that was killed leaves its lock behind
        [ -d "$lock" ] || { echo "granary: the build of another process failed: see target/build.log" >&2; exit 1; }
        rm -rf "$lock"
        mkdir "$lock" || { echo "granary: cannot create the build lock $lock" >&2; exit 1; }
    fi
    echo $$ > "$lock/pid"
    trap 'rm -rf "$lock"' EXIT
    trap 'exit 130' INT TERM
    echo "granary: $1 (log: target/build.log)" >&2
    (cd "$home" && ./mvnw -B -ntp -Dmaven.test.skip=true -Denforcer.skip ${profile:+"-P$profile"} -DskipPackages -pl tools -am package &&
        touch "$lock/passed") 2>&1 </dev/null | tee "$home/target/build.log" | show_progress
    if [ ! -f "$lock/passed" ]; then
        grep '^\[ERROR\]' "$home/target/build.log" | head -n 20 >&2
        echo "granary: the build failed: see target/build.log" >&2
        exit 1
    fi
    rm -rf "$lock"
    trap - EXIT INT TERM
    [ -n "$profile" ] || echo "granary: built. For servers and benchmarks, make the full build: ./mvnw package -Pfull -Dmaven.test.skip=true" >&2
}

# train_once: gives the build of a checkout the AOT caches of a short training run. Without them, six nodes need twice the time for their
# start and for their first failover. A training that has failed is not repeated.
train_once() {
    [ "$home" != "$dist" ] && [ -z "${GRANARY_NO_BUILD:-}" ] && [ -w "$dist/lib" ] || return 0
    [ ! -f "$dist/lib/aot.release" ] && [ ! -f "$dist/lib/trained" ] || return 0
    echo "granary: training the AOT cache for faster startup and failover, once per build" >&2
    choose_java granary
    "$java" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp "$(class_path "$dist/lib" "$dist/lib/tools")" \
        io.granary.tools.aot.AotTraining "$dist" --short >&2 </dev/null || :
    touch "$dist/lib/trained"
}

# class_path FOLDER ...: prints the jars in these folders. Their order is the same on every machine, which the AOT cache requires.
class_path() {
    path=
    for folder in "$@"; do
        for jar in "$folder"/*.jar; do path=${path:+$path:}$jar; done
    done
    printf '%s' "$path"
}

# native_libraries: prints the folder with the native libraries of Netty.
native_libraries() { printf '%s' "$dist/lib/native/META-INF/native"; }

# choose_locale: makes arguments and file names UTF-8, and numbers and messages English. The name of the user's locale proves nothing: ssh
# passes it on to machines that do not have it. Sets language to an option for the JVM, which on macOS follows the settings of the desktop.
choose_locale() {
    # older releases of macOS have no C.UTF-8
    if [ -d /System/Library/CoreServices ]; then export LC_ALL=en_US.UTF-8; else export LC_ALL=C.UTF-8; fi
    unset LANGUAGE
    language=-Duser.language=en
}

# hide_arguments ARGUMENT ...: exports the arguments, and sets hidden to the option with which the JVM reads them (LaunchArguments). Any
# argument may contain a password. Every user can see the arguments of a process, but only its owner can read its environment.
hide_arguments() {
    number=0
    for word; do
        number=$((number + 1))
        export "GRANARY_ARGUMENT_$number=$word"
    done
    hidden=-Dgranary.arguments=$number
}

# drop_collectors: removes the choice of a garbage collector from the variables that each JVM or Maven reads. Granary's programs and its
# build choose their own, and a JVM refuses to start with two.
drop_collectors() {
    for variable in JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS MAVEN_OPTS; do
        eval "options=\${$variable:-}"
        case $options in *-XX:+Use*GC*) ;; *) continue ;; esac
        options=$(printf '%s\n' "$options" | sed -E "s/[\"']?-XX:[+]Use(Serial|Parallel|G1|Z|Shenandoah|Epsilon)GC[\"']?([[:space:]]+|\$)//g")
        if [ -n "$options" ]; then export "$variable=$options"; else unset $variable; fi
    done
}

# choose_java NAME: sets java to the runtime in the distribution, or else to a Java of this machine. Sets aot to the option that
# uses the AOT cache NAME, or creates it in the folder GRANARY_AOT_OUTPUT.
# A cache only works with the JDK that made it, so the release file of this JDK is stored beside the cache.
choose_java() {
    drop_collectors
    if [ -x "$dist/runtime/bin/java" ]; then
        java_home=$dist/runtime
    else
        java_home=$("$home/bin/jdk25" --runtime) || exit 1
    fi
    java=$java_home/bin/java
    if [ -n "${GRANARY_AOT_OUTPUT:-}" ]; then
        aot=-XX:AOTCacheOutput=$GRANARY_AOT_OUTPUT/$1.aot
    elif [ -f "$dist/lib/$1.aot" ] && cmp -s "$java_home/release" "$dist/lib/aot.release"; then
        aot=-XX:AOTCache=$dist/lib/$1.aot
    elif [ -f "$dist/lib/granary-server.aot" ] && cmp -s "$java_home/release" "$dist/lib/aot.release"; then
        # the CLI's class path begins with that of the server, so it can use the server's cache
        aot=-XX:AOTCache=$dist/lib/granary-server.aot
    else
        aot=-Xshare:auto
    fi
}
