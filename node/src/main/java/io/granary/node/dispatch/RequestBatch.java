package io.granary.node.dispatch;

import static io.granary.resp.Segments.getByte;

import io.granary.node.client.Caller;
import io.granary.node.client.ClientSession;
import io.granary.node.client.UnfinishedRequest;
import io.granary.node.condition.NodeCondition;
import io.granary.node.routing.Router;
import io.granary.resp.Request;
import io.granary.resp.RequestDecoder;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.CommandTable;
import io.granary.slots.command.Group;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.RecordPrefetch;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StandaloneDatabases;
import java.lang.foreign.MemorySegment;

/**
 * The next requests of one client, decoded before they run.
 *
 * <p>The class decodes up to {@value #SIZE} requests of a read in advance. Before the first of them runs, it reads the tables
 * and records that all of them will need ({@link RecordPrefetch}), and loads the locks.
 *
 * <p>This is safe only while no request can change how the next one is decoded. So only one request at a time is decoded for a
 * client that has not authenticated or may have to wait. An inline request is decoded only when it is next.
 */
public final class RequestBatch {
    private static final int SIZE = 64;

    /**
     * After a request with this many arguments no further request is decoded in advance: the positions of arguments are on the
     * heap.
     */
    private static final int ARGUMENTS_BEFORE_CUT = 1024;

    /**
     * The flags of commands on data, and of WAIT. For a standalone server inside a cluster, only the owner of its slot may run
     * them, even if they name no key. FUNCTION is no such command, because the libraries belong to the whole node.
     */
    private static final long DATA = CommandFlag.READONLY.bit() | CommandFlag.WRITE.bit() | CommandFlag.BLOCKING.bit();

    /** Stands for the slot of a database whose keys are distributed over the slots. */
    private static final int NOT_ONE_SLOT = -1;

    private final NodeCondition condition;
    private final CommandTable<NodeCall> table;
    private final Keyspace keyspace;
    private final Router router;

    private final Unit[] units = new Unit[SIZE];
    private final Request[] requests = new Request[SIZE];
    private final int[] starts = new int[SIZE];
    private final int[] ends = new int[SIZE];
    private final RecordPrefetch recordPrefetch;
    private int count;
    private int decodedTo;

    RequestBatch(Keyspace keyspace, CommandTable<NodeCall> table, NodeCondition condition, Router router) {
        this.condition = condition;
        this.table = table;
        this.keyspace = keyspace;
        this.router = router;
        this.recordPrefetch = new RecordPrefetch(keyspace, SIZE);
        for (int i = 0; i < SIZE; i++) {
            requests[i] = new Request();
            units[i] = new Unit();
        }
    }

    // ---- what it holds ----

    /** The number of complete requests. */
    public int count() {
        return count;
    }

    /** The end of the last complete request, with the empty lines after it. */
    public int decodedTo() {
        return decodedTo;
    }

    /** The unit of a request. It is valid until the next requests are decoded. */
    public Unit unit(int i) {
        return units[i];
    }

    /** Where the request begins. */
    public int start(int i) {
        return starts[i];
    }

    /** Where the request ends. */
    public int end(int i) {
        return ends[i];
    }

    // ---- decoding ----

    /**
     * Decodes requests between {@code at} and {@code to}, as far as they may be decoded in advance. Returns how the last one
     * ended.
     */
    RequestDecoder.Result fill(ClientSession session, MemorySegment in, int at, int to) {
        return fill(
                session, session.decoder(), session.unfinished(), in, at, to,
                session.unrestricted() && condition.restrictions().state().allowsFastPath() ? SIZE : 1);
    }

    /**
     * As {@link #fill} for a primary's stream, in which only a change of the database changes how the next request is understood:
     * the database decides in which slot its keys lie.
     */
    public RequestDecoder.Result fillAhead(
            Caller caller, RequestDecoder decoder, UnfinishedRequest unfinished, MemorySegment in, int at, int to) {
        return fill(caller, decoder, unfinished, in, at, to, SIZE);
    }

    private RequestDecoder.Result fill(
            Caller caller, RequestDecoder decoder, UnfinishedRequest unfinished, MemorySegment in, int at, int to, int wanted) {
        unfinished.takeBack(requests);
        count = 0;
        decodedTo = at;
        int home = keyspace.numbers().areDistributed(caller.database()) ? NOT_ONE_SLOT : keyspace.numbers().homeSlot(caller.database());
        // A SELECT inside a transaction has ended the last batch, but takes effect only with EXEC.
        boolean endsAtExec = caller.trusted() && caller.transaction().open();
        RequestDecoder.Result result = RequestDecoder.Result.COMPLETE;
        while (count < wanted && decodedTo < to) {
            if (count > 0 && getByte(in, decodedTo) != '*') {
                break;
            }
            Request request = requests[count];
            result = decoder.decode(in, decodedTo, to, request);
            if (result == RequestDecoder.Result.COMPLETE) {
                starts[count] = decodedTo;
                decodedTo = decoder.consumed();
                ends[count] = decodedTo;
                locate(count++, home);
                if (request.count() > ARGUMENTS_BEFORE_CUT
                        || caller.trusted() && (selects(request) || endsAtExec && request.is(0, "EXEC"))) {
                    break;
                }
            } else if (result == RequestDecoder.Result.EMPTY) {
                decodedTo = decoder.consumed();
            } else {
                if (result == RequestDecoder.Result.INCOMPLETE) {
                    unfinished.keep(requests, count);
                }
                break;
            }
        }
        return result;
    }

    private boolean selects(Request request) {
        return keyspace.clustered() && (request.is(0, StandaloneDatabases.SELECT) || request.is(0, "SELECT"));
    }

    /**
     * Finds the command of a request and where its keys are.
     *
     * @param home the slot of all keys of the client's database, or {@link #NOT_ONE_SLOT}
     */
    private void locate(int i, int home) {
        Request request = requests[i];
        Command<NodeCall> command = table.find(request);
        if (command == null || !command.accepts(request.count())) {
            units[i].set(request, command, Router.NO_KEYS, 0);
            return;
        }
        int key = command.firstKey();
        int slot = Router.NO_KEYS;
        if (home == NOT_ONE_SLOT) {
            slot = router.slotOf(request, command);
        } else if (key > 0 || command.movableKeys() && request.count() > 1 || command.is(CommandFlag.MAY_REPLICATE)
                || keyspace.clustered() && (command.flagBits() & DATA) != 0 && command.group() != Group.SCRIPTING) {
            // A change without keys needs the lock of some slot when it is written to the log. All of them use the same slot. EXEC has keys
            // of its own only in its conditions.
            slot = home;
        }
        units[i].set(request, command, slot, Unit.hash(keyspace, command, request));
    }

    /** Prefetches the data that the batch will need. See the class comment. */
    public void prefetch(int database) {
        for (int i = 0; i < count; i++) {
            Unit unit = units[i];
            if (unit.slot() >= 0) {
                SlotStore store = keyspace.storeIfPresent(database, unit.slot());
                if (store != null) {
                    recordPrefetch.add(store, unit.hash());
                    if (keyspace.stripes() > 1) {
                        keyspace.lock(unit.slot()).prefetch();
                    }
                }
            }
        }
        recordPrefetch.run();
    }

    /** Trims the requests that were decoded too early, so that the memory of a long one is freed. */
    public void trim(int ran) {
        for (int i = ran; i < count; i++) {
            requests[i].trim();
        }
    }
}
