package io.granary.node.config;

import static io.granary.node.config.Directive.choice;
import static io.granary.node.config.Directive.flag;
import static io.granary.node.config.Directive.number;
import static io.granary.node.config.Directive.of;
import static io.granary.node.config.Directive.optionalText;
import static io.granary.node.config.Directive.port;
import static io.granary.node.config.Directive.size;

import java.util.List;

/** The directives about primaries and replicas. */
final class ReplicationDirectives {
    static final List<Directive> TABLE = List.of(
            of("replicaof", new PrimaryAddress(), "",
                    "The primary of this node, outside of a cluster.").fixed().alias("slaveof").effective(),
            optionalText("masteruser", "The user name of a replica at its primary.")
                    .alias("primaryuser").effective(),
            optionalText("masterauth", "The password of a replica at its primary.")
                    .alias("primaryauth").effective(),
            flag("replica-serve-stale-data", true,
                    "Answers reads while a replica is not connected to its primary.").alias("slave-serve-stale-data").effective(),
            flag("replica-read-only", true, "Refuses writes of clients on a replica.").alias("slave-read-only").effective(),
            flag("repl-diskless-sync", true, "Sends the snapshot of a full sync directly, without a file.").effective(),
            number("repl-diskless-sync-delay", 0, Integer.MAX_VALUE, 5,
                    "Seconds that a primary waits for further replicas before a full sync.").effective(),
            number("repl-diskless-sync-max-replicas", 0, Integer.MAX_VALUE, 0,
                    "The number of waiting replicas at which a full sync starts at once; 0 for no number.").effective(),
            Directive.of("repl-diskless-load",
                    new OneOf("disabled", "on-empty-db", "swapdb").and("flush-before-load=disabled", "auto"), "auto",
                    "How a replica loads a full sync. `swapdb` loads into memory while serving the old "
                            + "data, and needs memory for both. `disabled` needs disk space instead: it "
                            + "saves the snapshot in `dir` while serving the old data, checks that it is "
                            + "complete and fits in memory, and then replaces the data and files; during "
                            + "the load, clients get `-LOADING` and a failover waits. `on-empty-db` is "
                            + "`disabled`, except that an empty replica loads directly. `auto` is "
                            + "`swapdb` if both copies fit in `memory-limit` or there is no limit, and "
                            + "otherwise `disabled`. A truncated, corrupt or unsupported snapshot never "
                            + "destroys the old data, so Valkey's `flush-before-load` means `disabled`.").effective().keptWhileLoading(),
            number("repl-ping-replica-period", 1, Integer.MAX_VALUE, 10,
                    "Seconds between pings of a primary to its replicas.").alias("repl-ping-slave-period").effective(),
            number("repl-timeout", 1, Integer.MAX_VALUE, 60,
                    "Seconds without data after which a replication link is closed.").effective(),
            flag("repl-disable-tcp-nodelay", false,
                    "Collects small packets to replicas (Nagle's algorithm), which saves bandwidth and increases the delay.")
                    .effective(),
            of("repl-backlog-size",
                    new ClampedNumber(WholeNumber.bytes(1, Long.MAX_VALUE), 16 << 10, Long.MAX_VALUE), "1048576",
                    "The minimum size of the replication backlog for replicas that reconnect. "
                            + "The default grows with [the memory](limits.md#replicas).").effective(),
            number("repl-throttle-lag", 0, Integer.MAX_VALUE, 100,
                    "The replication lag in milliseconds above which a primary [throttles writes](limits.md#replicas) for a "
                            + "replica that is making progress; 0 for never.").effective(),
            size("parallel-apply-bytes", 0, 128 << 10, 32 << 10,
                    "With several event loops, a replica in cluster mode applies so many bytes of waiting writes on several cores. "
                            + "0 turns this off, and also lets one thread load snapshots.").effective().ofNode(),
            number("repl-backlog-ttl", 0, Long.MAX_VALUE, 3600,
                    "Seconds without replicas after which the primary frees the backlog; 0 for never. A site of a pair keeps it.")
                    .effective(),
            number("replica-priority", 0, Integer.MAX_VALUE, 100,
                    "Which replica takes over: the lowest number first, unless another one has newer data. With 0, a replica takes over "
                            + "only if an operator names it, or if no other one can replace a primary that ends. "
                            + "FAILOVER without a cluster ignores it, as in Redis: name the replica with TO.")
                    .alias("slave-priority").effective().ofNode(),
            number("replica-warmup-delay", 0, Integer.MAX_VALUE, 300, "A directive of Granary 0.2.").fixed(),
            number("min-replicas-to-write", 0, Integer.MAX_VALUE, 0,
                    "The number of connected replicas that a primary needs to accept writes.").alias("min-slaves-to-write")
                    .effective(),
            number("min-replicas-max-lag", 0, Integer.MAX_VALUE, 10,
                    "The maximum lag in seconds of a replica that counts for `min-replicas-to-write`.").alias("min-slaves-max-lag")
                    .effective(),
            choice("pop-delivery", "at-most-once",
                    "With `at-least-once`, the reply to a pop of a list or sorted set is sent before the removal reaches a replica or a "
                            + "file. A crash then repeats a job instead of losing it. Such pops are not linearizable (Granary).",
                    "at-most-once", "at-least-once").effective(),
            optionalText("replica-announce-ip",
                    "The address that a replica reports to its primary.").alias("slave-announce-ip").effective().ofNode(),
            port("replica-announce-port", 0, "The port that a replica reports to its primary.")
                    .alias("slave-announce-port").effective().ofNode(),
            flag("replica-announced", true, "Whether Sentinel sees this replica.").effective().ofNode(),
            flag("replica-ignore-maxmemory", true,
                    "Does not evict keys on a replica, because its primary does.").alias("slave-ignore-maxmemory").effective(),
            flag("replica-lazy-flush", false,
                    "Frees the old data in the background after a full sync.").alias("slave-lazy-flush"),
            flag("replica-ignore-disk-write-errors", false,
                    "Keeps a replica running if it cannot write to disk. In Granary it always continues."));

    private ReplicationDirectives() { }
}
