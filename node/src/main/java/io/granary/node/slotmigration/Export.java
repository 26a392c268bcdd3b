package io.granary.node.slotmigration;

import io.granary.gossip.Backoff;
import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.node.network.ConnectionCompressor;
import io.granary.node.network.Login;
import io.granary.node.network.NodeConnection;
import io.granary.node.slotmigration.GivenUp.End;
import io.granary.persistence.codec.Codec;
import io.granary.resp.Frame;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.keyspace.StandaloneDatabases;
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
 * The source's part of one slot migration: its states, until the target owns the slots. Runs on its own thread. {@link ExportStream}
 * sends the requests after BEGIN.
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

    /** How long writes may wait for the target's answer to END. The time doubles with each try, so that slow machines succeed, too. */
    private static final Backoff PAUSE_MS = new Backoff(1000, 8000);
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    /** How long the hand-over waits for running MIGRATE commands while writes to the slots are paused. */
    private static final long TRANSFERS_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(200);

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
    private final TargetTimeout timeout;

    private int pauseMs = (int) PAUSE_MS.first();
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
        timeout = new TargetTimeout(services.clock(), settings);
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
        if (granted || givenUp != null || job.state().isFinal()) {
            return;
        }
        if (!steps.owns(job.slots())) {
            giveUp(JobState.FAILED, NOT_OWNED);
        } else if (timeout.hasExpired()) {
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
            case GivenUp given -> end(given.end());
            case HandOverSteps.Refused refused -> end(new End(JobState.FAILED, refused.text()));
            case IOException failure -> end(new End(JobState.FAILED, lost(failure)));
            case InterruptedException _ -> end(new End(JobState.FAILED, "the node ends"));
            default -> {
                end(new End(JobState.FAILED, "an internal fault: " + cause));
                services.faults().report("a move of slots", cause);
            }
        }
    }

    private void end(End found) {
        End first = givenUp;
        End last = first == null ? found : first;
        if (job.end(last.state(), last.why(), services.clock().unixMs())) {
            services.log().warning(
                    "Slot migration " + job + " finished. State: " + last.state().text() + ", Message: " + last.why());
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
            throw GivenUp.failed("The target is not known any more");
        }
        try (NodeConnection open = services.nodes().openAs(target, login)) {
            connection = open;
            Codec codec = commonCodec(open);
            if (codec != null) {
                services.log().notice("Slot migration " + job + " is compressed with " + codec.word());
            }
            reach(JobState.READING_ESTABLISH_RESPONSE);
            FeatureLevel level = level(timeout.await(() -> open.order(settings.patienceMs(), begin(codec != null))));
            // a server that this cluster follows may have renewed a key that has expired here
            boolean sendsExpired = services.keyspace().hasCopy();
            SlotExportQueue outflow = new SlotExportQueue(
                    services.allocator().get(), settings::outputBytes, services.replicas().spools(),
                    new LastUse(services.memory().policy(), services.keyspace().groups(), settings.decayMinutes(),
                            services.clock().unixMs()),
                    sendsExpired, level, services.keyspace().newTrees());
            queue = outflow;
            try (ConnectionCompressor compressing = codec == null ? null : ConnectionCompressor.of(codec)) {
                migrate(new ExportStream(services, settings, job, open, outflow, compressing, timeout, this::requireGoingOn));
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
        return Codec.common(own, Codec.named(timeout.await(() -> open.order(settings.patienceMs(), "CLUSTER", "SYNCSLOTS", "CODEC"))));
    }

    private String[] begin(boolean compressed) {
        List<String> words = new ArrayList<>(List.of(
                "CLUSTER", "SYNCSLOTS", "BEGIN", "SOURCE", job.plan().source().hex(), "NAME", job.name()));
        if (IntStream.range(0, StandaloneDatabases.SERVERS).anyMatch(this::movesKeysOf)) {
            words.addAll(List.of("LEVEL", Integer.toString(FeatureLevel.V0_7_0.number())));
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
        return answer.startsWith(SyncSlots.BEGUN)
                ? FeatureLevel.of((int) ExportStream.number(answer, SyncSlots.BEGUN)) : FeatureLevel.REDIS;
    }

    private boolean movesKeysOf(int standaloneServer) {
        return job.slots().contains(StandaloneDatabases.slotOfServer(standaloneServer))
                && services.keyspace().sizeOfServer(StandaloneDatabases.firstOfServer(standaloneServer)) > 0;
    }

    private void migrate(ExportStream stream) throws GivenUp, HandOverSteps.Refused, ExecutionException, IOException, InterruptedException {
        stream.sendSize();
        snapshot(stream);
        reach(JobState.REPLICATING);
        stream.catchUp();
        reach(JobState.WAITING_TO_PAUSE);
        while (!grants.tryTurn()) {
            stream.idle();
        }
        try {
            while (!announce(stream) || !handOverPromptly(stream)) {
                LockSupport.parkNanos(RETRY_NANOS);
            }
        } finally {
            grants.endTurn();
        }
    }

    /** Tells a majority of the grant while writes go on. Returns false if this has to be repeated. */
    private boolean announce(ExportStream stream) throws GivenUp, HandOverSteps.Refused, IOException {
        long epoch = stream.catchUp();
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
        stream.catchUp();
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
            pauseMs = (int) PAUSE_MS.after(pauseMs);
        }
        if (lateSinceNanos == 0) {
            lateSinceNanos = services.clock().nanos() | 1;
        } else if (services.clock().nanos() - lateSinceNanos > settings.patienceNanos()) {
            throw GivenUp.failed(reason);
        }
        reach(JobState.WAITING_TO_PAUSE);
        if (!reason.equals(lateReason)) {
            lateReason = reason;
            services.log().notice("Slot migration " + job + " keeps its copy, and tries again: " + reason);
        }
    }

    private void snapshot(ExportStream stream) throws GivenUp, IOException, InterruptedException {
        reach(JobState.WAITING_TO_SNAPSHOT);
        while (!services.snapshots().lend(() -> giveUp(JobState.FAILED, "Another snapshot had to begin"))) {
            stream.idle();
        }
        try {
            reach(JobState.SNAPSHOTTING);
            stream.sendSnapshot();
        } finally {
            services.snapshots().handBack();
        }
    }

    /**
     * Hands the slots over on a thread with high priority, because writes wait for it. The connection for COMMIT is opened before,
     * so that the hand-over does not wait for it. Returns false if this has to be repeated.
     */
    private boolean handOverPromptly(ExportStream stream)
            throws IOException, ExecutionException, InterruptedException {
        NodeView leader = steps.leader(job.plan().target());
        int timeoutMs = pauseMs + (leader == null ? 0 : 2 * leader.roundTripMs());
        try (NodeConnection commit = leader == null ? null : services.nodes().openAs(leader, login)) {
            FutureTask<Boolean> task = new FutureTask<>(() -> handOver(stream, commit, timeoutMs));
            handOvers.run(task);
            return task.get();
        }
    }

    private boolean handOver(ExportStream stream, @Nullable NodeConnection commit, int timeoutMs)
            throws GivenUp, HandOverSteps.Refused, IOException, InterruptedException {
        reach(JobState.FAILOVER_PAUSED);
        job.writesWait(services.clock().nanos());
        services.condition().delays().hold(job.name(), job.slots());
        services.barrier().await(job.slots());
        long began = services.clock().nanos();
        if (!services.barrier().awaitTransfers(() -> services.clock().nanos() - began < TRANSFERS_NANOS_MAX)) {
            throw GivenUp.failed("Keys are on their way to another server by MIGRATE");
        }
        if (!services.barrier().settlePops(job.slots())) {
            postpone("Popped elements have to return to their queues");
            return false;
        }
        Frame ready = stream.sendEnd(timeoutMs);
        if (ready == null) {
            postpone("The target is not ready in time");
            // the target takes further data only after its answer
            stream.awaitNumber("READY ");
            return false;
        }
        long epoch = ExportStream.number(ready.text(), "READY ");
        if (!awaitLastReplies(began + TimeUnit.MILLISECONDS.toNanos(timeoutMs))) {
            postpone("Replies of the source still wait for its replicas or its disk");
            return false;
        }
        try {
            grant(epoch, began + TimeUnit.MILLISECONDS.toNanos(timeoutMs));
        } catch (HandOverSteps.Refused refused) {
            postpone(refused);
            return false;
        }
        stream.stopFollowing();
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
            LockSupport.parkNanos(ExportStream.POLL_NANOS);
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
