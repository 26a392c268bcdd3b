package io.granary.node.config;

import static io.granary.node.config.Directive.choice;
import static io.granary.node.config.Directive.flag;
import static io.granary.node.config.Directive.number;
import static io.granary.node.config.Directive.of;
import static io.granary.node.config.Directive.port;
import static io.granary.node.config.Directive.size;

import java.util.List;

/** The directives about the cluster. */
final class ClusterDirectives {
    static final List<Directive> TABLE = List.of(
            flag("cluster-enabled", false, "Makes the node a member of a cluster.").fixed().effective(),
            of("cluster-config-file", FreeText.any(TextRule.PATH), "nodes.conf",
                    "The file with the state of the cluster, which the node writes itself.").fixed().effective(),
            number("cluster-node-timeout", 0, Long.MAX_VALUE, 15000,
                    "Milliseconds without a reply after which a node is considered failing. Less than 100 works as 100.").effective(),
            number("cluster-ping-interval", 0, Long.MAX_VALUE, 0, "Milliseconds between pings, for tests.").hidden().ofNode(),
            port("cluster-port", 0, "The port of the cluster bus; 0 for the client port + 10000.").fixed().effective(),
            // hidden, because exporters publish the reply to CONFIG GET * without only the secrets of Redis
            of(BusSecrets.DIRECTIVE, new BusSecrets.Syntax(), "",
                    "The shared secret that authenticates cluster bus connections. With two values, either "
                            + "is accepted, which allows rotation in a running cluster. Set it on each "
                            + "node (Granary).").hidden().effective().ofNode(),
            flag(BusSecrets.PROTECTED_MODE, false,
                    "Refuses to run with a bus that neither `tls-cluster` nor `cluster-bus-secret` protects.").effective().ofNode(),
            of("cluster-seed-nodes", new SeedNodes(), "",
                    "Nodes that form a cluster at their first start without an operator. They also find each other by these "
                            + "names if their addresses change. All nodes need the same list in the same order. The first node "
                            + "creates the cluster.").fixed().effective(),
            number("cluster-init-primaries", 0, 1000, 0,
                    "The number of seed nodes that become primaries, from the first one on. With 0 the node only joins an "
                            + "existing cluster.").fixed().effective(),
            number("cluster-init-replicas", 0, 100, 0,
                    "The number of replicas of each primary in a cluster of seed nodes. The seed nodes after the primaries "
                            + "become replicas, and so do nodes that join later while replicas are missing.").fixed().effective(),
            number("cluster-init-voters", 0, 9, 0,
                    "The number of seed nodes that become named voters, from the first one on. Such a node gets its vote back after it "
                            + "has lost its files. With 0 the nodes do not change the voters.").fixed().effective(),
            flag("cluster-require-full-coverage", true, "Refuses commands if any slot is not served.").effective(),
            flag("cluster-allow-reads-when-down", false,
                    "Answers reads of its own slots while the cluster is down.").effective(),
            flag("cluster-allow-pubsubshard-when-down", true,
                    "Serves sharded pub/sub while the cluster is down.").effective(),
            flag("cluster-keyspace-events", false,
                    "Sends keyspace events to the subscribers of all nodes, and not only of the node with the key (Granary).")
                    .effective(),
            of("cluster-shared", new SharedParts(), "",
                    "The parts of the state for which a change on one node applies to the whole cluster (Granary).")
                    .effective().ofNode(),
            number("cluster-replica-validity-factor", 0, Integer.MAX_VALUE, 10,
                    "A replica does not start an election after it was disconnected for more than this number of node "
                            + "timeouts; 0 for no limit.")
                    .alias("cluster-slave-validity-factor").softDefault().effective(),
            flag("cluster-replica-no-failover", false,
                    "A replica never starts an election itself.").alias("cluster-slave-no-failover")
                    .effective().ofNode(),
            choice(Promise.DIRECTIVE, "off",
                    "Strong consistency. `on` and `zones` enable a write quorum, linearizable reads and replica "
                            + "exclusion on all nodes. Once enabled, only `granary promise` can weaken it "
                            + "(Granary).", "off", "on", "zones")
                    .fixed().effective(),
            choice("cluster-write-quorum", "no",
                    "Synchronous replication. With `majority`, a write is acknowledged once "
                            + "enough replicas have it that none can be elected without it. With "
                            + "`zones`, one of them must be in another availability zone. Use the "
                            + "same value on all nodes.", "no", "majority", "zones").effective(),
            flag("cluster-replica-exclusion", false,
                    "With `cluster-write-quorum`, lets a primary continue without an unreachable replica, once that replica "
                            + "can no longer be elected. New writes may then have only one copy (Granary).").effective(),
            flag("cluster-linearizable-reads", false,
                    "A read at this node, while it is a primary, shows every acknowledged write, and nothing that a failover can take "
                            + "back. It needs `cluster-write-quorum`. Set it on every node (Granary).").effective().ofNode(),
            flag("cluster-witness", false,
                    "The node takes no slots and replicates no primary, so it needs little memory. It votes once `granary voters` has "
                            + "named it (Granary).").effective().fixed(),
            of("cluster-preferred-zone", FreeText.optional(TextRule.ZONE), "",
                    "The availability zone in which primaries should run. Of the replicas with the newest data, one in this zone takes "
                            + "over.").effective(),
            flag("cluster-spread-primaries", true,
                    "Balances primaries across machines and zones with planned failovers. Applies with `cluster-promise`, or "
                            + "with seeds and a `machine-name` (Granary).").effective(),
            number("cluster-migration-barrier", 0, Integer.MAX_VALUE, 1,
                    "The number of replicas that a primary keeps when one moves to a primary without replicas.").effective(),
            flag("cluster-allow-replica-migration", true, "Lets replicas move to primaries without replicas.")
                    .effective(),
            number("cluster-balance-slots-per-hour", 0, 16_384, 0,
                    "Lets the cluster balance the load of its primaries by itself, and limits how many slots move in an hour; 0 for "
                            + "none. The log says why slots move. No slot moves while a node is down (Granary).").effective(),
            number("cluster-balance-period", 10, 3_600_000, 60_000,
                    "Milliseconds between two measurements of the load, for tests.").hidden().effective().ofNode(),
            number("cluster-slot-migration-log-max-len", 0, Integer.MAX_VALUE, 1000,
                    "The maximum number of slot moves in CLUSTER GETSLOTMIGRATIONS (Valkey).").effective(),
            flag("cluster-slot-stats-enabled", true,
                    "Counts the resources that each slot uses, for CLUSTER SLOT-STATS. Granary always does (Valkey)."),
            size("cluster-link-sendbuf-limit", 0, WholeNumber.UNBOUNDED, 0,
                    "The maximum size of the data that wait on a link of the bus; 0 for no limit. The node closes a link above "
                            + "this limit.").effective(),
            of("cluster-announce-ip", FreeText.optional(TextRule.ADDRESS), "",
                    "The address that the node reports to the cluster; without it, the address that the other nodes see.")
                    .effective().ofNode(),
            port("cluster-announce-port", 0, "The client port that the node reports; 0 for its own port.").effective().ofNode(),
            port("cluster-announce-tls-port", 0, "The TLS port that the node reports; 0 for its own port.").effective().ofNode(),
            port("cluster-announce-bus-port", 0, "The bus port that the node reports; 0 for its own port.").effective().ofNode(),
            of("cluster-announce-client-ipv4", FreeText.optional(TextRule.IPV4), "",
                    "The address that clients with IPv4 are told, while other nodes use `cluster-announce-ip` (Valkey).")
                    .effective().ofNode(),
            of("cluster-announce-client-ipv6", FreeText.optional(TextRule.IPV6), "",
                    "The address that clients with IPv6 are told, while other nodes use `cluster-announce-ip` (Valkey).")
                    .effective().ofNode(),
            port("cluster-announce-client-port", 0,
                    "The port that clients are told, while other nodes use `cluster-announce-port`; 0 for the same port (Valkey).")
                    .effective().ofNode(),
            port("cluster-announce-client-tls-port", 0,
                    "The TLS port that clients are told, while other nodes use `cluster-announce-tls-port`; 0 for the same port (Valkey).")
                    .effective().ofNode(),
            of("cluster-announce-hostname", FreeText.optional(TextRule.HOSTNAME), "",
                    "The host name that the node reports.").effective().ofNode(),
            of("cluster-announce-human-nodename", FreeText.optional(TextRule.NODENAME), "",
                    "The name of the node in logs and reports.").effective().ofNode(),
            of("availability-zone", FreeText.optional(TextRule.ZONE), "",
                    "The zone, data center or rack in which the node runs. Clients can read from the nearest zone. "
                            + "Blanks and special characters become hyphens.")
                    .effective().ofNode(),
            of("machine-name", FreeText.optional(TextRule.HOSTNAME), "",
                    "The machine on which the node runs, if its address does not show this, as in a container. Replicas get a primary "
                            + "on another machine (Granary).").fixed().effective(),
            choice("cluster-preferred-endpoint-type", "ip",
                    "Whether redirects and CLUSTER SLOTS contain the addresses or the host names of nodes.", "ip", "hostname",
                    "unknown-endpoint").effective(),
            of("cluster-endpoint-rule", new EndpointRules(), "",
                    "As `cluster-preferred-endpoint-type`, but for clients from a network. The first matching rule applies. "
                            + "You can use several lines. With `ip`, CLUSTER NODES contains no host names.").effective());

    private ClusterDirectives() { }
}
