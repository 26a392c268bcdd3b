package io.granary.node.replication.replicas;

import static io.granary.slots.command.CommandFlag.ADMIN;
import static io.granary.slots.command.CommandFlag.ALLOW_BUSY;
import static io.granary.slots.command.CommandFlag.BLOCKING;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.LOADING;
import static io.granary.slots.command.CommandFlag.NOSCRIPT;
import static io.granary.slots.command.CommandFlag.NO_ASYNC_LOADING;
import static io.granary.slots.command.CommandFlag.NO_MULTI;
import static io.granary.slots.command.CommandFlag.STALE;

import io.granary.node.client.ClientSession;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.log.NodeLog;
import io.granary.node.network.PeerPorts;
import io.granary.node.network.PeerProtection;
import io.granary.node.replication.Replication;
import io.granary.node.replication.ReplicationState;
import io.granary.resp.ReplyWriter;
import io.granary.resp.RequestEncoder;
import io.granary.slots.command.AclCategory;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.Group;
import io.granary.slots.command.Reach;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** PSYNC, SYNC and REPLCONF, which replicas send. ROLE and WAIT, with which clients ask about replicas. */
public final class ReplicaCommands {

    private static final int ADDRESS_LENGTH_MAX = 255;
    private static final CommandException NO_REPLICAS = Errors.err(
            "a replica would get the data of the whole node, so it needs the port of "
            + "the cluster. 'redis-cli --rdb', from version 7 on, gets the data of this server");

    private final Replicas replicas;
    private final Replication replication;
    private final PeerProtection protection;
    private final PeerPorts ports;
    private final ForgottenReplicas forgotten;
    private final DuplicateReplicas duplicates;
    private final Consumer<FeatureLevel> librariesCheck;
    private final NodeLog log;
    /** The attribute of a connection that stores what its client has told with REPLCONF. */
    private final AttributeKey<ReplicaCapabilities> key = AttributeKey.valueOf(ReplicaCommands.class, "terms");

    /**
     * Creates the commands.
     *
     * @param librariesCheck refuses a replica with this level if it cannot load the functions of this node
     */
    public ReplicaCommands(
            Replicas replicas, Replication replication, PeerProtection protection, PeerPorts ports, ForgottenReplicas forgotten,
            DuplicateReplicas duplicates, Consumer<FeatureLevel> librariesCheck, NodeLog log) {
        this.replicas = replicas;
        this.replication = replication;
        this.protection = protection;
        this.ports = ports;
        this.forgotten = forgotten;
        this.duplicates = duplicates;
        this.librariesCheck = librariesCheck;
        this.log = log;
    }

    public List<Command<NodeCall>> table() {
        return List.of(
                Command.of("PSYNC", "replicationid offset:integer", this::psync).group(Group.SERVER)
                        .arity(-3)
                        .doc("2.8.0", "", "An internal command used in replication.")
                        .flags(ADMIN, NO_ASYNC_LOADING, NO_MULTI, NOSCRIPT),
                Command.of("SYNC", "", this::sync).group(Group.SERVER)
                        .doc("1.0.0", "", "An internal command used in replication.")
                        .flags(ADMIN, NO_ASYNC_LOADING, NO_MULTI, NOSCRIPT),
                Command.of("REPLCONF", "", this::replconf).group(Group.SERVER)
                        .arity(-1)
                        .doc("3.0.0", "O(1)", "An internal command for configuring the replication stream.")
                        .system()
                        .flags(ADMIN, NOSCRIPT, LOADING, STALE, ALLOW_BUSY),
                Command.of("ROLE", "", this::role).group(Group.SERVER)
                        .reach(Reach.REQUEST)
                        .doc("2.8.12", "O(1)", "Returns the replication role.")
                        .flags(NOSCRIPT, LOADING, STALE, FAST)
                        .categories(AclCategory.ADMIN, AclCategory.DANGEROUS),
                Command.of("WAIT", "numreplicas:integer timeout:integer", this::await).group(Group.GENERIC)
                        .reach(Reach.REQUEST)
                        .doc("3.0.0", "O(1)",
                                "Blocks until the asynchronous replication of all preceding write commands sent by the"
                                        + " connection is completed.")
                        .flags(BLOCKING)
                        .categories(AclCategory.CONNECTION)
                        .tips("request_policy:all_shards", "response_policy:agg_min"));
    }

