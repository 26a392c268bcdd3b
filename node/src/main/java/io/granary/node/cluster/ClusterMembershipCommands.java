package io.granary.node.cluster;

import static io.granary.slots.command.CommandFlag.ADMIN;
import static io.granary.slots.command.CommandFlag.LOADING;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.NO_ASYNC_LOADING;
import static io.granary.slots.command.CommandFlag.STALE;
import static io.granary.slots.command.CommandFlag.WHOLE_KEYSPACE;

import io.granary.gossip.HostPort;
import io.granary.gossip.OperatorRequest;
import io.granary.gossip.OperatorRequest.FailoverKind;
import io.granary.node.system.IpAddress;
import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.HelpText;
import io.granary.slots.command.SlotCall;
import java.net.InetAddress;
import java.util.List;

/** The CLUSTER subcommands about nodes: who belongs to the cluster, in which epoch and in which role. */
public final class ClusterMembershipCommands {

    private static final int BUS_PORT_DISTANCE = 10000;
    /** How long this node's view may take to show a change that a command has made. */
    private static final int VIEW_MS_MAX = 1000;

    private static final HelpText HELP = new HelpText(
            "COUNTKEYSINSLOT <slot>",
            "    Return the number of keys in <slot>.",
            "GETKEYSINSLOT <slot> <count>",
            "    Return key names stored by current node in a slot.",
            "INFO",
            "    Return information about the cluster.",
            "KEYSLOT <key>",
            "    Return the hash slot for <key>.",
            "MYID",
            "    Return the node id.",
            "MYSHARDID",
            "    Return the node's shard id.",
            "NODES",
            "    Return cluster configuration seen by node. Output format:",
            "    <id> <ip:port@bus-port[,hostname]> <flags> <master> <pings> <pongs> <epoch> <link> <slot> ...",
            "REPLICAS <node-id>",
            "    Return <node-id> replicas.",
            "SLOT-STATS (SLOTSRANGE <start slot> <end slot>|ORDERBY <metric> [LIMIT <limit>] [ASC|DESC])",
            "    Return what each slot of this node's shard holds and costs.",
            "SLOTS",
            "    Return information about slots range mappings. Each range is made of:",
            "    start, end, master and replicas IP addresses, ports and ids",
            "SHARDS",
            "    Return information about slot range mappings and the nodes associated with them.",
            "ADDSLOTS <slot> [<slot> ...]",
            "    Assign slots to current node.",
            "ADDSLOTSRANGE <start slot> <end slot> [<start slot> <end slot> ...]",
            "    Assign slots which are between <start-slot> and <end-slot> to current node.",
            "BUMPEPOCH",
            "    Advance the cluster config epoch.",
            "CANCELSLOTMIGRATIONS",
            "    Give up all moves of slots from current node.",
            "COUNT-FAILURE-REPORTS <node-id>",
            "    Return number of failure reports for <node-id>.",
            "DELSLOTS <slot> [<slot> ...]",
            "    Delete slots information from current node.",
            "DELSLOTSRANGE <start slot> <end slot> [<start slot> <end slot> ...]",
            "    Delete slots information which are between <start-slot> and <end-slot> from current node.",
            "FAILOVER [FORCE|TAKEOVER]",
            "    Promote current replica node to being a master.",
            "FOLLOW (START <host> <port> [TLS] [AUTH <username> <password>] [STANDALONE <server>] [LEAVEOUT <entry> ...]|END|STOP "
                    + "[DISCARD])",
            "    Repeat all changes of a server outside, take over from it, or give that up.",
            "FORGET <node-id>",
            "    Remove a node from the cluster.",
            "FLUSHSLOT <slot> [ASYNC|SYNC]",
            "    Delete all keys in <slot>.",
            "FLUSHSLOTS",
            "    Delete current node own slots information.",
            "GETSLOTMIGRATIONS",
            "    Return the moves of slots from and to current node, under way or over.",
            "MEET <ip> <port> [<bus-port>]",
            "    Connect nodes into a working cluster.",
            "MIGRATESLOTS SLOTSRANGE <start slot> <end slot> [<start slot> <end slot> ...] NODE <node-id> [SLOTSRANGE ...]",
            "    Move slots of current node to <node-id>, with all their data.",
            "MIGRATION (IMPORT <start-slot> <end-slot> [<start-slot> <end-slot> ...]|CANCEL (ID <task-id>|ALL)|STATUS (ID <task-id>|ALL))",
            "    Move slots of another node to current node, with all their data.",
            "PROMISE (OFF|PREPARING|ON|ZONES)",
            "    Change what the whole cluster promises.",
            "REPLICATE (<node-id>|NO ONE)",
            "    Configure current node as replica to <node-id>, or turn it into an empty primary.",
            "RESET [HARD|SOFT]",
            "    Reset current node (default: soft).",
            "SET-CONFIG-EPOCH <epoch>",
            "    Set config epoch of current node.",
            "SEARCH <slots> <statistics> <command> [<argument> ...]",
            "    Returns what a search finds in some slots of this node. Used between nodes.",
            "SERIES <slots> <scope> <command> [<argument> ...]",
            "    Returns what a label query on time series finds in some slots of this node. Used between nodes.",
            "SHARED",
            "    Return the users, functions and settings that the nodes share.",
            "SETSLOT <slot> (IMPORTING <node-id>|MIGRATING <node-id>|STABLE|NODE <node-id>) [TIMEOUT <ms>]",
            "    Set slot state.",
            "SAVECONFIG",
            "    Force saving cluster configuration on disk.",
            "VOTERS [SET <node-id> [<node-id> ...]|FORCE <node-id> [<node-id> ...]|OWNERS]",
            "    Return the nodes that vote, name them, or let the masters with slots vote again.",
            "LINKS",
            "    Return information about all network links between this node and its peers.",
            "    Output format is an array where each array element is a map containing attributes of a link");

