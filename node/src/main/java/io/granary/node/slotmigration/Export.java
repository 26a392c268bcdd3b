package io.granary.node.slotmigration;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.node.changes.CompressionEntry;
import io.granary.node.network.ConnectionCompressor;
import io.granary.node.network.Login;
import io.granary.node.network.NodeConnection;
import io.granary.node.snapshot.Pace;
import io.granary.persistence.codec.Codec;
import io.granary.resp.Frame;
import io.granary.resp.RequestEncoder;
import io.granary.slots.SlotSet;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.keyspace.Compression;
import io.granary.slots.keyspace.SnapshotWalk;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The source's part of one slot migration: it sends requests to the target until the target owns the slots. Runs on its own thread.
 *
 * <pre>
 * CODEC                    with repl-compression: both nodes agree on a codec for all requests after BEGIN
 * BEGIN                    the target prepares to claim the slots, and removes any keys that it has in them
 * BYTES                    the memory usage of the slots, so that a cache evicts nothing for slots that cannot fit
 * COMPRESSION SLOTS ...    the dictionaries of compressed slots
 * RECORDS ... SET ...      the snapshot ({@link PackedRecords}), and the changes of the slots
 * SYNC, several times      the target and its replicas have applied everything before this; the target answers with its epoch, and
 *                          the source tells a majority in which epoch the grant will be made
 *   writes to the slots are paused from here on
 * END                      the last change was sent; the target answers READY when it has all data, with the epoch for its claim
 *   the slots are granted  ({@link GrantPoller}): from here on only the target's answer, or its failure, decides
 * COMMIT                   the target claims the slots
 * </pre>
 *
 * If the target or the majority is late, the writes go on, and the source begins again at SYNC: the target keeps its copy. Any other
 * failure before the grant ends the migration here. The target then loses the connection and removes the data.
 */
final class Export implements Runnable {

    static final String NOT_OWNED = "Slots are no longer owned by myself";

    /**
     * If fewer bytes than this wait to be sent, and the last SYNC was answered within the time below, writes are paused for the
     * hand-over.
     */
    private static final long NEARLY_EVEN_BYTES = 32 * 1024;
    private static final long NEARLY_EVEN_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    /**
     * If answers keep taking longer, because the network or the machine is slow, more time is allowed after every so many rounds. More
     * rounds would not make the pause shorter.
     */
    private static final int PATIENT_ROUNDS = 8;
    private static final int ROUNDS_MAX = 500;