    // ---- commands of replicas ----

    private void psync(NodeCall call) {
        ClientSession session = call.session();
        if (session.follower() != null) {
            return;
        }
        String historyId = call.request().toText(1);
        if (call.argc() > 3 && call.is(3, "FAILOVER")) {
            takeOver(historyId);
        }
        ReplicaCapabilities terms = admitted(session);
        boolean backup = terms.snapshotOnly() || terms.backup();
        if (!backup && terms.versionRefusal() != null) {
            throw new CommandException("NOMASTERLINK The replica " + terms.versionRefusal());
        }
        FeatureLevel level = backup ? FeatureLevel.LATEST : terms.level();
        replicas.levels().requireKnown(level);
        replicas.levels().requireCompression(terms);
        replicas.levels().requireDialect(terms, replicas.nanos());
        // only the names of Valkey make a library need a level
        if (!terms.isValkey()) {
            librariesCheck.accept(level);
        }
        replicas.databases().requireEnough(backup ? Integer.MAX_VALUE : terms.databases());
        if (!level.includes(FeatureLevel.V0_7_0) && usesStandaloneServers(call)) {
            throw new CommandException("NOMASTERLINK This master has keys or clients of the standalone server, which need feature"
                    + " level " + FeatureLevel.V0_7_0.number() + ". Upgrade the replica");
        }
        long next = next(call);
        forgotten.requireNoLaterWrites(terms, historyId, next);
        session.flush();
        replicas.synchronize(session, terms, historyId, next);
    }

    private long next(NodeCall call) {
        try {
            return call.integerArg(2);
        } catch (CommandException e) {
            log.warning("Replica " + call.session().profile().address()
                    + " asks for synchronization but with a wrong offset");
            throw e;
        }
    }

    private void sync(NodeCall call) {
        ClientSession session = call.session();
        if (session.follower() == null) {
            if (session.standalone() && !terms(session.channel()).asksForFile()) {
                throw NO_REPLICAS;
            }
            ReplicaCapabilities terms = admitted(session);
            terms.standaloneServer(session.standaloneServer());
            session.flush();
            replicas.synchronize(session, terms);
        }
    }

    /** The primary hands over to this replica. It has paused its clients, and this replica has all of its data. */
    private void takeOver(String historyId) {
        log.notice("Failover request received for replid " + historyId + ".");
        if (!replication.isReplica()) {
            throw Errors.err("PSYNC FAILOVER can't be sent to a master.");
        }
        if (!historyId.equalsIgnoreCase(replicas.history().ids().id())) {
            throw Errors.err("PSYNC FAILOVER replid must match my replid.");
        }
        replicas.expectAfterPromotion();
        replication.lead();
        log.notice("MASTER MODE enabled (failover request)");
    }

    /** What the client has told with REPLCONF, if it may become a replica now. As syncCommand in Redis's replication.c. */
    private ReplicaCapabilities admitted(ClientSession session) {
        String objection = protection.againstReplica(session.profile().host(), session.profile().secured());
        if (objection != null) {
            log.warning("Replica " + session.profile().address() + " refused: " + objection);
            throw new CommandException(objection);
        }
        if (replicas.isFailingOver()) {
            throw new CommandException("NOMASTERLINK Can't SYNC while failing over");
        }
        ReplicaCapabilities terms = terms(session.channel());
        if (replicas.refuses(terms)) {
            throw new CommandException("NOMASTERLINK Can't SYNC while a replica may have more data than its master");
        }
        duplicates.requireOriginal(session.profile().host(), terms);
        if (replicas.isOfEndedPair(terms)) {
            throw Errors.err("This cluster belongs to no pair");
        }
        ReplicationState state = replication.state();
        if (state.isReplica() && !state.connected()) {
            throw new CommandException("NOMASTERLINK Can't SYNC while not connected with my master");
        }
        if (terms.filtered() && !terms.endMark()) {
            throw Errors.err("Filtered replica requires EOF capability");
        }
        log.notice("Replica " + session.profile().address() + " asks for synchronization");
        return terms;
    }

