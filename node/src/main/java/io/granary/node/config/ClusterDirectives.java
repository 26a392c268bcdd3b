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
            flag("cluster-enabled", false, "Enables cluster mode.").fixed().effective(),
            of("cluster-config-file", FreeText.any(TextRule.PATH), "nodes.conf",
                    "The file in which the node persists the cluster state.").fixed().effective(),
            number("cluster-node-timeout", 0, Long.MAX_VALUE, 15000,
                    "Milliseconds without a reply after which a node is considered failing. Values below 100 are treated as "
                            + "100.").effective(),
            number("cluster-ping-interval", 0, Long.MAX_VALUE, 0, "Milliseconds between pings, for tests.").hidden().ofNode(),
            port("cluster-port", 0, "The port of the cluster bus; 0 for the client port + 10000.").fixed().effective(),
            // hidden, because exporters publish the reply to CONFIG GET * without only the secrets of Redis
            of(BusSecrets.DIRECTIVE, new BusSecrets.Syntax(), "",
                    "The shared secret that authenticates cluster bus connections instead of the password. With two values, either "
                            + "is accepted, which allows rotation in a running cluster. Set it on each "
                            + "node (Granary).").hidden().effective().ofNode(),
            flag(BusSecrets.PROTECTED_MODE, false,
                    "Requires the cluster bus to be protected by `tls-cluster` or `cluster-bus-secret`.").effective().ofNode(),
            of("cluster-seed-nodes", new SeedNodes(), "",
                    "The nodes that bootstrap the cluster automatically on first startup; the first one creates it. They also use these "
                            + "names to rediscover each other after an address change. Use the same list, in the same order, on all "
                            + "nodes.").fixed().effective(),
            number("cluster-init-primaries", 0, 1000, 0,
                    "The first N seed nodes become primaries. With 0, the node only joins an existing cluster.").fixed().effective(),
            number("cluster-init-replicas", 0, 100, 0,
                    "Replicas per primary in a bootstrapped cluster. The remaining seed nodes become replicas, as do nodes that join later "
                            + "while a primary has too few.").fixed().effective(),
            number("cluster-init-voters", 0, 9, 0,
                    "The first N seed nodes become named voters, and regain their vote after losing their data directory. 0 leaves the "
                            + "voters unchanged.").fixed().effective(),
            flag("cluster-require-full-coverage", true, "Refuses commands if any slot is not served.").effective(),
            flag("cluster-allow-reads-when-down", false,
                    "Lets a node serve reads for its own slots while the cluster is down. They may be stale, even with "
                            + "`cluster-promise`.").effective(),
            flag("cluster-allow-pubsubshard-when-down", true,
                    "Serves sharded pub/sub while the cluster is down.").effective(),
            flag("cluster-keyspace-events", false,
                    "Delivers keyspace notifications to subscribers on all nodes, not just on the node that has the key (Granary).")
                    .effective(),
            of("cluster-shared", new SharedParts(), "users functions settings",
                    "The state that is shared cluster-wide, so that a change on one node applies to all (Granary).")
                    .effective().ofNode(),
            number("cluster-replica-validity-factor", 0, Integer.MAX_VALUE, 10,
                    "A replica does not start an election if it has been disconnected for more than this many node timeouts; 0 for no "
                            + "limit. With named voters or `cluster-promise`, this is a hard limit only if you set it explicitly.")
                    .alias("cluster-slave-validity-factor").softDefault().effective(),
            Directive.of("cluster-replica-no-failover", YesNo.or("if-empty"), "no",
                    "Prevents this replica from failing over automatically. With `if-empty`, a replica that has never completed a sync "
                            + "does not, even with `cluster-replica-validity-factor 0`.").alias("cluster-slave-no-failover")
                    .effective().ofNode(),
            choice(Promise.DIRECTIVE, "on",
                    "Strong consistency in cluster mode. With `on`, a write is acknowledged once no replica can be elected without it, "
                            + "and reads from a primary are linearizable. With `zones`, a replica in another availability zone must have "
                            + "each write. With `off`, replication is asynchronous. The cluster stores its value, and only "
                            + "`granary promise` can weaken that (Granary).", "off", "on", "zones")
                    .fixed().effective(),
            flag("cluster-witness", false,
                    "Makes the node a witness, which stores no keys and needs little memory. It votes once `granary voters` has named it "
                            + "(Granary).").effective().fixed(),
            of("cluster-preferred-zone", FreeText.optional(TextRule.ZONE), "",
                    "The preferred availability zone for primaries. Among the most up-to-date replicas, one in this zone is "
                            + "promoted.").effective(),
            flag("cluster-spread-primaries", true,
                    "Balances primaries across machines and zones with planned failovers. Applies with `cluster-promise`, or "
                            + "with seeds and a `machine-name` (Granary).").effective(),
            number("cluster-migration-barrier", 0, Integer.MAX_VALUE, 1,
                    "The number of replicas that a primary must keep when one migrates to an orphaned primary.").effective(),
            flag("cluster-allow-replica-migration", true,
                    "Lets replicas migrate automatically to orphaned primaries, which have no replica.")
                    .effective(),
            number("cluster-balance-slots-per-hour", 0, 16_384, 0,
                    "Enables automatic load balancing, and limits the slots it migrates per hour; 0 disables it. Each migration is logged "
                            + "with its reason. Balancing pauses while a node is down (Granary).").effective(),
            number("cluster-balance-period", 10, 3_600_000, 60_000,
                    "The load sampling interval in milliseconds, for tests.").hidden().effective().ofNode(),
            number("cluster-slot-migration-log-max-len", 0, Integer.MAX_VALUE, 1000,
                    "The maximum number of migrations listed by CLUSTER GETSLOTMIGRATIONS (Valkey).").effective(),
            flag("cluster-slot-stats-enabled", true,
                    "Counts the resources that each slot uses, for CLUSTER SLOT-STATS. Granary always does (Valkey)."),
            size("cluster-link-sendbuf-limit", 0, WholeNumber.UNBOUNDED, 0,
                    "The send buffer limit of a cluster bus link, above which the link is closed; 0 for no limit.").effective(),
            of("cluster-announce-ip", FreeText.optional(TextRule.ADDRESS), "",
                    "The IP address announced to the cluster, for example behind NAT. Defaults to the address that other nodes see.")
                    .effective().ofNode(),
            port("cluster-announce-port", 0, "The announced client port; 0 for the listening port.").effective().ofNode(),
            port("cluster-announce-tls-port", 0, "The announced TLS port; 0 for the listening port.").effective().ofNode(),
            port("cluster-announce-bus-port", 0, "The announced cluster bus port; 0 for the listening port.").effective().ofNode(),
            of("cluster-announce-client-ipv4", FreeText.optional(TextRule.IPV4), "",
                    "The address announced to IPv4 clients. Other nodes still use `cluster-announce-ip` (Valkey).")
                    .effective().ofNode(),
            of("cluster-announce-client-ipv6", FreeText.optional(TextRule.IPV6), "",
                    "The address announced to IPv6 clients. Other nodes still use `cluster-announce-ip` (Valkey).")
                    .effective().ofNode(),
            port("cluster-announce-client-port", 0,
                    "The port announced to clients; 0 for `cluster-announce-port`, which other nodes always use (Valkey).")
                    .effective().ofNode(),
            port("cluster-announce-client-tls-port", 0,
                    "The TLS port announced to clients; 0 for `cluster-announce-tls-port`, which other nodes always use (Valkey).")
                    .effective().ofNode(),
            of("cluster-announce-hostname", FreeText.optional(TextRule.HOSTNAME), "", "The announced hostname.").effective().ofNode(),
            of("cluster-announce-human-nodename", FreeText.optional(TextRule.NODENAME), "",
                    "The name of the node in logs and reports.").effective().ofNode(),
            of("availability-zone", FreeText.optional(TextRule.ZONE), "",
                    "The node's zone, data center or rack, which zone-aware clients use to route reads. Spaces and special characters "
                            + "become hyphens.")
                    .effective().ofNode(),
            of("machine-name", FreeText.optional(TextRule.HOSTNAME), "",
                    "Identifies the host if the node's address does not, as in a container. Replicas are assigned to a primary on another "
                            + "host (Granary).").fixed().effective(),
            choice("cluster-preferred-endpoint-type", "ip",
                    "Whether redirects and CLUSTER SLOTS contain IP addresses or hostnames.", "ip", "hostname",
                    "unknown-endpoint").effective(),
            of("cluster-endpoint-rule", new EndpointRules(), "",
                    "Overrides `cluster-preferred-endpoint-type` for clients in a subnet. It can be repeated, and the first match wins. "
                            + "With `ip`, CLUSTER NODES omits hostnames.").effective());

    private ClusterDirectives() { }
}
