package io.granary.node.features.following.link;

import io.granary.gossip.Backoff;
import io.granary.gossip.ClusterView;
import io.granary.node.features.following.StepException;
import io.granary.node.features.following.StepRefusal;
import io.granary.node.features.following.StepRefusal.Corrupt;
import io.granary.node.features.following.StepRefusal.Ended;
import io.granary.node.features.following.StepRefusal.Failed;
import io.granary.node.features.following.StepRefusal.Gap;
import io.granary.node.features.following.StepRefusal.Rejected;
import io.granary.node.features.following.StepRefusal.Retryable;
import io.granary.node.features.following.StepRefusal.Superseded;
import io.granary.node.features.following.link.ResumePoint.Stage;
import io.granary.node.system.Signal;
import io.granary.slots.SlotSet;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends one copy to the owners of the slots: deletes the keys that the snapshot lacks, then sends the snapshot, and then the log as it
 * arrives. After any failure, it rewinds to the last checkpoint up to which the owners have everything. Not thread-safe.
 *
 * <p>New keys may need the memory of old values that the snapshot replaces later. If an owner is out of memory, the runner therefore first
 * sends the rest of the snapshot as SHRINK steps. Afterwards, no old value is much larger than its new one, and a snapshot that fits can
 * complete.
 */
final class CopySteps {

    private static final long IDLE_MS = 1000;
    private static final Backoff RETRY_MS = new Backoff(20, 1000);

    private final Copy copy;
    private final SnapshotNames names;
    private final Target target;
    /** The slots that the copy has at its beginning. */
    private final SlotSet slots;
    private final @Nullable MovedSlots moved;
    private final LeftOut leftOut;
    private final ClusterFunctions functions;
    private final LinkServices services;
    private final Supplier<Owners> connections;
    private final Signal wakeup;
    private final Progress progress;
    private final CrossSlotResults results;
    private final boolean compresses;
    private volatile @Nullable SnapshotSteps snapshot;
    private volatile @Nullable String problem;
    private long backoffMs = RETRY_MS.first();
    private String logged = "";
    /** Whether the last attempt has failed at an owner that is out of memory. */
    private boolean outOfMemory;
    /** Whether the owners have received the values that free memory. */
    private boolean shrunk;

    /**
     * @param start where the steps begin
     * @param moved copies the slots that move to the upstream; null if the upstream is no cluster
     * @param connections opens new connections to the owners
     * @param wakeup is raised when more of the log has arrived, when owners reply, and when the copy is abandoned
     * @param confirmed gets each checkpoint up to which the owners have everything
     */
    CopySteps(
            Copy copy, SnapshotNames names, Target target, Checkpoint start, @Nullable MovedSlots moved, LeftOut leftOut,
            ClusterFunctions functions, LinkServices services, Supplier<Owners> connections, Signal wakeup,
                    Consumer<Checkpoint> confirmed) {
        this.copy = copy;
        this.names = names;
        results = new CrossSlotResults(copy.number());
        this.target = target;
        this.moved = moved;
        slots = start.slots();
        this.leftOut = leftOut;
        this.functions = functions;
        this.services = services;
        compresses = services.compresses(target);
        this.connections = connections;
        this.wakeup = wakeup;
        progress = new Progress(start, services.clock(), point -> {
            problem = null;
            logged = "";
            backoffMs = RETRY_MS.first();
            confirmed.accept(point);
        });
    }

    /**
     * Returns when the copy was abandoned.
     *
     * @throws CopyFailure if a new copy must start
     * @throws StepException if another runner continues
     */
    void run() throws CopyFailure, StepException, InterruptedException {
        while (!copy.isClosed()) {
            try (Owners owners = connections.get()) {
                send(progress.rewind(), owners);
            } catch (StepException refused) {
                outOfMemory = refused.refusal().text().startsWith("OOM command not allowed");
                // after any other failure, an owner may have lost these values
                shrunk &= outOfMemory;
                recover(refused.refusal());
            } catch (IOException reason) {
                shrunk = false;
                if (!copy.isClosed()) {
                    retry(String.valueOf(reason.getMessage()), RETRY_MS.most());
                }
            }
        }
    }

    /** Prepares the next attempt. The link of a shard can copy single slots again, other links only all of them. */
    private void recover(StepRefusal refusal) throws CopyFailure, StepException, InterruptedException {
        switch (refusal) {
            case Superseded(int slot, long copyNumber) when moved != null -> {
                moved.seen(copyNumber);
                copyAgain(SlotSet.of(slot));
            }
            case Corrupt(int slot, _) when moved != null -> copyAgain(SlotSet.of(slot));
            // the owner may have restarted empty, and its slots without steps would never reveal that
            case Gap(int slot, long position) when moved != null && position == Gap.NOT_CLEARED -> copyAgain(slotsOfSameOwner(slot));
            case Superseded _, Ended _ -> throw new StepException(refusal);
            case Corrupt _ -> throw new CopyFailure(refusal.text());
            case Gap gap -> rewindBefore(gap);
            // the next snapshot contains the result of this change. But a value of a snapshot would be rejected again
            case Rejected _ when progress.confirmed().stage() == Stage.LOG ->
                throw new CopyFailure("the cluster cannot repeat a change of the source: " + refusal.text());
            case Rejected _, Failed _ -> retry(refusal.text(), RETRY_MS.most());
            case Retryable _ -> retry(refusal.text(), backoffMs);
        }
    }

