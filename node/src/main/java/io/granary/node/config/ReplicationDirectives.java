package io.granary.node.config;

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
                    "The primary to replicate from, with cluster mode disabled.").fixed().alias("slaveof").effective(),
            optionalText("masteruser", "The ACL user with which the node authenticates to its primary and other nodes.")
                    .alias("primaryuser").effective(),
            optionalText("masterauth", "The password with which the node authenticates to its primary and other nodes.")
                    .alias("primaryauth").effective(),
            flag("replica-serve-stale-data", true,
                    "Lets a replica serve possibly stale reads while its replication link is "
                            + "down.").alias("slave-serve-stale-data").effective(),
            flag("replica-read-only", true, "Rejects client writes on a replica.").alias("slave-read-only").effective(),
            flag("repl-diskless-sync", true,
                    "Streams the snapshot of a full sync directly to the replicas, without an RDB file.").effective(),
            number("repl-diskless-sync-delay", 0, Integer.MAX_VALUE, 5,
                    "Seconds that a primary waits for more replicas before it starts a diskless sync.").effective(),
            number("repl-diskless-sync-max-replicas", 0, Integer.MAX_VALUE, 0,
                    "Starts a diskless sync early once this many replicas are waiting; 0 disables this.").effective(),
            Directive.of("repl-compression", CodecSettings.OF_REPLICATION, "no",
                    "Compresses full syncs and slot migrations between Granary nodes that both enable it. `yes` means `lz4`. "
                            + "If the nodes differ, they use `lz4`.").effective(),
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
                    "The interval in seconds at which a primary pings its replicas.").alias("repl-ping-slave-period").effective(),
            number("repl-timeout", 1, Integer.MAX_VALUE, 60,
                    "Seconds without data after which a replication link is closed.").effective(),
            flag("repl-disable-tcp-nodelay", false,
                    "Enables Nagle's algorithm on replication links, which saves bandwidth but increases replication lag.")
                    .effective(),
            of("repl-backlog-size",
                    new ClampedNumber(WholeNumber.bytes(1, Long.MAX_VALUE), 16 << 10, Long.MAX_VALUE), "1048576",
                    "The minimum size of the replication backlog for partial syncs. The default [scales with "
                            + "memory](limits.md#replicas).").effective(),
            number("repl-throttle-lag", 0, Integer.MAX_VALUE, 100,
                    "The replication lag in milliseconds above which a primary [throttles writes](limits.md#replicas) for a "
                            + "replica that is making progress; 0 for never.").effective(),
            size("parallel-apply-bytes", 0, 128 << 10, 32 << 10,
                    "The amount of pending writes at which a cluster replica with several event loops applies them in parallel. 0 disables "
                            + "this, and also the parallel loading of files and snapshots.").effective().ofNode(),
            number("repl-backlog-ttl", 0, Long.MAX_VALUE, 3600,
                    "Seconds without replicas after which the primary frees the backlog; 0 for never. Paired sites always keep it.")
                    .effective(),
            number("replica-priority", 0, Integer.MAX_VALUE, 100,
                    "The failover priority: the replica with the lowest number is promoted, unless another has newer data. With 0, a "
                            + "replica is promoted only by an operator, or if no other can replace a primary that goes down. As in Redis, "
                            + "the non-cluster FAILOVER command ignores it; choose the replica with TO.")
                    .alias("slave-priority").effective().ofNode(),
            number("replica-warmup-delay", 0, Integer.MAX_VALUE, 300, "A directive of Granary 0.2.").fixed(),
            number("min-replicas-to-write", 0, Integer.MAX_VALUE, 0,
                    "The number of connected replicas that a primary needs to accept writes.").alias("min-slaves-to-write")
                    .effective(),
            number("min-replicas-max-lag", 0, Integer.MAX_VALUE, 10,
                    "The maximum lag in seconds of a replica that counts for `min-replicas-to-write`.").alias("min-slaves-max-lag")
                    .effective(),
            optionalText("replica-announce-ip",
                    "The address that a replica reports to its primary.").alias("slave-announce-ip").effective().ofNode(),
            port("replica-announce-port", 0, "The port that a replica reports to its primary.")
                    .alias("slave-announce-port").effective().ofNode(),
            flag("replica-announced", true, "Whether Sentinel advertises this replica to clients.").effective().ofNode(),
            flag("replica-ignore-maxmemory", true,
                    "Disables eviction on a replica, which applies its primary's evictions "
                            + "instead.").alias("slave-ignore-maxmemory").effective(),
            flag("replica-lazy-flush", false,
                    "Frees the old data in the background after a full sync.").alias("slave-lazy-flush"),
            flag("replica-ignore-disk-write-errors", false,
                    "Keeps a replica running if it cannot write to disk. In Granary it always continues."));

    private ReplicationDirectives() { }
}