    private final ClusterServices services;
    private final OperatorReplies replies;
    private final Runnable onReset;

    /** @param onReset called after CLUSTER RESET. Locks of slots may be held */
    public ClusterMembershipCommands(ClusterServices services, Runnable onReset) {
        this.onReset = onReset;
        this.services = services;
        this.replies = new OperatorReplies(services);
    }

    public List<Command<SlotCall>> table() {
        return Command.family(
                Group.CLUSTER,
                Command.<SlotCall>container("CLUSTER")
                        .doc("3.0.0", "Depends on subcommand.", "A container for Redis Cluster commands."),
                Command.of("CLUSTER BUMPEPOCH", "", services.inCluster(this::bumpEpoch))
                        .doc("3.0.0", "O(1)", "Advances the cluster config epoch.")
                        .flags(ADMIN, STALE, NO_ASYNC_LOADING)
                        .tips("nondeterministic_output"),
                Command.of("CLUSTER COUNT-FAILURE-REPORTS", "node-id", services.inCluster(this::countFailureReports))
                        .doc("3.0.0", "O(N) where N is the number of failure reports",
                                "Returns the number of active failure reports active for a node.")
                        .flags(ADMIN, STALE)
                        .tips("nondeterministic_output"),
                Command.of("CLUSTER FAILOVER", "[FORCE | TAKEOVER]", services.inCluster(this::failover))
                        .doc("3.0.0", "O(1)", "Forces a replica to perform a manual failover of its master.")
                        .flags(ADMIN, STALE, NO_ASYNC_LOADING),
                Command.of("CLUSTER FORGET", "node-id", services.inCluster(this::forget))
                        .doc("3.0.0", "O(1)", "Removes a node from the nodes table.")
                        .flags(ADMIN, STALE, NO_ASYNC_LOADING),
                Command.of("CLUSTER HELP", "", services.inCluster(call -> HELP.write(call.request(), call.reply())))
                        .doc("5.0.0", "O(1)", "Returns helpful text about the different subcommands.")
                        .flags(LOADING, STALE),
                Command.of("CLUSTER MEET", "ip port [cluster-bus-port]", services.inCluster(this::meet))
                        .doc("3.0.0", "O(1)", "Forces a node to handshake with another node.")
                        .flags(ADMIN, STALE, NO_ASYNC_LOADING)
                        .history("4.0.0", "Added the optional `cluster_bus_port` argument."),
                Command.of("CLUSTER REPLICATE", "<node-id | NO ONE>", services.inCluster(this::replicate))
                        .arity(-3)
                        .doc("3.0.0", "O(1)", "Configure a node as replica of a master node.")
                        .flags(ADMIN, STALE, NO_ASYNC_LOADING, WHOLE_KEYSPACE),
                Command.of("CLUSTER RESET", "[HARD | SOFT]", services.inCluster(this::reset))
                        .doc("3.0.0", "O(N), N nodes known. May flush all data on the way.", "Resets a node.")
                        .flags(ADMIN, NOSCRIPT, STALE, WHOLE_KEYSPACE),
                Command.of("CLUSTER SAVECONFIG", "", services.inCluster(this::saveConfig))
                        .doc("3.0.0", "O(1)", "Forces a node to save the cluster configuration to disk.")
                        .flags(ADMIN, STALE, NO_ASYNC_LOADING),
                Command.of("CLUSTER SET-CONFIG-EPOCH", "config-epoch", services.inCluster(this::setConfigEpoch))
                        .doc("3.0.0", "O(1)", "Sets the configuration epoch for a new node.")
                        .flags(ADMIN, STALE, NO_ASYNC_LOADING),
                Command.of("CLUSTERJOIN", "address:string", services.inCluster(this::join))
                        .doc("Granary 0.1.0", "O(1)", "Joins the cluster of the node at ip:port: CLUSTER MEET in one word.")
                        .flags(ADMIN, STALE, NO_ASYNC_LOADING));
    }

    private void meet(SlotCall call) {
        Request request = call.request();
        if (request.count() > 5) {
            throw Errors.subcommandSyntax(request);
        }
        long port = Arguments.integer(request, 3, Errors.err("Invalid base port specified: " + request.toText(3)));
        long busPort = request.count() == 5
                ? Arguments.integer(request, 4, Errors.err("Invalid bus port specified: " + request.toText(4)))
                : port + BUS_PORT_DISTANCE;
        replies.ok(call, new OperatorRequest.Meet(ip(request.toText(2), port), port, busPort));
    }