    /** How long writes may wait for the target's answer to END. The time doubles with each try, so that slow machines succeed, too. */
    private static final int PAUSE_MS_FIRST = 1000;
    private static final int PAUSE_MS_MAX = 8000;
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** The size of the first turn, in bytes, and of each turn if a delay per key is configured ({@link #slowDown}). */
    private static final int SMALL_TURN_BYTES = 1024;

    private static final long TURN_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    /** How long the hand-over waits for running MIGRATE commands while writes to the slots are paused. */
    private static final long TRANSFERS_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long LIFE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** How long the target may take to tell why it has closed the connection. */
    private static final int REASON_MS_MAX = 2000;

    private final MigrationServices services;
    private final HandOverSteps steps;
    private final MigrationSettings settings;
    private final GrantPoller grants;
    private final Workers handOvers;
    private final MigrationJob job;
    /** Null for the login of this node. */
    private final @Nullable Login login;

    /** Null if the stream is plain. */
    private @Nullable ConnectionCompressor compressor;
    private long lifeShownNanos;
    /** The dictionary of the first slot when the target last got the dictionaries. */
    private byte @Nullable [] sentDictionary;
    private int pauseMs = PAUSE_MS_FIRST;
    /** The answers to SYNC that have taken too long. */
    private int slowRounds;
    /** When the first try of the hand-over has failed, in nanoseconds of the clock; 0 if none has. */
    private long lateSinceNanos;
    private String lateReason = "";
    /** Why the migration has to end if the grant is refused. Guarded by the monitor. */
    private @Nullable String doomed;
    /** Whether the connection had ended before this thread closed it. */
    private boolean hungUp;
    private volatile @Nullable NodeConnection connection;
    private volatile @Nullable SlotExportQueue queue;
    private volatile @Nullable End givenUp;
    private volatile boolean granted;
    /** Whether a thread runs this migration. Until then, it waits for earlier ones, and no thread notices its end. */
    private volatile boolean begun;
    /** Since when this thread has been waiting for the other node, in nanoseconds of the clock; 0 if it is not waiting. */
    private volatile long waitsSinceNanos;

    Export(
            MigrationServices services, HandOverSteps steps, MigrationSettings settings, GrantPoller grants, Workers handOvers,
            MigrationJob job, @Nullable Login login) {
        this.login = login;
        this.services = services;
        this.steps = steps;
        this.settings = settings;
        this.grants = grants;
        this.handOvers = handOvers;
        this.job = job;
    }

    MigrationJob job() {
        return job;
    }

    // ---- from any thread

    /** The memory of what waits to be sent. */
    long memoryBytes() {
        SlotExportQueue now = queue;
        return now == null ? 0 : now.memoryBytes();
    }

    /** Ends the migration. Returns false if it ends already, or if the slots are already granted. */
    boolean giveUp(JobState state, String why) {
        End last = new End(state, why);
        synchronized (this) {
            if (granted && state == JobState.FAILED) {
                doomed = why;
            }
            if (granted || givenUp != null || job.state().isFinal()) {
                return false;
            }
            givenUp = last;
        }
        if (!begun) {
            end(last);
        }
        disconnect();
        return true;
    }

    private void disconnect() {
        NodeConnection open = connection;
        if (open != null) {
            open.close();
        }
    }

    /** Checks whether the migration can still succeed. Called now and then. */
    void look() {
        long since = waitsSinceNanos;
        if (granted || givenUp != null || job.state().isFinal()) {
            return;
        }
        if (!steps.owns(job.slots())) {
            giveUp(JobState.FAILED, NOT_OWNED);
        } else if (since != 0 && services.clock().nanos() - since > settings.patienceNanos()) {
            giveUp(JobState.FAILED, "Timed out after too long with no interaction");
        }
    }

    // ---- the script

    @Override
    public void run() {
        begun = true;
        try {
            copy();
        } catch (ExecutionException handOver) {
            Throwable cause = handOver.getCause();
            failed(cause == null ? handOver : cause);
        } catch (Exception | Error failure) {
            failed(failure);
        } finally {
            releaseWrites();
        }
    }

    private void releaseWrites() {
        services.condition().delays().release(job.name());
        job.writesGoOn(services.clock().nanos());
    }

    private void failed(Throwable cause) {
        // writes must not wait while the target is asked for its reason
        releaseWrites();
        switch (cause) {
            case GivenUp given -> end(given.end);
            case HandOverSteps.Refused refused -> end(new End(JobState.FAILED, refused.text()));
            case IOException failure -> end(new End(JobState.FAILED, lost(failure)));
            case InterruptedException _ -> end(new End(JobState.FAILED, "the node ends"));
            default -> {
                end(new End(JobState.FAILED, "an internal fault: " + cause));
                services.faults().report("a move of slots", cause);
            }
        }
    }

    /** The reason why a migration ends before the slots are granted, and its final state. */
    private record End(JobState state, String why) {}

    /** Thrown when this thread finds that the migration was cancelled or has failed. */
    private static final class GivenUp extends Exception {

        private static final long serialVersionUID = 1L;
        private final transient End end;

        GivenUp(End end) {
            super(end.why, null, false, false);
            this.end = end;
        }
    }

    private void end(End found) {
        End first = givenUp;
        End last = first == null ? found : first;
        if (job.end(last.state, last.why, services.clock().unixMs())) {
            services.log().warning(
                    "Slot migration " + job + " finished. State: " + last.state.text() + ", Message: " + last.why);
        }
    }

    private String lost(IOException failure) {
        String refusal = failure instanceof NodeConnection.Refusal ? failure.getMessage()
                : hungUp && givenUp == null ? reasonOfTarget() : null;
        return refusal != null ? "The target refuses: " + refusal
                : "Connection lost to target (" + failure.getMessage()
                        + "). Check CLUSTER GETSLOTMIGRATIONS on the target node for more information.";
    }

    /**
     * Why the target has closed the connection; null if it does not tell. An error on that connection could be lost, because the target
     * closes it while data still arrives.
     */
    private @Nullable String reasonOfTarget() {
        NodeView target = steps.view().node(job.plan().target());
        if (target == null) {
            return null;
        }
        try (NodeConnection asking = services.nodes().openAs(target, login)) {
            String status = asking.order(REASON_MS_MAX, "CLUSTER", "SYNCSLOTS", "STATUS", "NAME", job.name());
            boolean refused = status.startsWith(SlotMigrations.FAILED)
                    && !status.startsWith(SlotMigrations.FAILED + Import.CONNECTION_LOST);
            return refused ? status.substring(SlotMigrations.FAILED.length()) : null;
        } catch (IOException _) {
            return null;   // the lost connection is the reason then
        }
    }

    private void reach(JobState state) throws GivenUp {
        requireGoingOn();
        if (job.state() != state) {
            services.log().notice("Slot migration " + job + " state transition: " + job.state().text() + " -> "
                    + state.text());
            job.reach(state, services.clock().unixMs());
        }
    }

    private void requireGoingOn() throws GivenUp {
        End first = givenUp;
        if (first != null) {
            throw new GivenUp(first);
        }
    }

    private void copy()
            throws GivenUp, HandOverSteps.Refused, ExecutionException, IOException, InterruptedException {
        reach(JobState.CONNECTING);
        NodeView target = steps.view().node(job.plan().target());
        if (target == null) {
            throw new GivenUp(new End(JobState.FAILED, "The target is not known any more"));
        }
        try (NodeConnection open = services.nodes().openAs(target, login)) {
            connection = open;
            Codec codec = commonCodec(open);
            if (codec != null) {
                services.log().notice("Slot migration " + job + " is compressed with " + codec.word());
            }
            reach(JobState.READING_ESTABLISH_RESPONSE);
            FeatureLevel level = level(patiently(() -> open.order(settings.patienceMs(), begin(codec != null))));
            // a server that this cluster follows may have renewed a key that has expired here
            boolean sendsExpired = services.keyspace().hasCopy();
            SlotExportQueue outflow = new SlotExportQueue(
                    services.allocator().get(), settings::outputBytes, services.replicas().spools(),
                    new LastUse(services.memory().policy(), services.keyspace().groups(), settings.decayMinutes(),
                            services.clock().unixMs()),
                    sendsExpired, level, services.keyspace().newTrees());
            queue = outflow;
            try (ConnectionCompressor compressing = codec == null ? null : ConnectionCompressor.of(codec)) {
                compressor = compressing;
                stream(open, outflow);
            } finally {
                hungUp = !open.isOpen();
                services.propagation().leave(outflow, services.keyspace());
                outflow.close();
                job.waiting(0);
            }
        } finally {
            connection = null;
        }
    }

    private @Nullable Codec commonCodec(NodeConnection open) throws IOException {
        Codec own = settings.codec();
        if (own == null) {
            return null;
        }
        try {
            return Codec.common(own, Codec.named(patiently(() -> open.order(settings.patienceMs(), "CLUSTER", "SYNCSLOTS", "CODEC"))));
        } catch (NodeConnection.Refusal _) {
            // version 0.6.0 does not know the request, and BEGIN reports any other reason
            return null;
        }
    }

    private String[] begin(boolean compressed) {
        List<String> words = new ArrayList<>(List.of(
                "CLUSTER", "SYNCSLOTS", "BEGIN", "SOURCE", job.plan().source().hex(), "NAME", job.name()));
        if (IntStream.range(0, StandaloneDatabases.SERVERS).anyMatch(this::movesKeysOf)) {
            words.addAll(List.of("LEVEL", Integer.toString(FeatureLevel.V0_6_0.number())));
        }
        if (compressed) {
            words.add("COMPRESSED");
        }
        words.add("SLOTSRANGE");
        words.addAll(SlotRanges.words(job.slots()));
        return words.toArray(String[]::new);
    }

    /** What the target and all its replicas understand, according to its answer to BEGIN. */
    private static FeatureLevel level(String answer) throws IOException {
        return answer.startsWith(SyncSlots.BEGUN) ? FeatureLevel.of((int) number(answer, SyncSlots.BEGUN)) : FeatureLevel.REDIS;
    }

    private boolean movesKeysOf(int standaloneServer) {
        return job.slots().contains(StandaloneDatabases.slotOfServer(standaloneServer))
                && services.keyspace().sizeOfServer(StandaloneDatabases.firstOfServer(standaloneServer)) > 0;
    }

    private void stream(NodeConnection open, SlotExportQueue outflow)
            throws GivenUp, HandOverSteps.Refused, ExecutionException, IOException, InterruptedException {
        if (outflow.level().includes(FeatureLevel.V0_7_0)) {
            long bytes = IntStream.of(job.slots().toArray()).mapToLong(services.keyspace()::bytesOfSlot).sum();
            long saved = IntStream.of(job.slots().toArray()).mapToLong(services.keyspace()::savedBytesOfSlot).sum();
            outflow.append(RequestEncoder.encode("CLUSTER", "SYNCSLOTS", "BYTES", Long.toString(bytes), Long.toString(bytes + saved)));
        }
        snapshot(open, outflow);
        reach(JobState.REPLICATING);
        catchUp(open, outflow);
        reach(JobState.WAITING_TO_PAUSE);
        while (!grants.tryTurn()) {
            showLife(open, outflow);
            LockSupport.parkNanos(TURN_POLL_NANOS);
        }
        try {
            while (!announce(open, outflow) || !handOverPromptly(open, outflow)) {
                LockSupport.parkNanos(RETRY_NANOS);
            }
        } finally {
            grants.endTurn();
        }
    }

    /** Tells a majority of the grant while writes go on. Returns false if this has to be repeated. */
    private boolean announce(NodeConnection open, SlotExportQueue outflow) throws GivenUp, HandOverSteps.Refused, IOException {
        long epoch = catchUp(open, outflow);
        if (epoch <= steps.view().myself().configEpoch()) {
            // This node has got a new epoch during the copy. END makes the target take a greater one.
            return true;
        }
        try {
            steps.announce(job.plan(), epoch);
        } catch (HandOverSteps.Refused refused) {
            postpone(refused);
            return false;
        }
        catchUp(open, outflow);
        return true;
    }

    private void postpone(HandOverSteps.Refused refused) throws GivenUp, HandOverSteps.Refused {
        if (!refused.passes()) {
            throw refused;
        }
        postpone(refused.text());
    }

    /** Lets the writes go on until the next try. Gives up if the tries have taken {@code repl-timeout}. */
    private void postpone(String reason) throws GivenUp {
        if (job.state() == JobState.FAILOVER_PAUSED) {
            releaseWrites();
            pauseMs = Math.min(2 * pauseMs, PAUSE_MS_MAX);
        }
        if (lateSinceNanos == 0) {
            lateSinceNanos = services.clock().nanos() | 1;
        } else if (services.clock().nanos() - lateSinceNanos > settings.patienceNanos()) {
            throw new GivenUp(new End(JobState.FAILED, reason));
        }
        reach(JobState.WAITING_TO_PAUSE);
        if (!reason.equals(lateReason)) {
            lateReason = reason;
            services.log().notice("Slot migration " + job + " keeps its copy, and tries again: " + reason);
        }
    }

    private void snapshot(NodeConnection open, SlotExportQueue outflow) throws GivenUp, IOException, InterruptedException {
        reach(JobState.WAITING_TO_SNAPSHOT);
        SnapshotWalk walk = services.keyspace().snapshotSlotBySlot(job.slots(), outflow);
        while (!services.snapshots().lend(() -> giveUp(JobState.FAILED, "Another snapshot had to begin"))) {
            showLife(open, outflow);
            LockSupport.parkNanos(TURN_POLL_NANOS);
        }
        try {
            reach(JobState.SNAPSHOTTING);
            walk.begin(() -> services.propagation().follow(outflow));
            try {
                sendDictionaries(outflow);
                Pace pace = services.snapshots().pace(Pace.Purpose.MOVE);
                int bytes = SMALL_TURN_BYTES;
                boolean more = true;
                while (more) {
                    // a new dictionary applies to all slots
                    if (services.keyspace().compression().dictionary(job.slots().next(0)) != sentDictionary) {
                        sendDictionaries(outflow);
                    }
                    more = walk.step(settings.keyDelayMicros() > 0 ? SMALL_TURN_BYTES : bytes);
                    pace.turned();
                    drain(open, outflow);
                    int keys = outflow.takeShown();
                    job.copied(outflow.slotsReached(), keys);
                    slowDown(keys);
                    bytes = more ? pace.rest() : 0;
                }
            } finally {
                walk.abort();
            }
        } finally {
            services.snapshots().handBack();
        }
    }

    /** A target with a Redis or Valkey replica stores the values uncompressed, and refuses the slots if they do not fit. */
    private void sendDictionaries(SlotExportQueue outflow) {
        Compression compression = services.keyspace().compression();
        sentDictionary = compression.dictionary(job.slots().next(0));
        for (Compression.State state : compression.states()) {
            SlotSet slots = state.slots().and(job.slots());
            if (!slots.isEmpty() && outflow.level().includes(FeatureLevel.V0_6_0)) {
                outflow.append(RequestEncoder.encode(new CompressionEntry(slots, state.dictionary()).words()));
            }
        }
    }

    /** Sends a request now and then while this migration waits for others. Otherwise the target would time out. */
    private void showLife(NodeConnection open, SlotExportQueue outflow) throws GivenUp, IOException {
        if (services.clock().nanos() - lifeShownNanos > LIFE_NANOS) {
            lifeShownNanos = services.clock().nanos();
            String slot = Integer.toString(job.slots().next(0));
            outflow.append(RequestEncoder.encode("CLUSTER", "SYNCSLOTS", "KEYS", slot, "0"));
        }
        drain(open, outflow);
    }

    /** Waits as long as {@code rdb-key-save-delay} demands. The setting may change meanwhile. */
    private void slowDown(int records) throws GivenUp {
        long began = services.clock().nanos();
        while (services.clock().nanos() - began < TimeUnit.MICROSECONDS.toNanos(records * settings.keyDelayMicros())) {
            requireGoingOn();
            LockSupport.parkNanos(TURN_POLL_NANOS);
        }
    }

    /** Sends everything in the queue. */
    private void drain(NodeConnection open, SlotExportQueue outflow) throws GivenUp, IOException {
        for (ByteBuf next = next(outflow); next != null; next = next(outflow)) {
            waitsSinceNanos = services.clock().nanos() | 1;
            open.send(encoded(next));
            waitsSinceNanos = 0;
            job.heard(services.clock().unixMs());
        }
        job.waiting(outflow.waiting());
        requireGoingOn();
        String broken = outflow.broken();
        if (broken != null) {
            throw new GivenUp(new End(JobState.FAILED, broken));
        }
    }

    /** The bytes for the connection. Releases the plain ones if they differ. */
    private ByteBuf encoded(ByteBuf plain) {
        if (compressor == null) {
            return plain;
        }
        ByteBuf compressed = services.allocator().get().directBuffer();
        compressor.write(plain, compressed);
        compressor.flush(compressed);
        plain.release();
        return compressed;
    }

    private @Nullable ByteBuf next(SlotExportQueue outflow) throws GivenUp {
        waitsSinceNanos = services.clock().nanos() | 1;
        ByteBuf next;
        while ((next = outflow.next()) == null && outflow.awaitsDisk()) {
            requireGoingOn();
            LockSupport.parkNanos(TURN_POLL_NANOS);
        }
        waitsSinceNanos = 0;
        return next;
    }

    /** Repeats SYNC until the target is so close behind that the rest takes only a moment. Returns the target's epoch. */
    private long catchUp(NodeConnection open, SlotExportQueue outflow) throws GivenUp, IOException {
        long epoch = 0;
        for (int round = 0; round < ROUNDS_MAX; round++) {
            outflow.append(RequestEncoder.encode("CLUSTER", "SYNCSLOTS", "SYNC", Integer.toString(round)));
            drain(open, outflow);
            long began = services.clock().nanos();
            epoch = number(patiently(() -> open.answer(settings.patienceMs())), "SYNCED ");
            job.heard(services.clock().unixMs());
            if (services.clock().nanos() - began >= NEARLY_EVEN_NANOS * (1 + slowRounds / PATIENT_ROUNDS)) {
                slowRounds++;
            } else if (outflow.waiting() < NEARLY_EVEN_BYTES) {
                return epoch;
            }
        }
        return epoch;
    }

    /** The number that follows {@code word} in the target's answer. */
    private static long number(String answer, String word) throws IOException {
        if (!answer.startsWith(word)) {
            throw new IOException("the target answers " + answer);
        }
        return Long.parseLong(answer.substring(word.length()));
    }

    /** A request to another node. It is given up if the answer takes too long. */
    private interface Exchange {
        String run() throws IOException;
    }

    private String patiently(Exchange exchange) throws IOException {
        waitsSinceNanos = services.clock().nanos() | 1;
        try {
            return exchange.run();
        } finally {
            waitsSinceNanos = 0;
        }
    }

    /**
     * Hands the slots over on a thread with high priority, because writes wait for it. The connection for COMMIT is opened before,
     * so that the hand-over does not wait for it. Returns false if this has to be repeated.
     */
    private boolean handOverPromptly(NodeConnection open, SlotExportQueue outflow)
            throws IOException, ExecutionException, InterruptedException {
        NodeView leader = steps.leader(job.plan().target());
        try (NodeConnection commit = leader == null ? null : services.nodes().openAs(leader, login)) {
            FutureTask<Boolean> task = new FutureTask<>(() -> handOver(open, outflow, commit));
            handOvers.run(task);
            return task.get();
        }
    }

    private boolean handOver(NodeConnection open, SlotExportQueue outflow, @Nullable NodeConnection commit)
            throws GivenUp, HandOverSteps.Refused, IOException, InterruptedException {
        reach(JobState.FAILOVER_PAUSED);
        job.writesWait(services.clock().nanos());
        services.condition().delays().hold(job.name(), job.slots());
        services.barrier().await(job.slots());
        long began = services.clock().nanos();
        if (!services.barrier().awaitTransfers(() -> services.clock().nanos() - began < TRANSFERS_NANOS_MAX)) {
            throw new GivenUp(new End(JobState.FAILED, "Keys are on their way to another server by MIGRATE"));
        }
        // the target must not own a removal whose reply a crash of this node would lose
        services.propagation().awaitHolds();
        drain(open, outflow);
        // Keys may still expire here, as they do on the target. Their deletions stay in the queue for a further try.
        ByteBuf end = encoded(Unpooled.wrappedBuffer(RequestEncoder.encode("CLUSTER", "SYNCSLOTS", "END", job.name())));
        byte[] request = ByteBufUtil.getBytes(end);
        end.release();
        open.begin(request);
        Frame ready = open.poll(pauseMs);
        if (ready == null) {
            postpone("The target is not ready in time");
            // the target takes further data only after its answer
            number(patiently(() -> open.answer(settings.patienceMs())), "READY ");
            return false;
        }
        long epoch = number(ready.text(), "READY ");
        if (!awaitLastReplies(began + TimeUnit.MILLISECONDS.toNanos(pauseMs))) {
            postpone("Replies of the source still wait for its replicas or its disk");
            return false;
        }
        try {
            grant(epoch, began + TimeUnit.MILLISECONDS.toNanos(pauseMs));
        } catch (HandOverSteps.Refused refused) {
            postpone(refused);
            return false;
        }
        services.propagation().leave(outflow, services.keyspace());
        job.reach(JobState.FAILOVER_GRANTED, services.clock().unixMs());
        // the view keeps writes to granted slots blocked
        services.condition().delays().release(job.name());
        grants.settle(job, epoch, commit);
        return true;
    }

    /** A primary loses its lease with its last slot, and can confirm no reply afterwards. Returns false if replies wait for too long. */
    private boolean awaitLastReplies(long untilNanos) {
        ClusterView view = steps.view();
        boolean lastSlots = view.ownedBy(view.myself()).size() == job.slots().size();
        while (lastSlots && services.gate().get().withholdsAny()) {
            if (services.clock().nanos() - untilNanos >= 0) {
                return false;
            }
            LockSupport.parkNanos(TURN_POLL_NANOS);
        }
        return true;
    }

    /** Grants the slots to the target. From here on the migration cannot be cancelled. */
    private void grant(long epoch, long untilNanos) throws GivenUp, HandOverSteps.Refused {
        synchronized (this) {
            requireGoingOn();
            granted = true;
        }
        boolean done = false;
        try {
            steps.grant(job.plan(), epoch, () -> services.clock().nanos() - untilNanos < 0);
            done = true;
        } finally {
            synchronized (this) {
                granted = done;
                if (!done && doomed != null) {
                    givenUp = new End(JobState.FAILED, doomed);
                }
            }
        }
    }
}
