package io.granary.node.features.following;

import io.granary.node.client.BlockedClient;
import io.granary.node.client.BlockedCommand;
import io.granary.node.client.ClientSession;
import io.granary.node.client.Suspension;
import io.granary.node.condition.OwnChanges;
import io.granary.node.dispatch.BackgroundCommands;
import io.granary.node.dispatch.DispatchServices;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.network.PrimaryConnector;
import io.granary.node.replication.replicas.Replicas;
import io.granary.resp.ReplyWriter;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.ReservedKeys;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.granary.slots.keyspace.StripeLock;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * CLUSTER FOLLOWED: how the runner that reads the log of a followed server brings its changes to the owner of a slot.
 *
 * <pre>
 * CLUSTER FOLLOWED CHECK server [copy]       whether this node can follow, and knows the plan with this first copy. The server is
 *                                            the standalone one, -1 for the cluster, or -3 for the cluster with all of them
 * CLUSTER FOLLOWED BEGIN link copy           +OK. From then on the connection carries only what follows
 *
 * SELECT number                              the database of the next steps, as the upstream numbers them
 * CLUSTER FOLLOWED KEEP slot count high low  begins the {@link KeptNames} of the next CLEAR, with the secret of their {@link NameHash}
 * CLUSTER FOLLOWED NAMES hashes              adds to them
 * CLUSTER FOLLOWED CLEAR slot copy           deletes the other keys of a slot, unless this copy has done so before
 * CLUSTER FOLLOWED STEP slot copy previous position
 * one request, or MULTI ... EXEC             the changes of the step
 * CLUSTER FOLLOWED SHRINK slot copy position
 * one request, or MULTI ... EXEC             a later step of the snapshot. The owner only replaces the values that become smaller
 * CLUSTER FOLLOWED READ slot
 * one request                                only reads keys of the slot. The answer is its reply
 * COMPRESSION SLOTS ...                      for a standby: the dictionary of some slots at the active site. It counts as a step
 * </pre>
 *
 * {@code copy} is the number of the copy of this slot. The <i>position</i> says where in the copy a step stands: it only grows.
 * {@code previous} is the position of the step before in the same slot, 0 for the first one. The owner answers with {@code :n}, the number
 * of steps and CLEARs that it and its replicas have done. At the first problem it answers with a {@link StepRefusal}, and takes nothing
 * more. From a KEEP to the end of its CLEAR, the owner repeats its last number as a sign of life.
 */
public final class FollowedCommand {

    /** The error of a node at which no plan is in force. */
    public static final CommandException NO_PLAN = Errors.err("This cluster follows no server");

    private final Following following;
    private final Keyspace keyspace;
    private final PrimaryConnector connector;
    private final OwnChanges changes;
    private final Replicas replicas;
    private final Supplier<DispatchServices> services;
    private final Function<ClientSession, BackgroundCommands> commands;
    private final Consumer<ClientSession> announce;

    /**
     * Creates the command.
     *
     * @param services asked for when a runner comes
     * @param commands makes what applies the steps from a connection, on its event loop
     * @param announce serves clients that are blocked on keys which the steps from a connection have changed
     */
    public FollowedCommand(
            Following following, Keyspace keyspace, PrimaryConnector connector, OwnChanges changes, Replicas replicas,
            Supplier<DispatchServices> services, Function<ClientSession, BackgroundCommands> commands, Consumer<ClientSession> announce) {
        this.following = following;
        this.keyspace = keyspace;
        this.connector = connector;
        this.changes = changes;
        this.services = services;
        this.commands = commands;
        this.replicas = replicas;
        this.announce = announce;
    }

    void run(NodeCall call) {
        if (call.is(2, "CHECK") && (call.argc() == 4 || call.argc() == 5)) {
            check(call);
        } else if (call.is(2, "BEGIN") && call.argc() == 5) {
            begin(call);
        } else {
            throw Errors.SYNTAX;
        }
    }

    private void check(NodeCall call) {
        int server = Arguments.integer32(call.request(), 3);
        if ((server < -1 && server != Keyspace.ALL_SERVERS) || server >= StandaloneDatabases.SERVERS) {
            throw Errors.SYNTAX;
        }
        FollowPlan plan = following.plan();
        if (call.argc() == 5 && (plan == null || plan.firstCopyNumber() != Arguments.integer(call.request(), 4))) {
            throw PlanChanges.UNKNOWN;
        }
        if (servers(server).anyMatch(each -> hasKeys(firstDatabase(each)))) {
            throw PlanChanges.KEYS;
        }
        call.reply().ok();
    }

    /** The servers that a number stands for, which may be {@link Keyspace#ALL_SERVERS}. */
    static IntStream servers(int server) {
        return server == Keyspace.ALL_SERVERS ? IntStream.range(-1, StandaloneDatabases.SERVERS) : IntStream.of(server);
    }

    static int firstDatabase(int standaloneServer) {
        return standaloneServer < 0 ? 0 : StandaloneDatabases.firstOfServer(standaloneServer);
    }

    private boolean hasKeys(int first) {
        return keyspace.sizeOfServer(first) > 0 && keyspace.numbers().atServer(first).anyMatch(database -> {
            for (int slot = 0; slot < keyspace.slots(); slot++) {
                SlotStore store = keyspace.storeIfPresent(database, slot);
                if (store != null && store.size() > 0 && !keyspace.hides(database, slot) && hasKeys(store)) {
                    return true;
                }
            }
            return false;
        });
    }

    private boolean hasKeys(SlotStore store) {
        StripeLock lock = keyspace.lock(store.slot());
        lock.lock();
        try {
            boolean[] found = new boolean[1];
            long cursor = 0;
            do {
                cursor = store.table().scan(cursor, 1, record -> found[0] |=
                        !ReservedKeys.isHidden(store.memory(), store.keyOffset(record), store.keyLength(record)));
            } while (cursor != 0 && !found[0]);
            return found[0];
        } finally {
            lock.unlock();
        }
    }

    private void begin(NodeCall call) {
        FollowPlan plan = following.inForce();
        if (plan == null) {
            throw NO_PLAN;
        }
        long copyNumber = Arguments.integer(call.request(), 4);
        if (copyNumber < plan.firstCopyNumber()) {
            throw Errors.err("The copy belongs to an earlier plan");
        }
        ClientSession session = call.session();
        BlockedClient client = session.suspension().block(0, new Beginning());
        client.claim();
        client.reply(Suspension.NO_WRITE, reply -> {
            take(session, plan);
            reply.ok();
        }, () -> { });
    }

    private void take(ClientSession session, FollowPlan plan) {
        DispatchServices shared = services.get();
        BackgroundCommands own = commands.apply(session);
        if (!plan.isOfPair()) {
            own.useOwnDefaults();
        }
        Steps steps = new Steps(shared, own, following.takesSteps(plan), firstDatabase(plan.standaloneServer()), plan.isOfPair());
        StepStream stream = new StepStream(
                shared, replicas, changes, own, steps, session.channel(), () -> announce.accept(session));
        connector.takeOver(session, stream, stream);
    }

    /** A client whose connection is about to carry steps. */
    private static final class Beginning implements BlockedCommand {

        @Override
        public void timedOut(ReplyWriter reply) {
            reply.error(UNBLOCKED);
        }

        @Override
        public boolean endsWithInput() {
            return true;
        }
    }
}
