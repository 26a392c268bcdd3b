# Sourced by granary-server: the memory of the process, the size of the Java heap, and other options that depend on the memory.

# memory_of ROOT: sets memory to the megabytes that this process may use. That is the memory of the machine, or the lowest limit of the
# control groups around the process, such as a container or a unit of systemd. ROOT is the folder with proc and sys.
# Sets control_group to the folder of the process's own group, or to nothing. From there, the node follows all limits while it runs.
memory_of() {
    control_group=
    if [ -r "$1/proc/meminfo" ]; then
        read -r _ kilobytes _ < "$1/proc/meminfo"
        memory=$((kilobytes / 1024))
    else
        memory=$(($(sysctl -n hw.memsize 2>/dev/null || echo 1073741824) / 1048576))
    fi
    [ -r "$1/proc/self/cgroup" ] || return 0
    hierarchy=
    while IFS=: read -r _ controllers path; do
        # A machine may have both versions of control groups. If version 1 has the memory controller, version 2 lacks it.
        case ,$controllers, in
            ,,) hierarchy=$1/sys/fs/cgroup group=$path ;;
            *,memory,*) hierarchy=$1/sys/fs/cgroup/memory group=$path; break ;;
        esac
    done < "$1/proc/self/cgroup"
    [ -z "$hierarchy" ] || apply_limits "$hierarchy" "$group"
}

# apply_limits FOLDER GROUP: lowers memory to the limits of a control group and of its parents. A container may have its own group in
# the place of the root. Version 1 then shows the limit of the hidden parents, such as a task of ECS, in memory.stat.
apply_limits() {
    rest=${2%/}/
    while [ "$rest" != "${rest%/*}" ]; do
        rest=${rest%/*}
        [ ! -d "$1$rest" ] || control_group=${control_group:-$1$rest}
        for limits in "$1$rest/memory.max" "$1$rest/memory.high" "$1$rest/memory.limit_in_bytes"; do
            limit=max
            [ ! -r "$limits" ] || read -r limit < "$limits" || :
            apply_limit "$limit"
        done
    done
    [ ! -r "$control_group/memory.stat" ] || apply_limit "$(sed -n 's/^hierarchical_memory_limit //p' "$control_group/memory.stat")"
}

# apply_limit BYTES: lowers memory to a limit. A group without a limit has "max" or an enormous number.
apply_limit() {
    case $1 in
        ''|*[!0-9]*) ;;
        *) [ $(($1 / 1048576)) -ge "$memory" ] || memory=$(($1 / 1048576)) ;;
    esac
}

# heap_of DATABASES: prints the largest heap in megabytes: a quarter of $memory, and 3 MB for each further database of a cluster.
# The collection of more than 4 GB could take longer than the node timeout. Above 9999 databases, GRANARY_HEAP has to be set.
heap_of() {
    heap=$((memory / 4))
    [ $heap -ge 48 ] || heap=48
    [ $heap -le 4096 ] || heap=4096
    case $1 in
        ''|0*|*[!0-9]*|?????*) echo $heap ;;
        *) echo $((heap + ($1 - 1) * 3)) ;;
    esac
}

# young_of CORES: prints the young generation in megabytes: 4 for each core, from 16 to 64, and at most 1/128 of $memory. Each collection
# stops all event loops, so more of them must not make collections more frequent.
young_of() {
    young=$((4 * $1))
    [ $young -le 64 ] || young=64
    [ $young -le $((memory / 128)) ] || young=$((memory / 128))
    echo $((young < 16 ? 16 : young))
}

# tuning_of LIMIT ROOT: prints the options that trade memory for CPU time (docs/internals/adr/0004). LIMIT is memory-limit in bytes, or 0.
# From 2 GB on, the compiler inlines more, and the heap and the machine code get huge pages. The JVM would warn if Linux offers none, and
# those of some ARM systems have 512 MB.
tuning_of() {
    pages=$2/sys/kernel/mm/transparent_hugepage
    if [ "$memory" -lt 2048 ] || { [ ${#1} -le 10 ] && [ "$1" -gt 0 ] && [ "$1" -lt 2147483648 ]; }; then
        echo -XX:FreqInlineSize=100
    elif grep -qsv '\[never' "$pages/enabled" && grep -qsx 2097152 "$pages/hpage_pmd_size"; then
        echo -XX:FreqInlineSize=200 -XX:+UseTransparentHugePages
    else
        echo -XX:FreqInlineSize=200
    fi
}