    private void copyAgain(SlotSet lost) throws InterruptedException {
        progress.lose(lost);
        Thread.sleep(RETRY_MS.first());
    }

    /** Rewinds to a checkpoint before the steps that an owner has lost. */
    private void rewindBefore(Gap gap) throws CopyFailure, InterruptedException {
        services.log().notice("An owner has lost changes of the followed server, which are sent again: " + gap.text());
        if (progress.forgetAfter(gap.slot(), gap.position())) {
            retry(gap.text(), backoffMs);
        } else if (moved != null) {
            progress.lose(slotsOfSameOwner(gap.slot()));
        } else {
            throw new CopyFailure("an owner has lost changes that are no longer known here: " + gap.text());
        }
    }

    /** The slots with the same owner, which may have lost changes of all of them. */
    private SlotSet slotsOfSameOwner(int slot) {
        ClusterView view = services.view().get();
        return progress.slots().filter(each -> each == slot || Objects.equals(view.owner(each), view.owner(slot)));
    }

    private void retry(String reason, long afterMs) throws InterruptedException {
        problem = reason;
        if (!reason.equals(logged)) {
            logged = reason;
            services.log().notice("The changes of the followed server wait: " + services.log().userData(reason));
        }
        Thread.sleep(afterMs);
        backoffMs = RETRY_MS.after(backoffMs);
    }

    private void send(ResumePoint from, Owners owners) throws IOException, CopyFailure, InterruptedException {
        ResumePoint point = from;
        if (point.stage() == Stage.CLEAR) {
            dropMovedSlots();
            for (int slot : progress.slots().toArray()) {
                StepConnection owner = owners.of(slot);
                names.send(slot, owner);
                owner.clear(slot, progress.copyNumber(slot));
            }
            point = new ResumePoint(Stage.SNAPSHOT, 0, 0, from.offset());
            confirm(point, owners);
        }
        if (point.stage() == Stage.SNAPSHOT) {
            if (outOfMemory && !shrunk) {
                sendSnapshot(point, true, owners);
                owners.awaitAll();
                shrunk = true;
            }
            point = sendSnapshot(point, false, owners);
            confirm(point, owners);
        }
        dropMovedSlots();
        for (Map.Entry<Integer, Long> step : progress.lastSteps(services.view().get()).entrySet()) {
            owners.require(step.getKey(), progress.copyNumber(step.getKey()), step.getValue());
        }
        if (target.isCluster() && moved == null) {
            results.find(owners.reading(target.home()));
        }
        try (LogSteps steps = new LogSteps(point, target, leftOut, functions, owners, progress, results, services)) {
            while (!copy.isClosed()) {
                boolean more = steps.step(copy.log(), Long.MAX_VALUE);
                if (!more) {
                    owners.flush();
                }
                progress.at(steps.point(), owners, !more);
                if (progress.oldest().stage() == Stage.LOG) {
                    names.close();
                    copy.deleteTo(progress.oldest().offset());
                }
                if (moved != null) {
                    more |= moved.update(steps, owners, progress);
                }
                if (!more) {
                    wakeup.await(IDLE_MS);
                }
            }
        }
    }

    private ResumePoint sendSnapshot(ResumePoint from, boolean shrinks, Owners owners) throws IOException, CopyFailure {
        try (SnapshotSteps steps = new SnapshotSteps(
                from, shrinks, compresses, target, slots, leftOut, functions, owners, progress, this::dropMovedSlots, copy::isClosed)) {
            snapshot = shrinks ? snapshot : steps;
            return steps.run(Objects.requireNonNull(copy.snapshot()));
        }
    }

    /** Another link copies these slots. Otherwise their owners would refuse them one by one, and each refusal repeats the snapshot. */
    private void dropMovedSlots() {
        if (moved != null) {
            moved.drop(progress);
        }
    }

    /** Waits until the owners have everything up to a point. */
    private void confirm(ResumePoint point, Owners owners) throws IOException, InterruptedException {
        owners.flush();
        progress.at(point, owners, true);
        while (progress.isAwaited() && !copy.isClosed()) {
            wakeup.await(IDLE_MS);
            progress.at(point, owners, true);
        }
    }

    // ---- any thread

    /** The keys of the snapshot that were sent. */
    long keys() {
        SnapshotSteps now = snapshot;
        return now == null ? 0 : now.keys();
    }

    /** Why the steps are stalled; null if they are not. */
    @Nullable String problem() {
        return problem == null && moved != null ? moved.problem() : problem;
    }
}
