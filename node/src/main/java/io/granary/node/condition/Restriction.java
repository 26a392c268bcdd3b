package io.granary.node.condition;

import static io.granary.node.condition.Restriction.Action.CHECK;
import static io.granary.node.condition.Restriction.Action.MOVE;
import static io.granary.node.condition.Restriction.Action.REFUSE;
import static io.granary.node.condition.Restriction.Action.WAIT;
import static io.granary.node.condition.Restriction.Action.YIELD;
import static io.granary.node.condition.Restriction.Trigger.NODE;
import static io.granary.node.condition.Restriction.Trigger.NODE_AND_SLOT_LOCK;
import static io.granary.node.condition.Restriction.Trigger.REQUEST;
import static io.granary.node.condition.Restriction.Trigger.SLOT_LOCK;

import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The table of the reasons to delay or refuse a request. The first row that applies decides, so the rows are in the order of Redis's
 * processCommand. The columns are the trigger, the affected requests, the action at the data port, the action at the standalone port, and
 * the error.
 *
 * <p>To add a state of the node, add a row and switch it with {@link Restrictions#set}. The fast path and the wake-ups follow from the row.
 */
public enum Restriction {

    /** An internal fault may have corrupted the data. This state never ends. */
    HALTED(NODE, Scope.ALL, WAIT, WAIT, null),
    /** The command is unknown, has a wrong number of arguments, or is not permitted to this client. */
    INVALID_REQUEST(REQUEST, Scope.ALL, CHECK, CHECK, null),
    /** A script runs longer than {@code busy-reply-threshold}. */
    BUSY_SCRIPT(NODE, Scope.ALL, CHECK, CHECK, null),
    /** This node has won an election, and is about to serve the slots of its primary. */
    PROMOTION(NODE, Scope.ALL, CHECK, CHECK, null),
    /** This primary hands over to a replica. Writes are also paused. */
    FAILOVER(NODE, Scope.ALL, CHECK, CHECK, null),
    /** The keys belong to another node, to no node, or to several slots. */
    ROUTING(REQUEST, Scope.ALL, CHECK, CHECK, null),
    /** The data have reached a memory limit. */
    MEMORY(REQUEST, Scope.ALL, CHECK, CHECK, null),
    /** Too few replicas confirm writes for {@code cluster-promise}. At the standalone port, an error would end a Celery worker. */
    NO_QUORUM(NODE, Scope.CONFIRMED_WRITES, REFUSE, WAIT, Errors.NO_REPLICAS),
    /** The last snapshot has failed. */
    SAVE_FAILED(NODE, Scope.WRITES_AND_PING, REFUSE, REFUSE, Errors.UNSAVED),
    /** The append-only file cannot be written. The error names the cause. */
    AOF_FAILED(NODE, Scope.WRITES_AND_PING, REFUSE, REFUSE, null),
    /** Fewer replicas than {@code min-replicas-to-write} are in sync. */
    FEW_REPLICAS(NODE, Scope.WRITES, REFUSE, REFUSE, Errors.NO_REPLICAS),
    /** As {@link #FEW_REPLICAS}, but a write quorum waits for these replicas to return. See {@link #NO_QUORUM}. */
    ABSENT_REPLICAS(NODE, Scope.WRITES, REFUSE, WAIT, Errors.NO_REPLICAS),
    /** This node is a read-only replica. */
    READ_ONLY(SLOT_LOCK, Scope.WRITES, REFUSE, MOVE, Errors.READ_ONLY),
    /** The data are a copy of an external server. The error names it. */
    FOLLOWING(NODE_AND_SLOT_LOCK, Scope.WRITES, REFUSE, REFUSE, null),
    /** The client is a RESP2 subscriber, which cannot tell a reply from a message. */
    SUBSCRIBED(REQUEST, Scope.ALL, CHECK, CHECK, null),
    /** The link to the primary is down, and {@code replica-serve-stale-data} is off. */
    STALE(NODE, Scope.NOT_WHILE_STALE, REFUSE, MOVE, Errors.MASTER_DOWN),
    /** This replica has deleted its data to free memory for a full sync. */
    EMPTIED(NODE, Scope.NOT_WHILE_STALE, REFUSE, MOVE, Errors.MASTER_DOWN),
    /** The node loads a file or a snapshot, and has no other data to serve. */
    LOADING(NODE, Scope.NOT_WHILE_LOADING, REFUSE, REFUSE, Errors.LOADING),
    /** The node loads new data while it still serves the old data. */
    ASYNC_LOADING(NODE, Scope.NOT_WHILE_ASYNC_LOADING, REFUSE, REFUSE, Errors.LOADING),
    /** This new replica has no keys before its first sync, so each answer about them could be wrong. Only without cluster mode. */
    UNSYNCED(NODE, Scope.DATA, REFUSE, MOVE, Errors.UNSYNCED),
    /** The node has just joined its cluster, and does not know the users, functions and settings yet. */
    JOINING(NODE, Scope.NOT_WHILE_JOINING, REFUSE, REFUSE, Errors.LOADING),
    /** The client is a replica. It gets no reply, and no other node would learn of its change. */
    REPLICA_CLIENT(REQUEST, Scope.DATA_OF_REPLICAS, REFUSE, REFUSE, Errors.err("Replica can't interact with the keyspace")),
    /** CLIENT PAUSE ALL. */
    FULL_PAUSE(NODE, Scope.PAUSABLE, WAIT, WAIT, null),
    /** Any pause: CLIENT PAUSE, a shutdown or a failover. The replication log stands still. */
    WRITE_PAUSE(NODE_AND_SLOT_LOCK, Scope.MAY_REPLICATE, WAIT, WAIT, null),
    /** The replicas for {@code min-replicas-to-write} are about to connect to this new primary. */
    REPLICAS_EXPECTED(NODE, Scope.MAY_REPLICATE, WAIT, WAIT, null),
    /** A replica catches up. */
    THROTTLE(NODE, Scope.MAY_REPLICATE, YIELD, YIELD, null),
    /** The write lease has expired. */
    NO_LEASE(REQUEST, Scope.ALL, CHECK, CHECK, null),
    /** A test has set {@link ClientRules}. */
    TEST_RULES(NODE, Scope.ALL, CHECK, CHECK, null),
    /** The user has exceeded its request rate: {@code user-limit}. */
    RATE_LIMIT(REQUEST, Scope.ALL, CHECK, CHECK, null),
    /** Slots are being handed over. Only the holder of a slot's lock can tell whether this applies. */
    HELD_SLOTS(SLOT_LOCK, Scope.MAY_REPLICATE, CHECK, CHECK, null);

    /** All rows, in their order. */
    public static final List<Restriction> TABLE = List.of(values());

    /** When a row is checked. */
    public enum Trigger {
        /** For each request that does not take the fast path. The fast path has its own, cheaper test. */
        REQUEST,
        /** While the node is in this state. No request takes the fast path then. */
        NODE,
        /** While the node is in this state, under the lock of the slot. Requests still take the fast path. */
        SLOT_LOCK,
        /** As {@link #NODE}, and again under the lock of the slot. */
        NODE_AND_SLOT_LOCK
    }

    /** What happens to an affected request. */
    public enum Action {
        /** The client gets the error. */
        REFUSE,
        /** The client continues at the owner of its standalone server. */
        MOVE,
        /** The client is suspended until the state ends. */
        WAIT,
        /** As {@link #WAIT}, but so briefly that the request still runs if the client disconnects. */
        YIELD,
        /** The action depends on the request, so {@code Admission} has a method for the row. */
        CHECK
    }

    private final Trigger trigger;
    private final Scope scope;
    private final Action atDataPort;
    private final Action atStandalonePort;
    @SuppressWarnings("ImmutableEnumChecker") // it has no stack trace, and never changes
    private final @Nullable CommandException error;

    Restriction(Trigger trigger, Scope scope, Action atDataPort, Action atStandalonePort, @Nullable CommandException error) {
        this.trigger = trigger;
        this.scope = scope;
        this.atDataPort = atDataPort;
        this.atStandalonePort = atStandalonePort;
        this.error = error;
    }

    /** Whether a client of the standalone port continues at the owner instead of getting this error. */
    public static boolean movesClient(CommandException refusal) {
        return TABLE.stream().anyMatch(row -> row.atStandalonePort == MOVE && row.error == refusal);
    }

    public Trigger trigger() {
        return trigger;
    }

    public Scope scope() {
        return scope;
    }

    public Action action(boolean standalone) {
        return standalone ? atStandalonePort : atDataPort;
    }

    @Nullable CommandException error() {
        return error;
    }
}