    /** Whether this node has keys or clients of the standalone servers. */
    private static boolean usesStandaloneServers(NodeCall call) {
        Keyspace keyspace = call.keyspace();
        return keyspace.clustered() && (call.session().registry().all().stream().anyMatch(session -> session.standaloneServer() >= 0)
                || IntStream.range(0, StandaloneDatabases.SERVERS)
                        .anyMatch(server -> keyspace.sizeOfServer(StandaloneDatabases.firstOfServer(server)) > 0));
    }

    private ReplicaCapabilities terms(Channel channel) {
        channel.attr(key).setIfAbsent(new ReplicaCapabilities());
        return channel.attr(key).get();
    }

    private void replconf(NodeCall call) {
        if (call.argc() % 2 == 0) {
            throw Errors.SYNTAX;
        }
        if (call.argc() == 3 && call.is(1, "GET") && (call.is(2, "NODE-ID") || call.is(2, "PORTS"))) {
            describeNode(call);
            return;
        }
        ReplicaCapabilities terms = terms(call.session().channel());
        for (int i = 1; i < call.argc(); i += 2) {
            switch (call.request().toText(i).toLowerCase(Locale.ROOT)) {
                case "listening-port" -> terms.port((int) call.integerArg(i + 1));
                case "ip-address" -> terms.address(address(call, i + 1));
                case "capa" -> terms.capability(call.request().toText(i + 1));
                case "rdb-only" -> terms.snapshotOnly(oneOrZero(call, i + 1));
                case "backup" -> terms.backup(oneOrZero(call, i + 1));
                case "distant" -> terms.distant(oneOrZero(call, i + 1));
                case "rdb-filter-only" -> filter(terms, call.request().toText(i + 1));
                case "version" -> terms.version(call.request().toText(i + 1));
                case "ack" -> {
                    acknowledge(call, i + 1);
                    return;
                }
                case "getack" -> {
                    // a primary sends this request in the stream, where {@code PrimaryStream} handles it
                    return;
                }
                default -> throw Errors.err("Unrecognized REPLCONF option: " + call.request().toText(i));
            }
        }
        call.reply().ok();
    }

    /** Answers the {@link io.granary.node.network.Identification} or the {@link PeerPorts} of another node. */
    private void describeNode(NodeCall call) {
        String id = replication.nodeId();
        if (id.isEmpty() || call.session().standalone()) {
            throw Errors.err("This instance has cluster support disabled");
        }
        if (call.is(2, "PORTS")) {
            ports.tell(call.reply(), replication.state().connected());
        } else {
            call.reply().bulk(id);
        }
    }

    private static String address(NodeCall call, int argument) {
        int length = call.request().length(argument);
        if (length > ADDRESS_LENGTH_MAX) {
            throw Errors.err("REPLCONF ip-address provided by replica instance is too long: " + length + " bytes");
        }
        return call.request().toText(argument);
    }

    private static boolean oneOrZero(NodeCall call, int argument) {
        long value = call.integerArg(argument);
        if (value != 0 && value != 1) {
            throw Errors.err("value is out of range, value must between 0 and 1");
        }
        return value == 1;
    }

    /** Includes only the named parts in the snapshot. There are no functions yet that could be named. */
    private static void filter(ReplicaCapabilities terms, String included) {
        terms.filter();
        for (String part : included.split(" ")) {
            if (!part.isEmpty() && !part.equalsIgnoreCase("functions")) {
                throw Errors.err("Unsupported rdb-filter-only option: " + part);
            }
        }
    }

