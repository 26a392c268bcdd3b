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
    private static final String IN_CONTAINER = " In a small container or unit, the default is a share of its memory.";

    static final List<Directive> TABLE = List.of(
            of("bind", new BindAddresses(), "* -::*", "The local addresses to listen on.").effective().ofNode(),
            port("port", 6379, "The TCP port for clients; 0 for none.").effective().ofNode(),
            of("standalone-port", new StandalonePorts(), "0",
                    "In a cluster, the TCP port of a server without cluster mode: one address for applications that cannot use a "
                            + "cluster. Further ports give further servers. The same on all nodes; 0 for none.").effective().ofNode(),
            of("standalone-tls-port", new StandalonePorts(), "0", "As `standalone-port`, for encrypted connections.").effective().ofNode(),
            of("standalone-replica-port", new StandalonePorts(), "0",
                    "For each server of `standalone-port`, the TCP port at which a replica of its owner serves reads. `SENTINEL REPLICAS` "
                            + "names it; 0 for none.").effective().ofNode(),
            of("standalone-replica-tls-port", new StandalonePorts(), "0", "As `standalone-replica-port`, for encrypted connections.")
                    .effective().ofNode(),
            flag("standalone-port-shared", false,
                    "Lets the nodes of a cluster on one machine listen on the same `standalone-port`. The system then "
                            + "distributes the clients.").fixed().effective(),
            port("sentinel-port", 0,
                    "The TCP port at which a node answers as a Sentinel for the servers of `standalone-port`; 0 for none.")
                    .effective().ofNode(),
            port("sentinel-tls-port", 0, "As `sentinel-port`, for encrypted connections.").effective().ofNode(),
            of("sentinel-names", new SentinelNames(), SentinelNames.FIRST,
                    "The names by which clients of `sentinel-port` know the standalone servers. The same on all nodes. Further servers are "
                            + "`mymaster2` and so on.").effective().ofNode(),
            flag("sentinel-auth", true,
                    "Whether clients of `sentinel-port` log in as the users of the node. With `no` they need no password.")
                    .effective().ofNode(),
            optionalText("sentinel-requirepass", "A password of its own for `sentinel-port`. If it is set, `sentinel-auth` has no effect.")
                    .effective().ofNode(),
            number("tcp-backlog", 0, Integer.MAX_VALUE, 511,
                    "The maximum number of connections that wait to be accepted.").fixed().effective(),
            path("unixsocket", "The path of a Unix socket for clients.").fixed().effective(),
            of("unixsocketperm", WholeNumber.octal(0, 0777), "0", "The permissions of the Unix socket.").fixed().effective(),
            optionalText("unixsocketgroup", "The group that owns the Unix socket (Valkey).").effective().ofNode(),
            number("timeout", 0, Integer.MAX_VALUE, 0,
                    "Seconds after which the node disconnects an idle client; 0 for never.").effective(),
            number("tcp-keepalive", 0, Integer.MAX_VALUE, 300,
                    "Seconds between keep-alive probes on idle connections; 0 for none.").effective(),
            flag("protected-mode", true,
                    "Refuses clients from other machines while the default user has no password.").effective(),
            flag("protected-peers", true,
                    "Refuses unknown replicas and cluster nodes with public addresses while there is neither a password nor "
                            + "TLS. A bus that demands `cluster-bus-secret` needs neither.").effective(),
            optionalText("bind-source-addr",
                    "The local address of connections that the node opens: to its primary, on the bus, and for MIGRATE.")
                    .effective().ofNode(),
            number("maxclients", 1, 0xffffffffL, 10000, "The maximum number of connected clients.").effective().ofNode(),
            number("max-new-connections-per-cycle", 1, 1000, 10,
                    "The maximum number of connections that an event loop accepts in one round."),
            number("max-new-tls-connections-per-cycle", 1, 1000, 1,
                    "The maximum number of TLS connections that an event loop accepts in one round."),
            number("socket-mark-id", 0, 0xffffffffL, 0,
                    "A mark for packet filters on the sockets that listen for clients and the bus, but not on `sentinel-port`. "
                            + "It needs Linux and CAP_NET_ADMIN.").fixed().effective(),
            of("client-output-buffer-limit", new OutputBufferLimits(), BUFFERS.output(),
                    "The maximum size of the replies that wait for a client. The node disconnects a client above this limit."
                            + IN_CONTAINER).effective(),
            size("client-query-buffer-limit", 1 << 20, Long.MAX_VALUE, BUFFERS.queryBytes(),
                    "The maximum size of an unfinished request." + IN_CONTAINER).effective(),
            size("proto-max-bulk-len", 1 << 20, Long.MAX_VALUE, 512 << 20,
                    "The maximum size of an argument or a value.").effective(),
            of("maxmemory-clients", WholeNumber.bytesOrPercent(100, Long.MAX_VALUE), "0",
                    "The maximum memory for the requests and replies of all clients together; 0 for no limit. A percentage is one of "
                            + "maxmemory. The node disconnects the clients that need most. CLIENT NO-EVICT protects one.")
                    .effective().ofNode(),
            number("tracking-table-max-keys", 0, Long.MAX_VALUE, 1_000_000,
                    "The maximum number of keys in the table for client-side caching; 0 for no limit.").effective());

    private NetworkDirectives() { }
}
