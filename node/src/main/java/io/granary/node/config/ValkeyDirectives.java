package io.granary.node.config;

import static io.granary.node.config.Directive.choice;
import static io.granary.node.config.Directive.flag;
import static io.granary.node.config.Directive.number;
import static io.granary.node.config.Directive.optionalText;
import static io.granary.node.config.Directive.path;
import static io.granary.node.config.Directive.port;
import static io.granary.node.config.Directive.size;

import java.util.List;

/** Directives of Valkey 9 and Redis 8 that Redis 7.4 does not have, and that belong to no other part of the table. */
final class ValkeyDirectives {
    static final List<Directive> TABLE = List.of(
            flag("dual-channel-replication-enabled", false,
                    "Uses a separate connection for the snapshot of a full sync."),
            number("cluster-blacklist-ttl", 0, Integer.MAX_VALUE, 60,
                    "Seconds during which a forgotten node is not added again. Granary uses 60."),
            flag("extended-redis-compatibility", false, "Lets Valkey report that it is Redis."),
            number("events-per-io-thread", 0, Integer.MAX_VALUE, 2,
                    "The number of events for which Valkey uses one more thread."),
            number("prefetch-batch-max-size", 0, 128, 16, "The maximum number of keys that are prefetched together."),
            number("active-defrag-cycle-us", 0, 100_000, 200, "The duration of one `activedefrag` cycle, in microseconds.").effective(),
            choice("cluster-config-save-behavior", "sync",
                    "What a node does if it cannot save nodes.conf. Granary continues, but does not vote.", "sync", "best-effort"),
            number("cluster-databases", 1, Integer.MAX_VALUE, 1,
                    "The number of databases in cluster mode. Use the same value on all nodes. Each additional database can use 3 MB of "
                            + "Java heap.").fixed().effective(),
            number("cluster-manual-failover-timeout", 1, Integer.MAX_VALUE, 5000,
                    "The timeout of CLUSTER FAILOVER in milliseconds. Granary uses 5000."),
            number("commandlog-request-larger-than", -1, Long.MAX_VALUE, 1_048_576,
                    "The size threshold in bytes for the large-request log; -1 disables the log.").effective(),
            number("commandlog-reply-larger-than", -1, Long.MAX_VALUE, 1_048_576,
                    "The size threshold in bytes for the large-reply log; -1 disables the log.").effective(),
            number("commandlog-large-request-max-len", 0, Long.MAX_VALUE, 128,
                    "The maximum number of entries in the large-request log.").effective(),
            number("commandlog-large-reply-max-len", 0, Long.MAX_VALUE, 128,
                    "The maximum number of entries in the large-reply log.").effective(),
            optionalText("hash-seed", "The seed of the hash function of keys.").ofNode(),
            flag("import-mode", false,
                    "Suspends expiry and eviction while a tool imports data. Clients that have sent CLIENT IMPORT-SOURCE ON see expired "
                            + "keys.").effective().ofNode(),
            choice("log-timestamp-format", "legacy", "The format of times in the log.", "legacy", "iso8601", "milliseconds"),
            flag("mptcp", false, "Listens with Multipath TCP.").ofNode(),
            flag("repl-mptcp", false, "Connects to the primary with Multipath TCP.").ofNode(),
            choice("rdb-version-check", "strict",
                    "Whether the node tries to load RDB files of newer versions.", "strict", "relaxed"),
            optionalText("rdma-bind", "The addresses for clients that use RDMA.").ofNode(),
            number("rdma-completion-vector", -1, 1024, -1, "The completion vector for RDMA.").ofNode(),
            port("rdma-port", 0, "The port for clients that use RDMA.").ofNode(),
            number("rdma-rx-size", 64 * 1024, 16 * 1024 * 1024, 1_048_576, "The receive buffer for RDMA.").ofNode(),
            number("slot-migration-max-failover-repl-bytes", -1, Long.MAX_VALUE, 0,
                    "The maximum number of unsent bytes at which a slot is handed over."),
            choice("tls-auth-clients-user", "off",
                    "With `CN`, authenticates a client as the ACL user named by its certificate's common name.", "off", "CN")
                    .effective(),
            number("tls-auto-reload-interval", 0, Integer.MAX_VALUE, 0,
                    "The interval in seconds at which changed certificates and keys are reloaded; 0 disables this.")
                    .effective(),
            size("cluster-slot-migration-handoff-max-lag-bytes", 0, Long.MAX_VALUE, 1_048_576,
                    "The number of unsent bytes at which writes are paused to hand a slot over (Redis 8)."),
            number("cluster-slot-migration-write-pause-timeout", 0, Long.MAX_VALUE, 10_000,
                    "The longest pause of writes while a slot is handed over, in milliseconds (Redis 8). Granary uses 1000."),
            number("cluster-compatibility-sample-ratio", 0, 100, 0,
                    "The percentage of commands that are checked for compatibility with a cluster (Redis 8)."),
            size("replica-full-sync-buffer-limit", 0, Long.MAX_VALUE, 0,
                    "The maximum size of the changes that a replica buffers during a full sync (Redis 8)."),
            flag("repl-rdb-channel", false,
                    "As `dual-channel-replication-enabled` (Redis 8).").hidden().ofNode(),
            flag("lua-enable-deprecated-api", false, "Enables deprecated functions in Lua scripts (Redis 8).")
                    .alias("lua-enable-insecure-api").hidden(),
            flag("lazyexpire-nested-arbitrary-keys", true,
                    "Whether SCAN and RANDOMKEY remove expired keys inside scripts and transactions (Redis 8). In Granary they always do.")
                    .hidden(),
            flag("io-threads-always-active", false, "Keeps idle I/O threads running.").hidden(),
            number("cluster-message-gossip-perc", 1, 100, 10, "The percentage of the nodes that a heartbeat describes.").hidden(),
            number("min-io-threads-avoid-copy-reply", 0, Integer.MAX_VALUE, 7,
                    "The number of I/O threads from which Valkey sends strings without a copy.").hidden(),
            number("min-string-size-avoid-copy-reply", 0, Integer.MAX_VALUE, 16_384,
                    "The size from which Valkey sends a string without a copy.").hidden(),
            number("min-string-size-avoid-copy-reply-threaded", 0, Integer.MAX_VALUE, 65_536,
                    "As `min-string-size-avoid-copy-reply`, with I/O threads.").hidden(),
            number("client-default-resp", 2, 3, 2, "The protocol of new connections (Redis 8).").hidden(),
            number("aof-load-corrupt-tail-max-size", 0, Long.MAX_VALUE, 0,
                    "The maximum number of bytes of a corrupt end of the append-only file that Redis 8 removes. Granary removes none."),
            number("array-slice-size", 256, 65_536, 4096, "The number of elements in a part of an array (Redis 8)."),
            number("array-sparse-kmax", 0, 256, 10, "The number of elements from which a part of an array is dense (Redis 8)."),
            number("array-sparse-kmin", 0, 256, 5, "The number of elements below which a part of an array is sparse (Redis 8)."),
            flag("key-memory-histograms", false, "Adds the memory of keys to the section `keysizes` of INFO (Redis 8).").fixed(),
            number("lookahead", 1, Integer.MAX_VALUE, 16, "The number of commands of a pipeline that are decoded together (Redis 8)."),
            number("slowlog-entry-max-argc", 2, Integer.MAX_VALUE, 32,
                    "The maximum number of arguments in an entry of the slow log (Redis 8). Granary uses 32."),
            number("slowlog-entry-max-string-len", 1, Long.MAX_VALUE, 128,
                    "The maximum length of an argument in the slow log (Redis 8). Granary uses 128."),
            flag("vset-force-single-threaded-execution", false, "Runs VSIM in the main thread (Redis 8)."),
            flag("forkless-infrastructure-enabled", false, "Prepares Valkey 9.2 for snapshots without fork. Granary never forks.").fixed(),
            choice("forkless-policy", "prefer-forkless", "Whether Valkey 9.2 forks for a snapshot. Granary never does.",
                    "require-fork", "prefer-forkless"),
            flag("repl-throttling-enabled", true,
                    "Slows writes down while a replica falls behind (Valkey 9.2). In Granary, `repl-throttle-lag` controls this."),
            number("priority-preemptive-poll-interval-us", 0, Integer.MAX_VALUE, 2000,
                    "How often Valkey 9.2 interrupts clients for the cluster bus. In Granary, the bus has its own thread."),
            number("cluster-replica-priority", 0, Integer.MAX_VALUE, 0,
                    "Is added to `replica-priority` in elections, so the replica with the lower number is preferred (Valkey 9.2).")
                    .effective().ofNode(),
            Directive.of("priority-subnets", new SubnetList(), "",
                    "The clients that may use the connections of `maxclients-reserved` (Valkey 9.2).").effective().ofNode(),
            number("maxclients-reserved", 0, 0xffffffffL, 0,
                    "The part of `maxclients` that is reserved for `priority-subnets`, if that is set (Valkey 9.2).").effective().ofNode(),
            Directive.of("maxmemory-scripts", WholeNumber.bytesOrPercent(100, Long.MAX_VALUE), "0",
                    "The memory limit for scripts that EVAL caches, in bytes or relative to `maxmemory`; 0 for only the built-in limit "
                            + "(Valkey 9.2).").effective(),
            number("hotkeys-top-k", 0, 1000, 0,
                    "The number of keys that HOTKEYS GET returns without HOTKEYS START; 0 disables this tracking (Valkey 9.2).")
                    .effective(),
            number("hotkeys-sampling-percentage", 1, 100, 1, "The percentage of commands that `hotkeys-top-k` samples.").effective(),
            number("hotkeys-window-seconds", 1, 300, 1, "The length of the window for which `hotkeys-top-k` reports rates.").effective(),
            path("tls-alt-cert-file", "A second server certificate (Valkey 9.2). Granary presents only `tls-cert-file`.").ofNode(),
            path("tls-alt-key-file", "The private key for `tls-alt-cert-file`.").ofNode(),
            optionalText("tls-alt-key-file-pass", "The passphrase for `tls-alt-key-file`.").ofNode(),
            flag("stream-stats", false, "Adds histograms about streams to INFO (Redis 8.12)."),
            flag("json-auto-create-deep-paths", false,
                    "Lets JSON commands create the missing objects of a path (Redis 8.12). Granary creates only the last key.").fixed(),
            flag("bitmap-default-roaring", false,
                    "Whether SETBIT, BITFIELD and BITOP create compressed bitmaps instead of strings (Redis 8.12).").hidden().effective());

    private ValkeyDirectives() { }
}
