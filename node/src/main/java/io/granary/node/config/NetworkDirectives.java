package io.granary.node.config;

import static io.granary.node.config.Directive.flag;
import static io.granary.node.config.Directive.number;
import static io.granary.node.config.Directive.of;
import static io.granary.node.config.Directive.optionalText;
import static io.granary.node.config.Directive.path;
import static io.granary.node.config.Directive.port;
import static io.granary.node.config.Directive.size;

import java.util.List;

/** The directives about addresses, sockets, clients and the protocol. */
final class NetworkDirectives {
    private static final BufferDefaults BUFFERS = BufferDefaults.ofThisProcess();
    private static final String IN_CONTAINER = " The default is scaled down under a small cgroup memory limit.";

    static final List<Directive> TABLE = List.of(
            of("bind", new BindAddresses(), "* -::*", "The local addresses to listen on.").effective().ofNode(),
            port("port", 6379, "The TCP port for clients; 0 disables it.").effective().ofNode(),
            of("standalone-port", new StandalonePorts(), "0",
                    "The port on which a cluster acts as one standalone server, for clients without cluster support. Each additional port "
                            + "adds a server. Use the same value on all nodes; 0 disables it.").effective().ofNode(),
            of("standalone-tls-port", new StandalonePorts(), "0", "The TLS equivalent of `standalone-port`.").effective().ofNode(),
            flag("standalone-forwarding", true,
                    "Whether `standalone-port` forwards clients to the primary. With `no`, a replica answers there as a replica, and a "
                            + "failover disconnects the clients. Use the same value on all nodes.").fixed().effective(),
            of("standalone-replica-port", new StandalonePorts(), "0",
                    "The port on which replicas serve reads, one per standalone server. `SENTINEL REPLICAS` advertises it; 0 disables "
                            + "it.").effective().ofNode(),
            of("standalone-replica-tls-port", new StandalonePorts(), "0", "The TLS equivalent of `standalone-replica-port`.")
                    .effective().ofNode(),
            flag("standalone-port-shared", false,
                    "Lets cluster nodes on one machine share the same `standalone-port`. The kernel distributes the "
                            + "connections.").fixed().effective(),
            port("sentinel-port", 0, "The port on which the node serves the Sentinel protocol for the standalone servers; 0 disables it.")
                    .effective().ofNode(),
            port("sentinel-tls-port", 0, "The TLS equivalent of `sentinel-port`.").effective().ofNode(),
            of("sentinel-names", new SentinelNames(), SentinelNames.FIRST,
                    "The Sentinel service names (master names) of the standalone servers. Additional servers default to `mymaster2` and so "
                            + "on. Use the same value on all nodes.").effective().ofNode(),
            flag("sentinel-auth", true,
                    "Whether Sentinel clients authenticate with the node's ACL users. With `no`, they need no password.")
                    .effective().ofNode(),
            optionalText("sentinel-requirepass", "A separate password for `sentinel-port`. It overrides `sentinel-auth`.")
                    .effective().ofNode(),
            number("tcp-backlog", 0, Integer.MAX_VALUE, 511,
                    "The listen backlog: the maximum number of connections waiting to be accepted.").fixed().effective(),
            path("unixsocket", "The path of a Unix socket for clients.").fixed().effective(),
            of("unixsocketperm", WholeNumber.octal(0, 0777), "0", "The permissions of the Unix socket.").fixed().effective(),
            optionalText("unixsocketgroup", "The group that owns the Unix socket (Valkey).").effective().ofNode(),
            number("timeout", 0, Integer.MAX_VALUE, 0,
                    "Seconds after which the node disconnects an idle client; 0 for never.").effective(),
            number("tcp-keepalive", 0, Integer.MAX_VALUE, 300,
                    "Seconds between TCP keepalive probes on idle connections; 0 disables them.").effective(),
            flag("protected-mode", true,
                    "Refuses clients from other machines while the default user has no password.").effective(),
            flag("protected-peers", true,
                    "Rejects unknown replicas and cluster nodes with public addresses unless a password or TLS is configured. A cluster "
                            + "bus that requires `cluster-bus-secret` is exempt.").effective(),
            optionalText("bind-source-addr", "The source address for outgoing connections: replication, the cluster bus and MIGRATE.")
                    .effective().ofNode(),
            number("maxclients", 1, 0xffffffffL, 10000, "The maximum number of connected clients.").effective().ofNode(),
            number("max-new-connections-per-cycle", 1, 1000, 10,
                    "The maximum number of connections that an event loop accepts in one round."),
            number("max-new-tls-connections-per-cycle", 1, 1000, 1,
                    "The maximum number of TLS connections that an event loop accepts in one round."),
            number("socket-mark-id", 0, 0xffffffffL, 0,
                    "The firewall mark (SO_MARK) of the client and bus listening sockets, except `sentinel-port`. Requires Linux and "
                            + "CAP_NET_ADMIN.").fixed().effective(),
            of("client-output-buffer-limit", new OutputBufferLimits(), BUFFERS.output(),
                    "The output buffer limits per client class. A client that exceeds them is disconnected."
                            + IN_CONTAINER).effective(),
            size("client-query-buffer-limit", 1 << 20, Long.MAX_VALUE, BUFFERS.queryBytes(),
                    "The maximum size of a client's query buffer." + IN_CONTAINER).effective(),
            size("proto-max-bulk-len", 1 << 20, Long.MAX_VALUE, 512 << 20,
                    "The maximum size of an argument or a value.").effective(),
            of("maxmemory-clients", WholeNumber.bytesOrPercent(100, Long.MAX_VALUE), "0",
                    "The client eviction threshold: the maximum total size of all client buffers, in bytes or as a percentage of "
                            + "`maxmemory`; 0 for no limit. The largest clients are disconnected first, unless they have set CLIENT "
                            + "NO-EVICT.")
                    .effective().ofNode(),
            number("tracking-table-max-keys", 0, Long.MAX_VALUE, 1_000_000,
                    "The maximum number of keys tracked for client-side caching; 0 for no limit.").effective());

    private NetworkDirectives() { }
}
