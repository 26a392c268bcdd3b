package io.granary.node.slotmigration;

import io.granary.gossip.NodeView;
import io.granary.gossip.OperatorRequest;
import io.granary.node.changes.CompressionEntry;
import io.granary.node.client.ClientSession;
import io.granary.node.condition.ClientDelays.PausePurpose;
import io.granary.node.condition.OwnChanges;
import io.granary.node.network.NodeConnection;
import io.granary.node.network.StreamSource;
import io.granary.node.process.Grant;
import io.granary.node.replay.StreamException;
import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.keyspace.HeldLongException;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.granary.slots.memory.MemoryExhaustedException;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The target's part of one slot migration. This node applies the data as its own changes, so its replicas get the data, too.
 * Clients do not see the data, because this node does not own the slots yet.
 *
 * <p>When the data is complete, the source may grant the slots at any time. From then on this node keeps the data even without a
 * connection, and asks the source now and then whether the migration still exists. If the migration ends in any other way, this
 * node removes the data. If further bytes arrive instead of the grant, the source has let its writes go on, and the stream continues.
 */
final class Import implements StreamSource {

    /** How long the disk may take before the source pauses its writes. */
    private static final long DISK_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);
    private static final String REPLICAS_BEHIND = "The replicas of the target are too far behind";
    private static final String NOT_SAFE = "The data are not safe at the target in time: check its disk and its replicas";
    static final String CONNECTION_LOST = "Connection lost to source";
    static final String NO_PRIMARY = "This node is no primary any more";
    private static final String OUT_OF_MEMORY = "Ran out of memory (OOM) during slot import";
    private static final String NO_ROOM = OUT_OF_MEMORY
            + ": the keys do not fit into maxmemory or the memory limit. Add memory, or move fewer slots";
    /** The commands without keys that the stream may contain. */
    private static final Set<String> ADMITTED = Set.of("MULTI", "EXEC", "SELECT", StandaloneDatabases.SELECT);
    private static final long ASK_NANOS = TimeUnit.MILLISECONDS.toNanos(300);

    /** The progress of the migration. Each phase can end it except CLAIMING, which only the gossip machine's answer ends. */
    private enum Phase { PREPARING, RECEIVING, COMPLETE, READY, CLAIMING, OVER }

    private final MigrationServices services;
    private final HandOverSteps steps;
    private final MigrationSettings settings;
    private final ImportedSlots slots;
    private final Workers workers;
    private final Workers handOvers;
    private final MigrationJob job;
    private final ExpectedKeys expected = new ExpectedKeys();
    private final ImportMemory memory;
    private final RecordImporter arriving;
    private final ImportThrottle throttle;

    /** Whether the stream has changed a key. Empty slots need no room. Used on the connection's event loop. */
    private boolean changed;
    /** The ends of the log before and after the last question to the replicas. Used on the connection's event loop. */
    private long beforeQuestion;
    private long afterQuestion;

    // Changed with the monitor held.
    private volatile Phase phase = Phase.PREPARING;
    private @Nullable String doomed;
    /** Whether {@link #prepare} or {@link #becomeReady} runs. The data is removed afterwards, because a new import could begin then. */
    private boolean preparing = true;
    /** Whether the migration has failed, and the removal of its data has not begun. */
    private boolean uncleaned;
    /** Why the migration has failed; empty if it has not. */
    private volatile String failure = "";
    private volatile @Nullable Channel channel;
    private volatile boolean claimed;
    private volatile boolean cancelled;
    /** Whether the gossip machine has accepted the import. If not, any data in these slots belongs to another migration. */
    private volatile boolean prepared;
    private volatile long heardNanos;
    private volatile long askedNanos;
    /** Why the source has not answered the last question. The log tells each reason once. */
    private volatile String unanswered = "";

    Import(
            MigrationServices services, HandOverSteps steps, MigrationSettings settings, ImportedSlots slots,
            Workers workers, Workers handOvers, MigrationJob job) {
        this.services = services;
        this.steps = steps;
        this.settings = settings;
        this.slots = slots;
        this.workers = workers;
        this.handOvers = handOvers;
        this.job = job;
        memory = new ImportMemory(services.memory(), services.condition().budget());
        arriving = new RecordImporter(services.keyspace(), services.propagation(), job.slots(),
                () -> current() && !services.condition().halted(), this::allocate,
                fault -> services.faults().fatal("slots that arrive", fault));
        throttle = new ImportThrottle(services, settings);
        heardNanos = services.clock().nanos();
        askedNanos = heardNanos;
    }

    MigrationJob job() {
        return job;
    }

    // ---- the beginning, on a thread of its own

    /** Prepares the slots for the data. Returns the error to reply, or null on success. */
    @Nullable String prepare() {
        try {
            awaitEpoch();
            prepared = true;
            slots.begin(job.plan());
            return null;
        } catch (HandOverSteps.Refused refused) {
            fail(refused.text());
            return refused.text();
        } finally {
            endPreparing();
        }
    }

    private long awaitEpoch() throws HandOverSteps.Refused {
        long began = services.clock().nanos();
        return steps.prepare(job.plan(), () -> phase != Phase.OVER && services.clock().nanos() - began < settings.patienceNanos());
    }

    private synchronized void endPreparing() {
        preparing = false;
        cleanUpWhenSafe();
    }

    /** Takes the connection over, on its event loop. Returns false if the migration has ended meanwhile. */
    boolean receive(ClientSession session, boolean compressed) {
        synchronized (this) {
            if (phase != Phase.PREPARING) {
                return false;
            }
            channel = session.channel();
            phase = Phase.RECEIVING;
        }
        heardNanos = services.clock().nanos();
        services.connector().takeOver(session, this, compressed);
        job.reach(JobState.RECEIVING_SNAPSHOT, services.clock().unixMs());
        return true;
    }

    /**
     * Ends the migration if its connection was not taken over. The connection may have closed after this node was ready to answer, and
     * before its event loop came to the answer. No other event would tell this class then.
     */
    void requireConnection() {
        if (phase == Phase.PREPARING) {
            fail(CONNECTION_LOST);
        }
    }

    // ---- the stream, on the connection's event loop

    @Override
    public OwnChanges changes() {
        return services.changes();
    }

    @Override
    public boolean waits() {
        return phase == Phase.RECEIVING && (memory.waits() || throttle.waits());
    }

    @Override
    public boolean takes() {
        heardNanos = services.clock().nanos();
        synchronized (this) {
            if (phase == Phase.READY) {
                phase = Phase.RECEIVING;
            }
        }
        if (changed && !memory.admits(0)) {
            fail(NO_ROOM);
        }
        return phase == Phase.RECEIVING;
    }

    @Override
    public void readApplied() {
        if (services.propagation().active()) {
            services.propagation().wake();
        }
    }

    @Override
    public boolean current() {
        return phase == Phase.RECEIVING && !services.condition().replica() && !services.condition().delays().paused(PausePurpose.SHUTDOWN);
    }

    @Override
    public boolean admits(Command<?> command, int slot) {
        changed |= slot >= 0;
        // The replica would be disconnected, just before the source deletes its copy. The next move knows the level of the replica.
        if (command.level() != FeatureLevel.REDIS && !services.replicas().level().includes(command.level())) {
            fail("A replica of the target does not know the command '" + command.fullName().toLowerCase(Locale.ROOT)
                    + "'. Repeat the move, or upgrade the replica");
            return false;
        }
        // The changes of a standalone server include its messages. They have no subscribers here yet.
        boolean message = command.is(CommandFlag.PUBSUB) && command.is(CommandFlag.MAY_REPLICATE);
        return slot >= 0
                ? (command.is(CommandFlag.WRITE) || message) && job.slots().contains(slot)
                : ADMITTED.contains(command.name());
    }

    @Override
    public void applied(MemorySegment bytes, long from, long length, int database) {
        // the changes are already in this node's own replication log
    }

    @Override
    public void erred(String command, String error) {
        fail("Failed to process command '" + command + "' during slot migration: " + error);
    }

    @Override
    public boolean asks(Request request) {
        return request.is(0, "COMPRESSION") || (request.is(0, "CLUSTER") && request.count() > 2 && request.is(1, "SYNCSLOTS"));
    }

    @Override
    public long asked(Request request) throws StreamException {
        try {
            if (request.is(0, "COMPRESSION")) {
                // otherwise the slots have to fit uncompressed
                if (services.configuration().flag("compression").value()) {
                    compress(request);
                }
                return 0;
            }
            if (request.is(2, "RECORDS")) {
                if (!memory.admits(request.length(request.count() - 1))) {
                    fail(NO_ROOM);
                    throw StreamException.superseded();
                }
                long nowMs = services.clock().unixMs();
                return arriving.take(
                        request, new LastUse(services.memory().policy(), services.keyspace().groups(), settings.decayMinutes(), nowMs));
            }
            // BYTES has the size of the slots as they are stored, and uncompressed
            int at = services.configuration().flag("compression").value() ? 3 : 4;
            if (request.is(2, "BYTES") && request.count() == 5 && Arguments.isInteger(request, at)) {
                if (memory.isFutile(Arguments.integer(request, at))) {
                    fail(NO_ROOM);
                    throw StreamException.superseded();
                }
                return 0;
            }
            if (request.is(2, "KEYS")) {
                expected.take(request, job.slots(), services.keyspace(), bytes -> services.memory().request(bytes) == Grant.NOW);
                return 0;
            }
        } catch (MemoryExhaustedException _) {
            fail(OUT_OF_MEMORY);
            throw StreamException.superseded();
        }
        job.heard(services.clock().unixMs());
        if (request.is(2, "SYNC")) {
            job.reach(JobState.WAITING_FOR_PAUSED, services.clock().unixMs());
            // later rounds only bring what clients have just written
            boolean firstRound = request.count() > 3 && request.is(3, "0");
            whenSafe(firstRound, () -> answer("+SYNCED " + steps.view().myself().configEpoch()));
        } else if (request.is(2, "END")) {
            synchronized (this) {
                if (phase == Phase.RECEIVING) {
                    phase = Phase.COMPLETE;
                }
            }
            whenSafe(false, () -> handOvers.run(this::becomeReady));
        } else {
            throw StreamException.unreadable("an unknown question");
        }
        return 0;
    }

    private void compress(Request request) throws StreamException {
        try {
            CompressionEntry entry = CompressionEntry.parse(request);
            if (!job.slots().containsAll(entry.slots())) {
                throw StreamException.unreadable("the dictionary of a slot that does not belong here");
            }
            if (entry.applyIf(this::current, services.keyspace(), services.propagation())) {
                return;
            }
        } catch (CommandException refusal) {
            fail("The target cannot compress the slots: " + refusal.text());
        } catch (HeldLongException _) {
            fail("A script is busy at the target");
        }
        throw StreamException.superseded();
    }

    private Grant allocate(long bytes) {
        Grant grant = memory.allocate(bytes);
        if (grant == Grant.NEVER) {
            fail(NO_ROOM);
        }
        return grant;
    }

    @Override
    public void ended(String reason) {
        arriving.close();
        memory.close();
        if (phase == Phase.RECEIVING || phase == Phase.COMPLETE) {
            fail(CONNECTION_LOST + " (" + reason
                    + "). Check CLUSTER GETSLOTMIGRATIONS on the source node for more information.");
        }
    }

    /**
     * Runs a task when the changes that were applied so far are safe: the source deletes its copy of the data afterwards. All online
     * replicas have to have them, and the append-only file.
     *
     * @param onDisk whether an fsync has to follow. A power failure may take back the last second of writes, but not data that the source
     *     has had for long
     */
    private void whenSafe(boolean onDisk, Runnable then) {
        if (!services.propagation().active()) {
            then.run();
            return;
        }
        // The question extends the log. If each round waited for the last question, each would wait for an fsync, and none would be quick.
        long end = services.replicas().offset();
        long offset = end == afterQuestion ? beforeQuestion : end;
        if (!services.replicas().acknowledgements().allReached(offset) || !services.gate().get().makeSafe(offset)) {
            services.replicas().acknowledgements().ask();
            beforeQuestion = offset;
            afterQuestion = services.replicas().offset();
        }
        awaitSafe(offset, onDisk, services.clock().nanos(), then);
    }

    private void awaitSafe(long offset, boolean onDisk, long sinceNanos, Runnable then) {
        Channel open = channel;
        boolean replicated = services.replicas().acknowledgements().allReached(offset);
        long limitNanos = replicated ? Math.min(DISK_NANOS_MAX, settings.patienceNanos()) : settings.patienceNanos();
        if (replicated && services.gate().get().makeSafe(offset) && (!onDisk || services.durable().test(offset))) {
            then.run();
        } else if (services.clock().nanos() - sinceNanos > limitNanos) {
            fail(replicated ? NOT_SAFE : REPLICAS_BEHIND);
        } else if (phase != Phase.OVER && open != null) {
            open.eventLoop().schedule(() -> awaitSafe(offset, onDisk, sinceNanos, then), 1, TimeUnit.MILLISECONDS);
        }
    }

    private void answer(String line) {
        Channel open = channel;
        if (open != null) {
            open.writeAndFlush(ByteBufUtil.writeAscii(open.alloc(), line + "\r\n"));
        }
    }

    private void becomeReady() {
        synchronized (this) {
            if (phase != Phase.COMPLETE) {
                return;
            }
            // after the clean-up, this step would make the gossip machine remember the import for ever
            preparing = true;
        }
        long epoch;
        try {
            epoch = awaitEpoch();
            synchronized (this) {
                if (phase != Phase.COMPLETE) {
                    return;
                }
                phase = Phase.READY;
            }
            job.reach(JobState.FAILOVER_REQUESTED, services.clock().unixMs());
            askedNanos = services.clock().nanos();
        } catch (HandOverSteps.Refused refused) {
            fail(refused.text());
            return;
        } finally {
            endPreparing();
        }
        // last, because the source may then end the data a second time
        answer("+READY " + epoch);
    }

    // ---- the end

    /** Claims the slots that the source has granted. Returns the error to reply, or null. Runs on its own thread. */
    @Nullable String claim(OperatorRequest.ClaimSlots granted) {
        synchronized (this) {
            if (phase != Phase.READY) {
                return phase == Phase.OVER && claimed ? null
                        : phase == Phase.OVER ? "NOCLAIM " + failure : "TRYAGAIN the move is not complete";
            }
            phase = Phase.CLAIMING;
        }
        job.reach(JobState.FAILOVER_GRANTED, services.clock().unixMs());
        // nothing may remove the keys between the last check and the claim
        services.condition().delays().hold(job.name(), job.slots());
        try {
            services.barrier().await(job.slots());
            return claimNow(granted);
        } finally {
            services.condition().delays().release(job.name());
        }
    }

    private @Nullable String claimNow(OperatorRequest.ClaimSlots granted) {
        String refusal = doomed();
        if (refusal == null) {
            try {
                steps.claim(granted);
                succeed();
                return null;
            } catch (HandOverSteps.Refused refused) {
                refusal = refused.text();
                if (!refused.forGood()) {
                    phase = Phase.READY;
                    return refusal;
                }
            }
        }
        phase = Phase.READY;
        fail(refusal);
        return "NOCLAIM " + refusal;
    }

    private synchronized @Nullable String doomed() {
        return doomed;
    }

    private void succeed() {
        synchronized (this) {
            claimed = true;
            phase = Phase.OVER;
        }
        slots.keep(job.plan());
        if (job.end(JobState.SUCCESS, "", services.clock().unixMs())) {
            services.log().notice("Slot migration " + job + " finished. State: success, Message: none");
        }
        close();
    }

    /**
     * Ends the migration and starts to remove its data. While the slots are being claimed, the failure waits for the result of the
     * claim. From any thread.
     */
    void fail(String why) {
        synchronized (this) {
            if (phase == Phase.CLAIMING) {
                doomed = why;
                return;
            }
            if (phase == Phase.OVER) {
                return;
            }
            phase = Phase.OVER;
            failure = why;
            uncleaned = true;
        }
        job.explain(why);
        job.reach(JobState.CLEANING_UP, services.clock().unixMs());
        cleanUpWhenSafe();
    }

    /** Why the migration has failed; empty if it has not. */
    String failure() {
        return failure;
    }

    /** Ends the migration because an operator wants it. Returns false if it ends already, or if this node is claiming the slots. */
    synchronized boolean cancel() {
        if (phase == Phase.CLAIMING || phase == Phase.OVER) {
            return false;
        }
        cancelled = true;
        fail("user request");
        return true;
    }

    /**
     * Removes the data of a failed migration, but not while the node shuts down. Then the import stays in the nodes file for the
     * next start, because the last save may contain its data.
     */
    private synchronized void cleanUpWhenSafe() {
        if (uncleaned && !preparing && !services.condition().delays().paused(PausePurpose.SHUTDOWN)) {
            uncleaned = false;
            workers.run(this::cleanUp);
        }
    }

    private void cleanUp() {
        close();
        if (prepared) {
            slots.remove(job.plan());
        } else {
            // the gossip machine remembers the import if no majority has answered in time
            slots.forget(job.name());
        }
        JobState last = cancelled ? JobState.CANCELLED : JobState.FAILED;
        if (job.end(last, failure, services.clock().unixMs())) {
            services.log().warning("Slot migration " + job + " finished. State: " + last.text() + ", Message: " + failure);
        }
    }

    private void close() {
        Channel open = channel;
        if (open != null) {
            open.close();
        }
    }

    // ---- as time goes by

    /** Checks whether the migration can still succeed. Called now and then. */
    void look() {
        cleanUpWhenSafe();
        if (phase == Phase.OVER || phase == Phase.CLAIMING) {
            return;
        }
        if (!steps.view().myself().isPrimary()) {
            fail(NO_PRIMARY);
            return;
        }
        NodeView owner = steps.owner(job.slots());
        if (owner != null && !owner.id().equals(job.plan().source())) {
            fail("Slots are no longer owned by source node");
        } else if (phase == Phase.READY && services.clock().nanos() - askedNanos > ASK_NANOS) {
            // the connection proves nothing: it stays open if the source has lost its power
            askedNanos = services.clock().nanos();
            workers.run(this::askSource);
        } else if ((phase == Phase.RECEIVING || phase == Phase.PREPARING)
                && services.clock().nanos() - heardNanos > settings.patienceNanos()) {
            fail(throttle.replicasLag() ? REPLICAS_BEHIND : throttle.fileLags()
                    ? NOT_SAFE : "Timed out after too long with no interaction");
        }
    }

    /** Asks the source whether it knows the migration. If not, the source has not granted the slots and never will. */
    private void askSource() {
        NodeView source = steps.view().node(job.plan().source());
        if (source == null) {
            return;
        }
        try (NodeConnection connection = services.nodes().open(source)) {
            String answer = connection.order("CLUSTER", "SYNCSLOTS", "STATUS", "NAME", job.name());
            job.heard(services.clock().unixMs());
            if (answer.equals("UNKNOWN")) {
                fail("The source has given the move up");
            }
        } catch (IOException failed) {
            // the source may come back, and may have granted the slots
            String reason = String.valueOf(failed.getMessage());
            if (!reason.equals(unanswered)) {
                unanswered = reason;
                services.log().notice("Slot migration " + job + ": the source could not be asked whether it goes on: " + reason);
            }
        }
    }
}
