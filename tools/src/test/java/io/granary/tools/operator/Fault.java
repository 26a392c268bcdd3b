package io.granary.tools.operator;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.tools.cluster.NodeEntry;
import java.io.IOException;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * Something that goes wrong, and stays so until the operator acts.
 *
 * @param node chooses the machine, or the shard
 * @param variant chooses between two forms: mostly whether the machine goes silent, or refuses connections
 */
record Fault(Kind kind, int node, boolean variant, int thenMs) {

    private static final int PAUSE_MS_MAX = 4000;
    private static final int ALL_COMMANDS_PAUSED_MS = 30_000;
    private static final int WRITES_PAUSED_MS = 86_400_000;
    /** Slot 0 has keys of the standalone server, which do not move key by key. */
    static final int MOVED_SLOT = 1;

    enum Kind {
        /** The node runs again when the operator starts it. */
        KILL,
        /** A service manager starts the node at once. */
        RESTART,
        PAUSE,
        LOST_MACHINE,
        LOST_DISK,
        LOST_SHARD,
        /** All primaries but one, or the only one, are lost for good. */
        LOST_MAJORITY,
        /** A node reaches no other one, or only not its neighbour. */
        PARTITION,
        /** The disk of one node, or of all. */
        FULL_DISK,
        /** No sync of one node ends. */
        HANGING_DISK,
        /** The nodes have a new password, but use the old one for each other. Or only one node has the new one. */
        HALF_CHANGED_PASSWORD,
        FULL_MEMORY,
        /** A move of a slot with a key has been given up, after the source or both nodes had opened it. */
        OPEN_SLOT,
        /** All nodes have forgotten the owner of some slots without keys. */
        UNOWNED_SLOTS,
        /** A client has paused all commands for a while, or the writes for good. */
        CLIENT_PAUSE,
        /** As a partition, but a firewall refuses the connections. */
        REJECTION,
        /** A machine loses its power and boots. It refuses connections until the operator starts its node. */
        BOOT,
        /** A node starts from a snapshot of its folder that lacks the last writes. */
        OLDER_FOLDER,
        /** A primary crashes and is started at once, but its replicas have {@code cluster-replica-no-failover}. */
        RESTART_WITHOUT_FAILOVER,
        /** All nodes stop, and one machine never returns. It had a primary, and the last node of the next shard. */
        LOST_DURING_STOP
    }

    static Fault random(RandomGenerator random) {
        return new Fault(Kind.values()[random.nextInt(Kind.values().length)], random.nextInt(Short.MAX_VALUE), random.nextBoolean(),
                random.nextBoolean() ? 0 : random.nextInt(PAUSE_MS_MAX));
    }

    void strike(Site site) {
        List<SimulatedServer> all = site.servers();
        SimulatedServer server = all.get(node % all.size());
        switch (kind) {
            case KILL -> site.kill(server, variant);
            case RESTART -> {
                site.kill(server, variant);
                site.revive(server);
            }
            case PAUSE -> site.pause(server);
            case LOST_MACHINE -> site.lose(server, variant);
            case LOST_DISK -> site.loseDisk(server);
            case LOST_SHARD -> shard(site, 0).forEach(each -> site.lose(each, variant));
            case LOST_MAJORITY -> site.shards().stream().limit(Math.max(1, site.shards().size() - 1))
                    .forEach(shard -> site.lose(shard.getFirst(), variant));
            case PARTITION -> separated(all, server).forEach(other -> site.cut(server, other));
            case REJECTION -> separated(all, server).forEach(other -> site.reject(server, other));
            case BOOT -> {
                site.kill(server, true);
                Pause.ms(variant ? 2L * site.nodeTimeoutMs() : 0);
                server.host().boot();
            }
            case OLDER_FOLDER -> site.setBack(server, variant);
            case RESTART_WITHOUT_FAILOVER -> {
                shard(site, 0).stream().skip(1).forEach(each -> tell(site, each, "CONFIG", "SET", "cluster-replica-no-failover", "yes"));
                site.kill(shard(site, 0).getFirst(), variant);
                site.revive(shard(site, 0).getFirst());
            }
            case LOST_DURING_STOP -> {
                // a kill takes long enough for an election
                all.forEach(site::pause);
                all.forEach(each -> site.kill(each, false));
                Stream.of(shard(site, 0).getFirst(), shard(site, 1).getLast()).forEach(each -> site.lose(each, variant));
                all.forEach(site::revive);
            }
            case FULL_DISK -> (variant ? all : List.of(server)).forEach(each -> {
                each.fullDisk(true);
                tell(site, each, "BGSAVE");
            });
            case HANGING_DISK -> server.disk().hang(false);
            case HALF_CHANGED_PASSWORD -> (variant ? all : List.of(server)).forEach(each -> {
                tell(site, each, "CONFIG", "SET", "requirepass", Site.NEW_PASSWORD);
                tell(site, each, "CLIENT", "KILL", "TYPE", "replica");
            });
            case FULL_MEMORY -> tell(site, server, "CONFIG", "SET", "maxmemory", "1kb");
            case OPEN_SLOT -> openSlot(site, variant);
            case UNOWNED_SLOTS -> all.forEach(each -> tell(site, each, "CLUSTER", "DELSLOTSRANGE", 100, 199));
            case CLIENT_PAUSE -> {
                // otherwise all commands would inherit the end of an earlier pause of writes, and the operator would wait for a day
                tell(site, server, "CLIENT", "UNPAUSE");
                tell(site, server, "CLIENT", "PAUSE", variant ? ALL_COMMANDS_PAUSED_MS : WRITES_PAUSED_MS, variant ? "ALL" : "WRITE");
            }
        }
    }

    private List<SimulatedServer> shard(Site site, int distance) {
        return site.shards().get((node + distance) % site.shards().size());
    }

    private Stream<SimulatedServer> separated(List<SimulatedServer> all, SimulatedServer server) {
        return (variant ? all : List.of(all.get((node + 1) % all.size()))).stream().filter(other -> other != server);
    }

    private static void openSlot(Site site, boolean atBothEnds) {
        SimulatedServer owner = site.shards().getFirst().getFirst();
        try {
            if (site.answering().contains(owner)) {
                List<NodeEntry> known = NodeEntry.parseAll(Site.call(owner.port(), "CLUSTER", "NODES").text());
                NodeEntry target = known.stream().filter(entry -> !entry.myself() && !entry.slots().isEmpty()).findFirst().orElse(null);
                if (target == null) {
                    return;
                }
                Site.call(owner.port(), "CLUSTER", "SETSLOT", MOVED_SLOT, "MIGRATING", target.id());
                if (atBothEnds) {
                    String source = Site.call(owner.port(), "CLUSTER", "MYID").text();
                    site.at(String.valueOf(target.address()))
                            .ifPresent(node -> tell(site, node, "CLUSTER", "SETSLOT", MOVED_SLOT, "IMPORTING", source));
                }
            }
        } catch (IOException _) {
            // an earlier fault has prevented this one
        }
    }

    private static void tell(Site site, SimulatedServer server, Object... command) {
        try {
            if (site.answering().contains(server)) {
                Site.call(server.port(), command);
            }
        } catch (IOException _) {
            // an earlier fault has prevented this one
        }
    }
}