    /** Handles REPLCONF ACK, which never gets a reply, not even an error. */
    private static void acknowledge(NodeCall call, int argument) {
        if (call.session().follower() instanceof ReplicaLink link) {
            link.terms().leaving(call.is(argument, "LEAVING"));
            boolean fsynced = call.argc() > argument + 2 && call.is(argument + 1, "FACK");
            boolean always = fsynced && call.argc() > argument + 4 && call.is(argument + 3, "FSYNC") && call.is(argument + 4, "ALWAYS");
            try {
                link.acknowledge(call.integerArg(argument), fsynced ? call.integerArg(argument + 2) : 0, always);
                for (int i = argument + 1; i + 1 < call.argc(); i += 2) {
                    if (call.is(i, "MAXMEMORY")) {
                        link.terms().maxMemory(call.integerArg(i + 1));
                    } else if (call.is(i, "EXPANSION-LIMIT")) {
                        link.terms().expansionLimit(call.integerArg(i + 1));
                    } else if (call.is(i, "DISK-STALL")) {
                        link.terms().diskStallMs(call.integerArg(i + 1));
                    } else if (call.is(i, "PRIORITY")) {
                        link.terms().priority(call.integerArg(i + 1));
                    }
                }
            } catch (CommandException _) {
                // an invalid number is ignored
            }
        }
    }

    // ---- commands of clients ----

    private void role(NodeCall call) {
        ReplyWriter reply = call.reply();
        ReplicationState state = replication.state();
        int server = call.caller().standaloneServer();
        if (state.isReplica()) {
            int port = server < 0 ? state.port() : ports.ofPrimary(server);
            roleOfReplica(reply, state.host(), port, state.phase().word(), state.connected() ? replication.offset() : -1);
            return;
        }
        String site = call.primarySite();
        if (site != null) {
            // this node knows only the port of that cluster, where a client would find other keys
            roleOfReplica(reply, site, 0, "connect", -1);
            return;
        }
        List<ReplicaLink> online = replicas.links().stream()
                .filter(link -> link.isOnline() && (server < 0 || ports.ofReplica(link.identity(), server) != 0)).toList();
        reply.array(3);
        reply.bulk("master");
        reply.integer(replicas.history().offset());
        reply.array(online.size());
        for (ReplicaLink link : online) {
            reply.array(3);
            reply.bulk(link.address());
            reply.bulk(Integer.toString(server < 0 ? link.port() : ports.ofReplica(link.identity(), server)));
            reply.bulk(Long.toString(link.ackedOffset()));
        }
    }

    private static void roleOfReplica(ReplyWriter reply, String host, int port, String phase, long offset) {
        reply.array(5);
        reply.bulk("slave");
        reply.bulk(host);
        reply.integer(port);
        reply.bulk(phase);
        reply.integer(offset);
    }

    private void await(NodeCall call) {
        if (replication.isReplica()) {
            throw Errors.err("WAIT cannot be used with replica instances. Please also note that since Redis 4.0 if a replica"
                    + " is configured to be writable (which is not the default) writes to replicas are just local and are"
                    + " not propagated.");
        }
        long wanted = call.integerArg(1);
        long timeoutMs = timeoutMs(call, 2);
        long offset = call.session().profile().lastWriteOffset();
        Received goal = new Received(replicas.acknowledgements(), offset, wanted);
        if (goal.reached() || call.inTransaction()) {
            goal.answer(call.reply());
        } else {
            replicas.acknowledgements().await(call.session(), goal, timeoutMs);
            if (replication.isReplica()) {
                // a replica may have acknowledged before this client began to wait
                replicas.acknowledgements().abandon();
            }
        }
    }

    /** The goal that a number of replicas has received the log up to an offset. */
    private record Received(Acknowledgements replicas, long offset, long wanted) implements Acknowledgements.Goal {

        @Override
        public boolean reached() {
            return replicas.reached(offset) >= wanted;
        }

        @Override
        public Object terms() {
            return wanted;
        }

        @Override
        public void answer(ReplyWriter reply) {
            reply.integer(replicas.reached(offset));
        }

        @Override
        public byte[] request(long timeoutMs) {
            return RequestEncoder.encode("WAIT", Long.toString(wanted), Long.toString(timeoutMs));
        }
    }

    /** The time limit in milliseconds; 0 for no limit. */
    public static long timeoutMs(NodeCall call, int argument) {
        long timeoutMs;
        try {
            timeoutMs = call.integerArg(argument);
        } catch (CommandException _) {
            throw Errors.err("timeout is not an integer or out of range");
        }
        if (timeoutMs < 0) {
            throw Errors.err("timeout is negative");
        }
        if (timeoutMs > Long.MAX_VALUE - call.nowMs()) {
            throw Errors.err("timeout is out of range");
        }
        return timeoutMs;
    }
}
