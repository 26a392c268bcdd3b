package io.granary.node.dispatch;

import io.granary.node.client.ClientSession;
import io.granary.node.process.Grant;
import io.granary.node.process.MemoryBudget;
import io.granary.node.process.MemoryConsumer;
import io.granary.node.process.MemoryLedger;
import io.granary.node.process.MemoryMeter.Refusal;
import io.granary.node.process.MemoryPart;
import io.granary.node.spool.MappedSpill;
import io.granary.node.spool.Spills;
import io.granary.node.system.Machine;
import io.granary.node.transaction.CommandQueue;
import io.granary.resp.ReplyBuffer;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.ReplyTooLongException;
import io.granary.slots.keyspace.JavaHeap;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.memory.AllocationGate;
import io.granary.slots.memory.Spill;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the running {@link Unit} of a client within the memory limit: it is refused before its first write, or runs to its end.
 *
 * <ol>
 * <li>Until the first write, the allocators refuse what would need the reserve. Nothing has changed, so the whole unit can fail. In a
 *     cache, it {@linkplain #startsOver starts over} instead, after keys were evicted for it.
 * <li>At the first write, the unit reserves what its {@link Forecast} predicts, or is refused.
 * <li>From then on, its effects and replies are spilled to disk, and the rest may take the reserve. Only if its own growth exceeds the
 *     reserve does it end with an error, which PROBLEMS reports.
 * </ol>
 *
 * <p>The body of a write cannot be interrupted at any byte of a reply or buffer. So these are forecast for a single command, too.
 * A reply or buffer that no forecast has covered is spilled. A call shares one instance with the call of its scripts.
 */
public final class UnitMemory extends AllocationGate {

    private static final String NO_REPLY = "ERR the reply needs more memory than this server has left";
    private static final Set<String> STATELESS = Set.of("PING", "ECHO", "TIME", "INFO");

    /** Data that grow in small steps ask once for so many bytes. */
    private static final long STEP_BYTES = 256 << 10;
    /** A reply asks for so many bytes ahead. */
    private static final long REPLY_STEP_BYTES = 2 * ReplyBuffer.WATCHED_BYTES;
    /** The free memory of the machine is read once for so many bytes of a reply. */
    private static final long MACHINE_STEP_BYTES = 8L << 20;
    /** A script has a reply in a buffer, as Lua values, and perhaps in its own reply. */
    private static final int COPIES_IN_SCRIPT = 3;
    /** A script can catch refusals without end. Only so many may each force a full GC. */
    private static final int URGENT_REFUSALS_MAX = 8;
    private static final long DRAIN_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);
    private static final long DRAIN_POLL_NANOS = 100_000;
    /** The JVM frees the memory of finished compilations every five seconds. */
    private static final long RESERVE_WAIT_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long RESERVE_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    /** How far a unit has got. */
    private enum Phase {
        /** The unit has not needed this class, so nothing has to be reset at its end. */
        UNTOUCHED,
        /** It has had no effect. */
        REPEATABLE,
        /** It is dropped, and its client repeats it after a claim. */
        STARTING_OVER,
        /** It has used up state that a second attempt would need, although it has not written. */
        UNREPEATABLE,
        /** It has changed the connection or the server, as SELECT does. */
        HAD_EFFECT,
        CHANGED_DATA
    }

    private final NodeCall call;
    private final DispatchServices services;
    private final MemoryBudget budget;
    private final Demands demands;
    private final UnitCleanup cleanup;
    private @Nullable Forecast forecast;
    /** The call of a script's command, while that runs. */
    private @Nullable NodeCall ofScript;
    /** The number of nested commands that are running. */
    private int depth;
    /** Whether the innermost of them may end at any allocation, because it does not write. */
    private boolean interruptible;
    /** What scripts have added since the last recount of the budget. */
    private long uncountedBytes;

    private Phase phase = Phase.UNTOUCHED;
    /** Whether the latest command has been refused memory. */
    private boolean refused;
    private long refusals;
    /** The kind of the next garbage collection before a write. */
    private Refusal nextCollection = Refusal.FIRST;
    /** For how long a script waits for the reserve; 0 after it has waited in vain. */
    private long reserveWaitNanos = RESERVE_WAIT_NANOS;
    /** The free memory that the unit has first lacked; 0 if it has lacked none. */
    private long lackedBytes;
    /** Whether the latest command has allocated a long buffer. */
    private boolean buffered;
    private long reservedBytes;
    private long addedBytes;
    /** The {@link MemoryLedger#unyieldingBytes} when the unit first asked after a write; 0 before that. */
    private long baseBytes;
    private @Nullable MappedSpill replySpill;
    private long grantedBytes = LARGE_BYTES;
    private long grantedPartBytes = LARGE_BYTES;

    UnitMemory(NodeCall call, DispatchServices services) {
        this.call = call;
        this.services = services;
        budget = services.condition().budget();
        demands = services.demands();
        cleanup = new UnitCleanup(services.keyspace(), budget, services.defrag(), services.clock());
    }

    // ---- commands ----

    void enter() {
        depth++;
    }

    /** Throws the error for a write that would need too much memory. */
    void beginBody(Command<NodeCall> command, boolean writes, int slot) {
        if (writes && demands.isForecastPerCommand(command) && applies()) {
            admitWrite(command, slot);
        }
        interruptible = !writes;
    }

    /** What follows the body of a command, such as its error reply, must not fail. */
    void endBody() {
        interruptible = false;
    }

    void leave() {
        depth--;
        if (phase != Phase.UNTOUCHED) {
            if (buffered) {
                running().clearBuffers();
            }
            buffered = false;
            if (depth == 0) {
                endUnit();
            }
        }
    }

    private void endUnit() {
        if (reservedBytes > 0) {
            budget.reserve(-reservedBytes);
        }
        if (phase != Phase.STARTING_OVER && !call.isOfWokenClient() && call.caller() instanceof ClientSession client && !client.trusted()) {
            client.suspension().forgetClaim();
        }
        phase = Phase.UNTOUCHED;
        reserveWaitNanos = RESERVE_WAIT_NANOS;
        nextCollection = Refusal.FIRST;
        refusals = 0;
        lackedBytes = 0;
        refused = false;
        ofScript = null;
        reservedBytes = 0;
        addedBytes = 0;
        baseBytes = 0;
        cleanup.endUnit();
        if (replySpill != null) {
            replySpill.close();
            replySpill = null;
        }
        grantedBytes = LARGE_BYTES;
        grantedPartBytes = LARGE_BYTES;
    }

    private void advanceTo(Phase least) {
        if (!hasReached(least)) {
            phase = least;
        }
    }

    private boolean hasReached(Phase least) {
        return phase.compareTo(least) >= 0;
    }

    private void admitWrite(Command<NodeCall> command, int slot) {
        NodeCall running = running();
        if (!wrote() && (Demands.overdraws(command, running.request()) || addsExpiryNearLimit(command, slot))) {
            requireAllowance();
        }
        if (demands.of(command) == null) {
            return;
        }
        long bytes = forecast().ofCommand(command, running.request(), running.database(), slot);
        reserve(ofScript == null ? bytes : bytes * COPIES_IN_SCRIPT);
    }

    private boolean addsExpiryNearLimit(Command<?> command, int slot) {
        Request request = running().request();
        if (!demands.isExpiring(command) || !services.growthAllowance().isExhausted() || !Demands.mayAddExpiry(request)) {
            return false;
        }
        SlotStore store = services.keyspace().store(running().database(), slot);
        long record = store.find(request.bytes(), request.offset(1), request.length(1));
        return record != SlotStore.NONE && (command.group() == Group.HASH || store.expiry(record) < 0);
    }

    /** Begins a command inside EXEC or a script. */
    void beginInner(NodeCall inner, Command<?> command) {
        advanceTo(Phase.REPEATABLE);
        refused = false;
        interruptible = false;
        grantedPartBytes = LARGE_BYTES;
        ofScript = inner.isOfScript() ? inner : null;
        if (command.is(CommandFlag.WRITE) && budget.isLimited()) {
            cleanup.beforeWrite(command);
        }
    }

    void endInner(Command<?> command, boolean completed) {
        // a script tells of its effects by its own commands
        boolean hasEffect = ofScript != null ? (command.flagBits() & CommandTraits.WRITES) != 0
                : !command.is(CommandFlag.READONLY) && !command.is(CommandFlag.RUNS_SCRIPT) && !STATELESS.contains(command.name());
        if (wrote() || (hasEffect && (completed || running().changes() > 0))) {
            advanceTo(command.is(CommandFlag.WRITE) ? Phase.CHANGED_DATA : Phase.HAD_EFFECT);
        }
        // the script continues, and may be ended while it writes its own reply
        interruptible = ofScript != null;
        ofScript = null;
    }

    /** Whether the unit has had an effect, so that it can no longer be refused as a whole. */
    public boolean wrote() {
        return hasReached(Phase.HAD_EFFECT);
    }

    /** Whether the latest command has been refused memory. */
    boolean wasRefused() {
        return refused;
    }

    /** Returns whether an error of the latest command or script is for lack of memory. After a write, the operator learns of it. */
    public boolean failedForMemory(String error) {
        boolean forMemory = refused || error.contains(JavaHeap.ADVICE);
        if (forMemory && phase == Phase.CHANGED_DATA) {
            budget.report().noteAbort();
        }
        return forMemory;
    }

    // ---- eviction ----

    /** Whether a lack of memory before the first effect would let the unit start over. */
    private boolean mayStartOver() {
        // a suspended script has given up its request, and a woken client's command runs on another event loop
        return applies() && !hasReached(Phase.UNREPEATABLE) && !call.isOfWokenClient() && call.caller() instanceof ClientSession client
                && client.suspension().blocked() == null && !client.relocation().replaying() && budget.claims().arePossible();
    }

    /** Whether a transaction may start over, and therefore has to watch its keys until it ends. */
    public boolean keepsWatches() {
        advanceTo(mayStartOver() ? Phase.REPEATABLE : Phase.UNREPEATABLE);
        return !hasReached(Phase.UNREPEATABLE);
    }

    /** See {@link SlotCall#preventRepetition}. */
    void preventRepetition() {
        advanceTo(Phase.UNREPEATABLE);
    }

    /** Whether {@link #startsOver} may return true. */
    boolean hasLacked() {
        return lackedBytes > 0 || phase == Phase.STARTING_OVER;
    }

    /** Called when a command ends. Returns whether its unit has to be dropped, because the client waits for memory and then repeats it. */
    public boolean startsOver() {
        if (lackedBytes > 0 && depth == 1) {
            awaitMemory();
        }
        return phase == Phase.STARTING_OVER;
    }

    private void awaitMemory() {
        long bytes = lackedBytes;
        lackedBytes = 0;
        if (phase == Phase.REPEATABLE && call.changes() == 0 && mayStartOver()) {
            UnitKeys keys = new UnitKeys(services.keyspace(), services.table(), call.caller(), call.request());
            if (call.session().suspension().awaitMemory(budget.claims(), bytes, Forecast.EXPANSION_MAX * keys.bytes(), keys.hashes())) {
                phase = Phase.STARTING_OVER;
            }
        }
    }

    /** Notes that the unit needs so many bytes of free memory. Later needs may be mere consequences of the first one. */
    void noteLack(long bytes) {
        advanceTo(Phase.REPEATABLE);
        lackedBytes = lackedBytes == 0 ? Math.max(1, bytes) : lackedBytes;
    }

    /**
     * Measures the whole reply of a read that has been ended for its length. So a cache evicts once for it, and not at all if the reply can
     * never fit or exceeds a limit of the client.
     */
    void measureReply(Command<NodeCall> command, int slot) {
        if (lackedBytes == 0 || !Demands.isPlainRead(command) || !mayStartOver()) {
            return;
        }
        NodeCall running = running();
        lackedBytes = 0;
        Forecast.Read read = forecast().ofRead(command, running.request(), running.database(), slot);
        if (lackedBytes == 0 && !(ofScript == null && call.session().replies().closeIfOverLimit(read.replyBytes(), true))) {
            long copiedBytes = ofScript == null ? 0 : read.replyBytes() * (COPIES_IN_SCRIPT - 1);
            noteLack(call.reply().buffer().size() + read.bytes() + copiedBytes + REPLY_STEP_BYTES);
        }
    }

    // ---- transactions and scripts ----

    /** Refuses a transaction unless there is memory for its commands from an index on. The earlier ones have only read. */
    void admitTransaction(CommandQueue queue, int first) {
        if (applies()) {
            reserve(forecast().ofTransaction(queue, first, this::requireAllowance));
        }
    }

    /**
     * Decides on a script that makes the first write of its unit. It is expected to write all data that it holds, as if it moved jobs.
     *
     * @param heldBytes the length of the replies that it may still hold
     * @param mayAdd whether it is expected to add data
     */
    public void admitScript(long heldBytes, boolean mayAdd) {
        if (applies()) {
            if (lackedBytes > 0 && mayStartOver()) {
                // the script has caught an error that it would not get after an eviction
                throw Errors.BEYOND_LIMIT;
            }
            if (mayAdd) {
                requireAllowance();
            }
            reserve(heldBytes > LARGE_BYTES ? heldBytes * copiesOfWrite() : 0);
        }
    }

    /**
     * Decides on any write of a script.
     *
     * @param grownBytes what the previous write has added to the data
     * @param netBytes by how much the script has changed the size of the data
     * @param pause suspends the script for a turn of its event loop
     */
    public void admitScriptWrite(long grownBytes, long netBytes, long requestBytes, Runnable pause) {
        addedBytes += grownBytes;
        advanceTo(Phase.REPEATABLE);
        uncountedBytes += grownBytes + requestBytes;
        if (uncountedBytes > MemoryBudget.SMALL_BYTES) {
            // a pipeline of small scripts must not outrun the growth allowance
            uncountedBytes = 0;
            budget.recount();
        }
        long bytes = addedBytes + call.effects().bytes() + requestBytes;
        if (bytes > grantedBytes) {
            long neededBytes = requestBytes * copiesOfWrite() + 2 * STEP_BYTES;
            spillEffects();
            if (applies() && outgrowsLog(neededBytes)) {
                passOnEffects(pause);
            }
            if (applies() && phase == Phase.CHANGED_DATA && netBytes + neededBytes + unseenBytes() <= budget.limit().unitBytes()) {
                awaitReserve(neededBytes, pause);
            }
            require(neededBytes);
            grantedBytes = addedBytes + call.effects().bytes() + requestBytes + STEP_BYTES;
        }
    }

    /** Moves the effects so far to disk if memory is short. Call this between the commands of a unit. */
    void spillEffects() {
        Spills spills = services.spills();
        call.effects().spill(length -> spills.isShort(length) ? spills.openForClient(length) : null, services.keyspace().clustered());
    }

    /** Waits while others hold the memory that a script is entitled to: the JIT compiler, or buffers that its event loop has to send. */
    private void awaitReserve(long neededBytes, Runnable pause) {
        long begunNanos = services.clock().nanos();
        while (reserveWaitNanos > 0 && !fits(neededBytes)) {
            pause.run();
            LockSupport.parkNanos(RESERVE_POLL_NANOS);
            if (services.clock().nanos() - begunNanos > reserveWaitNanos) {
                reserveWaitNanos = 0;
            }
        }
    }

    /** Whether the effects, with their later copy in the log, are about to use up the reserve, which would end the script. */
    private boolean outgrowsLog(long neededBytes) {
        return call.effects().bytes() > LARGE_BYTES
                && budget.request(MemoryConsumer.ATOMIC, neededBytes + unseenBytes() + LARGE_BYTES) != Grant.NOW;
    }

    /**
     * The last resort of a node without disk space. Appends the effects so far as an entry of their own, and gives the readers of the log
     * time to take them. The alternative is to end the script halfway.
     */
    private void passOnEffects(Runnable pause) {
        long drainedBytes = budget.ledger().bytes(MemoryPart.LOG) + call.effects().bytes() / 2;
        call.endUnitNow();
        services.log().wake();
        budget.report().noteSplit();
        long begunNanos = services.clock().nanos();
        while (budget.ledger().bytes(MemoryPart.LOG) > drainedBytes && budget.roomBytes(MemoryConsumer.SPARE) < 0
                && services.clock().nanos() - begunNanos < DRAIN_NANOS_MAX) {
            pause.run();
            LockSupport.parkNanos(DRAIN_POLL_NANOS);
        }
    }

    /** Written bytes are in the data, and perhaps in the effects and the replication log. */
    private int copiesOfWrite() {
        return call.recording() ? 3 : 1;
    }

    private void requireAllowance() {
        if (services.growthAllowance().isExhausted()) {
            noteLack(budget.limit().keptBytes());
            noteRefusal();
            throw Errors.BEYOND_LIMIT;
        }
    }

    private void reserve(long bytes) {
        if (bytes <= LARGE_BYTES) {
            return;
        }
        // first, so that two event loops do not count on the same free memory
        budget.reserve(bytes);
        reservedBytes += bytes;
        advanceTo(Phase.REPEATABLE);
        if (wrote() ? lacks(bytes) : lacks(MemoryConsumer.WRITE, bytes + LARGE_BYTES, false)) {
            budget.reserve(-bytes);
            reservedBytes -= bytes;
            throw Errors.BEYOND_LIMIT;
        }
    }

    // ---- allocators ----

    @Override
    protected boolean isActive() {
        return depth > 0 && !call.caller().trusted();
    }

    @Override
    public boolean refuses(Use use, long bytes) {
        advanceTo(Phase.REPEATABLE);
        buffered |= use == Use.BUFFER;
        return applies() && switch (use) {
            // the memory for the request's own bytes was checked when they arrived
            case DATA -> bytes > 2 * running().request().extent() ? lacks(bytes) : exceedsLimit(bytes);
            case BUFFER -> interruptible && Demands.isPlainRead(services.table().find(running().request())) && lacks(bytes);
            case JAVA_HEAP -> lacks(MemoryConsumer.REQUEST, bytes, true);
            case UNCLAIMED -> hasNothingToUndo() && exceedsLimit(bytes);
        };
    }

    @Override
    protected @Nullable Spill spill(long bytes) {
        advanceTo(Phase.REPEATABLE);
        buffered = true;
        return budget.roomBytes(MemoryConsumer.ATOMIC) < bytes && !hasNothingToUndo() ? services.spills().openForClient(bytes) : null;
    }

    /** Whether the unit may end at any buffer: it has only read, or it is a write that has no forecast and has yet to create its key. */
    private boolean hasNothingToUndo() {
        NodeCall running = running();
        if (wrote() || running.changes() > 0) {
            return false;
        }
        Request request = running.request();
        Command<NodeCall> command = services.table().find(request);
        if (interruptible) {
            // a search first updates its index
            return command != null && command.group() != Group.SEARCH;
        }
        if (command == null || !command.is(CommandFlag.DENYOOM) || !command.hasOneKey() || demands.of(command) != null) {
            return false;
        }
        int key = command.firstKey();
        return running.store().find(request.bytes(), request.offset(key), request.length(key)) == SlotStore.NONE;
    }

    /** The last check, for memory that no forecast or claim has covered. */
    private boolean exceedsLimit(long bytes) {
        boolean begun = wrote() || running().changes() > 0;
        long neededBytes = bytes - (begun ? budget.limit().programBytes() : 0);
        if (budget.roomBytes(MemoryConsumer.UNCLAIMED) < neededBytes) {
            cleanup.releasePages();
        }
        // garbage must not end a unit halfway
        if ((begun && budget.tryReclaim(MemoryConsumer.UNCLAIMED, neededBytes))
                || budget.request(MemoryConsumer.UNCLAIMED, neededBytes) == Grant.NOW) {
            return false;
        }
        noteLack(bytes);
        noteRefusal();
        return true;
    }

    /** A script can promote garbage faster than housekeeping collects it. */
    @Override
    public boolean reclaimFor(long bytes) {
        advanceTo(Phase.REPEATABLE);
        if (!applies() || fits(bytes)) {
            return false;
        }
        boolean urgent = wrote() && refusals < URGENT_REFUSALS_MAX;
        budget.ledger().releaseForRequest(urgent ? Refusal.AFTER_WRITE : nextCollection);
        nextCollection = Refusal.REPEATED;
        return true;
    }

    private long usableReserveBytes() {
        return budget.limit().reserveBytes() - budget.limit().freeBytesFor(MemoryConsumer.ATOMIC);
    }

    /** See {@link SlotCall#requireMemory}. */
    void require(long bytes) {
        if (bytes > MemoryBudget.SMALL_BYTES && applies() && lacks(bytes)) {
            throw Errors.BEYOND_LIMIT;
        }
    }

    /** See {@link SlotCall#mayGrow}. Such a command takes neither the reserve, nor what later commands have reserved. */
    boolean mayGrow(long takenBytes, long nextBytes) {
        long bytes = takenBytes + nextBytes;
        if (bytes <= grantedPartBytes || !applies()) {
            return true;
        }
        advanceTo(Phase.REPEATABLE);
        grantedPartBytes = bytes + STEP_BYTES;
        long neededBytes = LARGE_BYTES + unseenBytes() + (ofScript == null ? nextBytes : bytes * COPIES_IN_SCRIPT);
        return budget.request(MemoryConsumer.WRITE, neededBytes) == Grant.NOW;
    }

    /**
     * Ends a command that does not write if its reply exceeds the free memory or the output buffer limit of its client. Redis closes the
     * client only when the reply is complete, and dies of {@code SRANDMEMBER key -1000000000}.
     * A reply that can no longer be refused is spilled instead.
     */
    void replyGrew(ReplyBuffer replies) {
        long bytes = replies.size();
        boolean isLong = bytes > Math.clamp(budget.limit().keptBytes(), REPLY_STEP_BYTES, MACHINE_STEP_BYTES);
        if (isLong && budget.knownRoomBytes() < bytes) {
            // no counter sees this reply, so the latest measurement may be wrong by more than the free memory
            budget.ledger().invalidate();
        }
        boolean spilled = isLong && depth > 0 && (!interruptible || (phase == Phase.CHANGED_DATA && ofScript == null)) && spill(replies);
        if (!interruptible) {
            return;
        }
        // A script also needs memory for the Lua values. A reply for the client stays out of the reserve, where the client would be closed.
        long neededBytes = REPLY_STEP_BYTES + (ofScript != null ? bytes + bytes / 2 : wrote() ? usableReserveBytes() : 0);
        if (isLong && !spilled && applies() && lacks(neededBytes)) {
            throw new ReplyTooLongException(NO_REPLY + " (memory-limit)");
        }
        if (bytes % MACHINE_STEP_BYTES < ReplyBuffer.WATCHED_BYTES && bytes > Machine.availableBytes()) {
            noteRefusal();
            throw new ReplyTooLongException(NO_REPLY);
        }
        // the client does not get the replies that its script reads
        if (ofScript == null && call.caller() instanceof ClientSession client && client.replies().closeIfOverLimit(bytes, !spilled)) {
            if (phase != Phase.CHANGED_DATA) {
                noteRefusal();
            }
            throw new ReplyTooLongException("ERR the client is closed");
        }
    }

    /** Moves the replies to disk if they come close to the reserve, and returns whether they are there. */
    private boolean spill(ReplyBuffer replies) {
        if (replySpill == null && budget.roomBytes() < REPLY_STEP_BYTES + unseenBytes()) {
            advanceTo(Phase.REPEATABLE);
            replySpill = services.spills().openForClient(replies.size());
        }
        MappedSpill spill = replySpill;
        return spill != null && replies.spill(chunk -> services.spills().copyReply(chunk, spill, call.caller().profile()::spilled));
    }

    /** Whether the unit may take so many further bytes. It may use what it has reserved. */
    boolean fits(long bytes) {
        return fits(MemoryConsumer.REQUEST, bytes);
    }

    /** @param consumer what the unit counts as before its first write */
    private boolean fits(MemoryConsumer consumer, long bytes) {
        long all = bytes + unseenBytes();
        if (budget.roomBytes(consumer) < all) {
            cleanup.releasePages();
        }
        return wrote() ? !outgrowsReserve(all) : budget.request(consumer, all - reservedBytes) == Grant.NOW;
    }

    /** Garbage must not end a unit halfway. */
    private boolean lacks(long bytes) {
        return lacks(MemoryConsumer.REQUEST, bytes, wrote());
    }

    private boolean lacks(MemoryConsumer consumer, long bytes, boolean collectFirst) {
        boolean lacks = (!collectFirst || reclaimFor(bytes)) && !fits(consumer, bytes);
        if (lacks) {
            // a claim counts the free memory beside the reserve
            noteLack(bytes + unseenBytes() + budget.limit().freeBytesFor(consumer) - budget.limit().reserveBytes());
            noteRefusal();
        }
        return lacks;
    }

    /** The buffers of other consumers do not count against the unit, because they give way afterwards. */
    private boolean outgrowsReserve(long bytes) {
        // the last resort: a GC pause under the unit's locks is better than an end halfway because of garbage
        boolean usedUp = budget.request(MemoryConsumer.ATOMIC, bytes) != Grant.NOW && !budget.tryReclaim(MemoryConsumer.ATOMIC, bytes);
        long nowBytes = budget.ledger().unyieldingBytes();
        baseBytes = baseBytes == 0 ? nowBytes : baseBytes;
        // consumers ask a little ahead of their need
        return usedUp && (nowBytes - baseBytes + bytes > budget.limit().unitBytes() + 2 * STEP_BYTES
                || budget.request(MemoryConsumer.UNCLAIMED, bytes - budget.limit().programBytes()) != Grant.NOW);
    }

    /** What the budget does not see: the later copy of the effects in the log, and the unit's buffers unless the process is measured. */
    private long unseenBytes() {
        long effects = call.effects().bytes();
        long replies = replySpill != null ? 0 : call.reply().buffer().size() + (ofScript == null ? 0 : ofScript.reply().buffer().size());
        return budget.ledger().isMeasured() ? effects : 2 * effects + replies;
    }

    private void noteRefusal() {
        advanceTo(Phase.REPEATABLE);
        refused = true;
        refusals++;
    }

    /** No limit refuses a change from a file or a primary, because the copies would then differ. */
    private boolean applies() {
        return budget.isLimited() && !call.caller().trusted();
    }

    private NodeCall running() {
        return ofScript == null ? call : ofScript;
    }

    private Forecast forecast() {
        if (forecast == null) {
            forecast = new Forecast(call, services);
        }
        return forecast;
    }
}
