package io.granary.node.config;

import static io.granary.node.config.Directive.flag;
import static io.granary.node.config.Directive.number;
import static io.granary.node.config.Directive.of;
import static io.granary.node.config.Directive.size;

import java.util.List;

/** The directives about memory, eviction, expiry and freeing. */
final class MemoryDirectives {
    static final List<Directive> TABLE = List.of(
            of("memory-limit", new MemorySize(), "0",
                    "The memory limit of the whole process: dataset, buffers, scripts and the JVM. The cgroup limit applies if it is "
                            + "lower, or if this is 0. Without either, the limit is the memory of the machine.").effective().ofNode(),
            of("maxmemory", new SizeOrAuto(), "0",
                    "The maximum dataset size, above which the node evicts keys or rejects writes; with 0, only the memory limit "
                            + "applies. `auto` is 90% of the memory limit minus 150 MB, up to 80% of that limit. Raising it beyond "
                            + "25 GiB [may require a restart](limits.md#maximum-dataset-size).")
                    .effective().ofNode(),
            of("maxmemory-policy",
                    new OneOf("volatile-lru", "volatile-lfu", "volatile-random", "volatile-ttl",
                            "allkeys-lru", "allkeys-lfu", "allkeys-random", "noeviction")
                            .and("volatile-lrm", "allkeys-lrm", "volatile-hits", "allkeys-hits"),
                    "noeviction",
                    "The eviction policy. The LRM policies evict the least recently modified keys. `allkeys-hits` and `volatile-hits` "
                            + "weigh access frequency, idle time and size to improve the hit ratio.")
                    .effective(),
            of("memory-group", new MemoryGroupList(), "",
                    "A group of keys with its own limit and eviction policy. Each line adds a group.").effective(),
            flag("compression", false,
                    "Compresses values in memory with Zstandard and a trained dictionary. If the data would not fit, `no` evicts "
                            + "keys or is refused (Granary).").effective(),
            number("maxmemory-samples", 1, 64, 5,
                    "The number of keys sampled per eviction. `allkeys-hits` and `volatile-hits` sample three times as many.").effective(),
            number("maxmemory-eviction-tenacity", 0, 100, 10, "How long eviction may delay commands."),
            number("lfu-log-factor", 0, Integer.MAX_VALUE, 10,
                    "The higher this factor, the more slowly a key's LFU counter grows.").effective(),
            number("lfu-decay-time", 0, Integer.MAX_VALUE, 1, "Minutes after which a key's LFU counter is decremented.").effective(),
            number("active-expire-effort", 1, 10, 1,
                    "The effort spent on active expiry. Expired keys use up to about 10% of the memory at 1, and 1% at 10.")
                    .effective(),
            flag("lazyfree-lazy-eviction", false, "Frees evicted values in the background.").effective(),
            flag("lazyfree-lazy-expire", false, "Frees expired values in the background.").effective(),
            flag("lazyfree-lazy-server-del", false, "Frees overwritten values in the background.").effective(),
            flag("lazyfree-lazy-user-del", false, "Makes DEL behave as UNLINK."),
            flag("lazyfree-lazy-user-flush", false, "Makes FLUSHALL, FLUSHDB and SCRIPT FLUSH asynchronous by default."),
            number("undo-flush-seconds", 0, 86_400, 300,
                    "How long `granary undo` can recover keys deleted by FLUSHALL or FLUSHDB; 0 frees them immediately. They "
                            + "do not count towards `maxmemory`, but at most that much is retained, and they are freed early "
                            + "under memory pressure.").effective(),
            flag("activerehashing", true, "Uses idle time to grow hash tables."),
            flag("activedefrag", true, "Enables active defragmentation, which returns partly used pages to the operating system. Redis's "
                    + "default is `no`.")
                    .effective(),
            size("active-defrag-ignore-bytes", 1, Long.MAX_VALUE, 4 << 20,
                    "The minimum fragmentation, in bytes, that starts active defragmentation.").effective(),
            number("active-defrag-threshold-lower", 0, 1000, 3,
                    "The minimum fragmentation, as a percentage of the dataset, that starts active defragmentation.").effective(),
            number("active-defrag-threshold-upper", 0, 1000, 5,
                    "The fragmentation percentage at which active defragmentation uses its maximum effort.").effective(),
            number("active-defrag-cycle-min", 1, 99, 1, "The minimum percentage of a core for `activedefrag`.").effective(),
            number("active-defrag-cycle-max", 1, 99, 25, "The maximum percentage of a core for `activedefrag`.").effective(),
            number("active-defrag-max-scan-fields", 1, Long.MAX_VALUE, 1000,
                    "The approximate number of keys or value chunks that `activedefrag` processes before it unlocks a slot.").effective());

    private MemoryDirectives() { }
}
