package io.granary.node.replay;

import static io.granary.resp.Segments.getByte;

import io.granary.node.client.Caller;
import io.granary.node.client.ClientSession;
import io.granary.node.client.LoopBuffers;
import io.granary.node.client.UnfinishedRequest;
import io.granary.node.dispatch.CommandTraits;
import io.granary.node.dispatch.DispatchServices;
import io.granary.node.dispatch.Dispatcher;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.dispatch.RequestBatch;
import io.granary.node.dispatch.TrustedExecution;
import io.granary.node.dispatch.Unit;
import io.granary.node.routing.Router;
import io.granary.resp.ReplyBuffer;
import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.resp.RequestDecoder;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.Errors;
import io.granary.slots.keyspace.HeldLongException;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.granary.slots.keyspace.StripeLock;
import io.granary.slots.memory.AllocationGate;
import io.granary.slots.memory.OpenGate;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * Applies the stream of a primary on one event loop, unit by unit. A unit is a request, or all requests from MULTI to EXEC.
 *
 * <p>The data of a unit and the replication offset change under the same locks. So a thread that holds all locks, such as a
 * snapshot at its start, sees data and an offset that belong together. The bytes of a unit stay in the caller's input until the
 * unit is complete, so the log of this node never ends in the middle of a transaction.
 *
 * <p>Most units are {@link SlotWrites}. A row of them moves the offset once, and keeps the lock of {@link #OFFSET_STRIPE} until then.
 *
 * <p>The replica refuses nothing, because the primary has already accepted the requests. If a request cannot be applied or
 * fails, the stream ends. If the replica skipped it, the data of the two nodes would silently differ.
 */
public final class StreamApplication implements AppliedStream {

    /** This stripe is locked while the data are ahead of the offset. It is the first, so a thread that wants all locks waits with none. */
    static final int OFFSET_STRIPE = 0;

    /** After this time a row of units ends, so that other threads get that lock. */
    private static final long ROW_NANOS_MAX = 100_000;

    /** How many bytes of an invalid request the log shows. */
    private static final int SHOWN_BYTES = 128;

    /** How many definitions that this node leaves out are logged. */
    private static final int DEFINITIONS_SHOWN_MAX = 100;

    private static final int NONE = -1;
    private static final int DATABASE_MAX = 1 << 30;

    /** A command that uses data has one of these flags. */
    private static final long USES_DATA = CommandFlag.READONLY.bit() | CommandFlag.WRITE.bit() | CommandFlag.MAY_REPLICATE.bit()
            | CommandFlag.RUNS_SCRIPT.bit();

    private final DispatchServices services;
    private final Keyspace keyspace;
    private final LoopBuffers buffers;
    private final TrustedExecution execution;
    private final UnitReplay replay;
    private final RequestBatch batch;
    private final ReplyWriter reply;
    private final ReplyBuffer replies;
    private final Caller caller;
    private final RequestDecoder decoder;
    private final UnfinishedRequest unfinished;
    private final StreamFollower follower;
    private final MisplacedWrites misplaced;
    private final BitSet stripes = new BitSet();
    private final SlotWrites writes;
    /** For each request of the batch, the result of {@link SlotWrites#classify}. */
    private int[] classes = {};

    /** The number of bytes of the unfinished unit that are already decoded, from its beginning. */
    private int decoded;

    /** The selected database if this node does not have it; otherwise {@link #NONE}. */
    private int missingDatabase = NONE;

    private int definitionsShown;

    /** Prepares to apply the stream of a primary on the event loop of a dispatcher. The session represents the primary. */
    public StreamApplication(Dispatcher dispatcher, ClientSession session, StreamFollower follower) {
        this(dispatcher, session, session.decoder(), session.unfinished(), follower);
    }

    /** Prepares to apply a stream for a trusted caller, on the thread of a dispatcher. */
    public StreamApplication(
            Dispatcher dispatcher, Caller caller, RequestDecoder decoder, UnfinishedRequest unfinished, StreamFollower follower) {
        this.services = dispatcher.services();
        this.keyspace = services.keyspace();
        this.execution = dispatcher.trusted();
        this.buffers = execution.buffers();
        this.batch = execution.newBatch();
        this.reply = buffers.writer();
        this.replies = buffers.replies();
        this.caller = caller;
        this.decoder = decoder;
        this.unfinished = unfinished;
        this.follower = follower;
        this.misplaced = new MisplacedWrites(keyspace, follower);
        this.replay = new UnitReplay(execution, caller, misplaced);
        this.writes = new SlotWrites(execution, caller, follower, replay);
    }

    /** Lets the event loop of this object work for a {@link ParallelStream}. */
    public StreamWorker worker() {
        return new StreamWorker(services, writes);
    }

    /** Forgets the beginning of an incomplete request, and returns where it begins. The next bytes begin at {@code from}. */
    int restartRequest(int from) {
        decoder.reset();
        return from + decoded;
    }

    /** Whether the next usual unit may run as {@link SlotWrites}. */
    boolean takesSlotWrites() {
        return follower.takesRows() && !caller.transaction().open() && missingDatabase == NONE;
    }

    @Override
    public int apply(MemorySegment in, int from, int to) throws StreamException {
        // a refused change would let the copies differ
        AllocationGate previous = AllocationGate.install(OpenGate.INSTANCE);
        try {
            return applyAll(in, from, to);
        } finally {
            AllocationGate.install(previous);
        }
    }

    private int applyAll(MemorySegment in, int from, int to) throws StreamException {
        execution.begin(caller);
        long begunNanos = execution.time().lapNanos();
        caller.profile().active(execution.time().nowMs());
        if (caller.database() >= keyspace.databases() && !caller.transaction().open()) {
            // The node was restarted with fewer databases since the stream has selected this one.
            missingDatabase = caller.database();
        }
        int unit = from;
        int at = from + decoded;
        while (at < to) {
            RequestDecoder.Result last = batch.fillAhead(caller, decoder, unfinished, in, at, to);
            if (batch.count() > 1 && caller.database() < keyspace.databases()) {
                batch.prefetch(caller.database());
            }
            classify(in);
            at = batch.decodedTo();
            for (int i = 0; i < batch.count(); ) {
                int end = takesSlotWrites() ? SlotWrites.endOfUnit(classes, i, batch.count()) : i;
                if (end > batch.count() && i > 0 && last == RequestDecoder.Result.COMPLETE && at < to) {
                    // the next batch may hold the whole transaction
                    at = batch.start(i);
                    batch.trim(i);
                    break;
                }
                int next = end > i ? applyRow(in, i) : i;
                if (next == i) {
                    unit = caller.transaction().open() ? unit : batch.start(i);
                    take(in, unit, next++);
                }
                i = next;
            }
            if (!caller.transaction().open()) {
                unit = at;
            }
            if (last == RequestDecoder.Result.ERROR) {
                throw unreadable();
            }
            if (last == RequestDecoder.Result.INCOMPLETE) {
                break;
            }
        }
        decoded = at - unit;
        buffers.worked(execution.time().lapNanos() - begunNanos);
        services.activity().note();
        return unit;
    }

    private void classify(MemorySegment in) {
        classes = classes.length < batch.count() ? new int[batch.count()] : classes;
        for (int i = 0; i < batch.count(); i++) {
            Unit unit = batch.unit(i);
            // inline requests and empty ones do not belong into the log
            boolean regular = i == 0 ? getByte(in, batch.start(0)) == '*' : batch.start(i) == batch.end(i - 1);
            classes[i] = regular ? SlotWrites.classify(unit.command(), unit.request(), unit.slot()) : SlotWrites.OTHER;
        }
    }

    /** Applies the usual units from a request on, as long as their locks are free. Returns the index of the next request. */
    private int applyRow(MemorySegment in, int first) throws StreamException {
        StripeLock ofOffset = keyspace.stripe(OFFSET_STRIPE);
        if (!ofOffset.tryLock()) {
            return first;
        }
        int next = first;
        try {
            requireCurrent();
            long beganNanos = execution.time().lapNanos();
            while (next < batch.count() && !services.log().active() && execution.time().lapNanos() - beganNanos < ROW_NANOS_MAX) {
                int end = SlotWrites.endOfUnit(classes, next, batch.count());
                if (end == next || end > batch.count() || !applyUnit(next, end, ofOffset)) {
                    break;
                }
                next = end;
            }
            return next;
        } finally {
            endRow(in, first, next, ofOffset);
        }
    }

    private void endRow(MemorySegment in, int first, int end, StripeLock ofOffset) {
        try {
            if (end > first) {
                caller.profile().called(batch.unit(end - 1).command());
                follower.applied(in, batch.start(first), batch.end(end - 1) - batch.start(first), caller.database());
            }
        } finally {
            ofOffset.unlock();
        }
    }

    /** Returns false if another thread has the lock of the unit. */
    private boolean applyUnit(int first, int end, StripeLock held) throws StreamException {
        StripeLock lock = keyspace.lock(SlotWrites.slotOfUnit(classes, first));
        if (lock != held && !lock.tryLock()) {
            return false;
        }
        try {
            for (int i = first; i < end; i++) {
                writes.apply(batch.unit(i), lock);
            }
        } finally {
            if (lock != held) {
                lock.unlock();
            }
        }
        StreamException failure = writes.takeFailure();
        if (failure != null) {
            throw reported(failure);
        }
        return true;
    }

    /** A lock is still held, so no snapshot or promotion takes half a unit for a part of the primary's history. */
    private StreamException reported(StreamException failure) {
        if (failure.needsFullSync()) {
            follower.diverged();
        }
        return failure;
    }

    private StreamException unreadable() {
        String reason = decoder.error();
        return StreamException.unreadable(
                reason.isEmpty() ? "a request that is too long, or another protocol" : reason);
    }

    private void take(MemorySegment in, int start, int i) throws StreamException {
        Unit unit = batch.unit(i);
        Request request = unit.request();
        Command<NodeCall> command = unit.command();
        if (getByte(in, batch.start(i)) != '*') {
            throw StreamException.unreadable(
                    "a request in the inline form: '" + shown(in, batch.start(i), batch.end(i)) + "'");
        }
        SlotSet trimmed = trimmedSlots(command, request);
        if (trimmed != null) {
            trim(in, start, i, trimmed);
            request.trim();
            return;
        }
        boolean asks = follower.asks(request);
        boolean news = command == null ? isNews(request) || frees(request) || isLeftOut(request) : misplaced.leavesOut(unit);
        // the messages in a file were delivered long ago, also those of a transaction
        news |= asks && isNews(request);
        if (!asks && !news) {
            requireApplicable(unit);
            misplaced.confine(unit);
        }
        boolean open = caller.transaction().open();
        if (open && !news && !CommandTraits.runsInsideMulti(command)) {
            queue(unit);
        } else if (!open || !news) {
            if (news && frees(request)) {
                keyspace.flushed().giveUp(execution.time().nowMs());
            }
            if (CommandTraits.isExec(command)) {
                unit.runs(caller.transaction().queue());
            }
            run(in, start, i, asks, news);
        }
        request.trim();
    }

    /** The slots that the primary has emptied with one request, or null for another request. */
    private @Nullable SlotSet trimmedSlots(@Nullable Command<NodeCall> command, Request request) {
        boolean foreign = command == null || !command.hasBody()
                || (command.firstKey() <= 0 && (command.name().equals("CLUSTER FLUSHSLOT") || command.name().equals("TRIMSLOTS")));
        return foreign && keyspace.clustered() && follower.trimsSlots() && !caller.transaction().open()
                ? SlotTrim.slots(request) : null;
    }

    private void trim(MemorySegment in, int start, int i, SlotSet slots) throws StreamException {
        stripes.set(0, keyspace.stripes());
        lockForUnits(stripes);
        try {
            execution.reportChanges(SlotTrim.remove(keyspace, slots));
            follower.applied(in, start, batch.end(i) - start, caller.database());
        } finally {
            keyspace.unlockAll();
        }
        execution.time().lap();
    }

    private boolean isCurrent() {
        return follower.current() && !services.condition().halted();
    }

    private void requireCurrent() throws StreamException {
        if (!isCurrent()) {
            throw StreamException.superseded();
        }
    }

    /**
     * Whether the request publishes a message. Without a cluster, Redis sends messages to its replicas in the stream. If
     * {@code rename-command} has removed the command here, no client gets the message. It changes no data, so the replica
     * passes it on.
     */
    private static boolean isNews(Request request) {
        return request.is(0, "PUBLISH") || request.is(0, "SPUBLISH");
    }

    /**
     * Whether the request frees the keys that a flush has deleted. A primary sends it after it has brought them back. Otherwise this node
     * could bring them back again as the next primary, so it obeys although {@code rename-command} has removed the command here.
     */
    private static boolean frees(Request request) {
        return request.count() == 2 && request.is(0, "MEMORY") && request.is(1, "PURGE");
    }

    /** Whether the request only defines search indexes, which this node does not have. */
    private boolean isLeftOut(Request request) {
        boolean leftOut = SearchDefinitions.contain(request);
        String lost = leftOut ? SearchDefinitions.lost(request) : "";
        if (!lost.isEmpty() && definitionsShown < DEFINITIONS_SHOWN_MAX) {
            definitionsShown++;
            follower.leftOut(lost);
        }
        return leftOut;
    }

    /** The invalid request as text for the log. It may be an error that the primary has written into the stream. */
    private static String shown(MemorySegment in, int from, int to) {
        byte[] bytes = in.asSlice(from, Math.min(to - from, SHOWN_BYTES)).toArray(ValueLayout.JAVA_BYTE);
        return new String(bytes, StandardCharsets.ISO_8859_1).strip().replaceAll("[^ -~]", "?");
    }

    private void requireApplicable(Unit unit) throws StreamException {
        Command<NodeCall> command = unit.command();
        Request request = unit.request();
        if (unit.isUnknown() || !command.hasBody()) {
            throw refused(null, Errors.unknownCommand(request).text());
        }
        if (!command.accepts(request.count())) {
            throw refused(command.fullName(), Errors.wrongArity(command).text());
        }
        if (selects(command)) {
            requireDatabase(command, request);
        } else if (missingDatabase != NONE && (command.flagBits() & USES_DATA) != 0) {
            throw outOfRange(command);
        }
        if (!follower.admits(command, unit.slot())) {
            throw StreamException.inapplicable("'" + command.fullName() + "' of slot " + unit.slot() + " does not belong here");
        }
    }

    private static boolean selects(Command<NodeCall> command) {
        return command.name().equals("SELECT") || command.name().equals(StandaloneDatabases.SELECT);
    }

    /** Refuses to select a database that this node does not have, because the following requests would change the wrong one. */
    private void requireDatabase(Command<NodeCall> command, Request select) throws StreamException {
        boolean standalone = command.name().equals(StandaloneDatabases.SELECT);
        long number = Arguments.integerOr(select, 1, -1);
        boolean exists = standalone ? keyspace.numbers().ofStandalone(number) >= 0
                : number >= 0 && number < keyspace.numbers().countAtServer(0);
        boolean mayBeMissing = follower.mayLeaveDatabases() && !standalone && !caller.transaction().open();
        if (!exists && (!mayBeMissing || number < 0 || number > DATABASE_MAX)) {
            throw outOfRange(command);
        }
        missingDatabase = exists ? NONE : keyspace.numbers().ofClient(0, (int) number);
    }

    private StreamException outOfRange(Command<NodeCall> command) {
        boolean standalone = command.name().equals(StandaloneDatabases.SELECT);
        return refused(command.fullName(), Errors.DB_INDEX_OUT_OF_RANGE.text() + (standalone || !keyspace.clustered()
                ? "" : " (cluster-databases here: " + keyspace.numbers().countAtServer(0) + ")"));
    }

    private StreamException refused(@Nullable String command, String error) {
        follower.refused(command, error);
        return StreamException.inapplicable(error);
    }

    private void queue(Unit unit) throws StreamException {
        long mark = replies.mark();
        boolean queued = execution.queue(caller, unit);
        replies.rewind(mark);
        if (!queued) {
            throw StreamException.inapplicable("a transaction longer than client-query-buffer-limit");
        }
        caller.transaction().queue().spill(services.spills());
    }

    private void run(MemorySegment in, int start, int i, boolean asks, boolean news) throws StreamException {
        Unit unit = batch.unit(i);
        boolean waitsForDisk = !asks && !news && storesOpenSlot(unit);
        if (waitsForDisk) {
            requireCurrent();
            call(unit);
        }
        chooseStripes(unit);
        lockForUnits(stripes);
        try {
            if (!asks && !news && !waitsForDisk) {
                call(unit);
            }
            if (!caller.transaction().open()) {
                follower.applied(in, start, batch.end(i) - start, caller.database());
            }
        } finally {
            keyspace.unlock(stripes);
        }
        if (asks) {
            execution.reportChanges(follower.asked(unit.request()));
            execution.time().lap();
        }
    }

    /**
     * Whether the request opens a slot, and waits for the nodes file. It changes no keys and may be repeated, so it takes no lock.
     * The stream must wait too: after a restart, this node might otherwise lack the moved keys and not know where they are.
     */
    private boolean storesOpenSlot(Unit unit) {
        return unit.has(CommandFlag.ADMIN) && unit.command().name().equals("CLUSTER SETSLOT") && keyspace.clustered()
                && services.condition().linearizable() && (unit.request().is(3, "MIGRATING") || unit.request().is(3, "IMPORTING"));
    }

    /**
     * Takes locks if the stream is still current. If a busy script holds one, the stream ends before the next unit, and the replica asks
     * for this unit again later.
     */
    void lockForUnits(BitSet stripes) throws StreamException {
        try {
            keyspace.lock(stripes);
        } catch (HeldLongException _) {
            throw StreamException.postponed();
        }
        if (!isCurrent()) {
            keyspace.unlock(stripes);
            throw StreamException.superseded();
        }
    }

    /**
     * Chooses the stripes to lock. A unit without keys locks any one of them, so that no other thread can hold all locks
     * meanwhile.
     */
    private void chooseStripes(Unit unit) {
        int keys = unit.slot();
        stripes.clear();
        if (unit.has(CommandFlag.WHOLE_KEYSPACE) || keys < Router.NO_KEYS) {
            stripes.set(0, keyspace.stripes());
        } else {
            stripes.set(keys < 0 ? 0 : keys & (keyspace.stripes() - 1));
        }
    }

    private void call(Unit unit) throws StreamException {
        if (missingDatabase != NONE && selects(unit.command())) {
            caller.database(missingDatabase);
            return;
        }
        if (replay.run(unit)) {
            return;
        }
        String error = reply.lastError();
        if (storesOpenSlot(unit)) {
            throw StreamException.inapplicable(error);
        }
        if ((unit.has(CommandFlag.WRITE) && !writes.skipsFailed(unit)) || error.equals(Errors.OUT_OF_MEMORY.text())) {
            throw reported(writes.failureOf(unit));
        }
        follower.erred(unit.command().fullName(), error);
    }
}