    private static String ip(String host, long port) {
        InetAddress address = IpAddress.parse(host);
        if (address == null) {
            throw Errors.err("Invalid node address specified: " + host + ":" + port);
        }
        return IpAddress.text(address);
    }

    private void join(SlotCall call) {
        String address = call.request().toText(1);
        HostPort parts = HostPort.split(address);
        if (parts.host().isEmpty() || !parts.port().matches("[0-9]{1,5}")) {
            throw Errors.err("Invalid node address specified: " + address);
        }
        int port = Integer.parseInt(parts.port());
        replies.ok(call, new OperatorRequest.Meet(ip(parts.host(), port), port, port + BUS_PORT_DISTANCE));
    }

    /** Forgets a node that is named by its id or, since ids are long, by {@code host:port}. */
    private void forget(SlotCall call) {
        String name = call.request().toText(2);
        String id = services.view().nodes().stream()
                .filter(node -> name.equals(node.address())
                        || !node.hostname().isEmpty() && name.equals(node.hostname() + ":" + node.knownPort()))
                .map(node -> node.id().hex())
                .findFirst()
                .orElse(name);
        replies.ok(call, new OperatorRequest.Forget(id));
    }

    private void reset(SlotCall call) {
        Request request = call.request();
        if (request.count() > 3) {
            throw Errors.subcommandSyntax(request);
        }
        boolean hard = request.count() == 3 && request.is(2, "HARD");
        if (request.count() == 3 && !hard && !request.is(2, "SOFT")) {
            throw Errors.SYNTAX;
        }
        boolean replica = !services.view().myself().isPrimary();
        if (!replica && call.keyspace().size() != 0) {
            throw Errors.err("CLUSTER RESET can't be called with master nodes containing keys");
        }
        // a change of the role that is ordered from now on comes behind this one
        call.keyspace().lockAll();
        try {
            replies.ok(call, new OperatorRequest.Reset(hard));
            if (replica) {
                services.discardData();
            }
        } finally {
            call.keyspace().unlockAll();
        }
        if (replica && !call.keyspace().lock(0).heldByCurrentThread()) {
            awaitOwnView();
        }
        onReset.run();
    }

    /**
     * Waits until the view shows this node as a primary, because the client may ask for its role right after the reply. Not called
     * inside a transaction: that holds locks of slots, and the promotion cannot complete before they are released.
     */
    private void awaitOwnView() {
        services.reaches(view -> view.myself().isPrimary(), VIEW_MS_MAX);
    }

    private void bumpEpoch(SlotCall call) {
        replies.ok(call, new OperatorRequest.BumpEpoch());
    }

    private void setConfigEpoch(SlotCall call) {
        long epoch = call.integerArg(2);
        if (epoch < 0) {
            throw Errors.err("Invalid config epoch specified: " + epoch);
        }
        replies.ok(call, new OperatorRequest.SetConfigEpoch(epoch));
    }

    private void saveConfig(SlotCall call) {
        replies.ok(call, new OperatorRequest.SaveConfig());
    }

    private void countFailureReports(SlotCall call) {
        replies.integer(call, new OperatorRequest.CountFailureReports(call.request().toText(2)));
    }

    private void failover(SlotCall call) {
        Request request = call.request();
        if (services.ending()) {
            throw Errors.err("This node is shutting down");
        }
        if (request.count() > 3) {
            throw Errors.subcommandSyntax(request);
        }
        FailoverKind kind = FailoverKind.AGREED;
        if (request.count() == 3) {
            if (!request.is(2, "FORCE") && !request.is(2, "TAKEOVER")) {
                throw Errors.SYNTAX;
            }
            kind = request.is(2, "FORCE") ? FailoverKind.FORCE : FailoverKind.TAKEOVER;
        }
        services.beforeFailover();
        replies.ok(call, new OperatorRequest.Failover(kind));
    }

    private void replicate(SlotCall call) {
        if (call.argc() > 4 || call.argc() == 4 && !(call.is(2, "NO") && call.is(3, "ONE"))) {
            throw Errors.subcommandSyntax(call.request());
        }
        if (call.argc() == 4) {
            replicateNoOne(call);
            return;
        }
        boolean keysHeld = call.keyspace().size() != 0;
        replies.ok(call, new OperatorRequest.Replicate(call.request().toText(2), keysHeld));
    }

    /**
     * Turns a replica into a primary without slots and data. The machine says whether this node was still a replica: the view may be
     * older, and a replica that has just been promoted has the only copy of its data.
     */
    private void replicateNoOne(SlotCall call) {
        boolean left;
        call.keyspace().lockAll();
        try {
            left = replies.answer(new OperatorRequest.ReplicateNoOne()).equals(OperatorRequest.ReplicateNoOne.LEFT);
            if (left) {
                services.discardData();
            }
        } finally {
            call.keyspace().unlockAll();
        }
        call.reply().ok();
        if (left && !call.keyspace().lock(0).heldByCurrentThread()) {
            awaitOwnView();
        }
    }
}
