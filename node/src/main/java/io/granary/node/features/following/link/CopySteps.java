package io.granary.node.features.following.link;

import io.granary.gossip.ClusterView;
import io.granary.node.features.following.StepException;
import io.granary.node.features.following.StepRefusal;
import io.granary.node.features.following.StepRefusal.Damaged;
import io.granary.node.features.following.StepRefusal.Ended;
import io.granary.node.features.following.StepRefusal.Failed;
import io.granary.node.features.following.StepRefusal.Gap;
import io.granary.node.features.following.StepRefusal.Later;
import io.granary.node.features.following.StepRefusal.Rejected;
import io.granary.node.features.following.StepRefusal.Superseded;
import io.granary.node.features.following.link.Place.Stage;
import io.granary.slots.SlotSet;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Brings one copy to the owners of the slots: deletes the keys that the snapshot lacks, then sends the snapshot, and then the log for as
 * long as it comes. After any failure it returns to the last place up to which the owners have everything. For one thread.
 *
 * <p>New keys may need the room of old values that the snapshot replaces later. So if an owner is full, the runner first sends the rest of
 * the snapshot as SHRINK steps. Afterwards, no old value is much larger than its new one, and a snapshot that fits can end.
 */
final class CopySteps {

    private static final long IDLE_MS = 1000;
    private static final long RETRY_MS_MAX = 1000;
    private static final long RETRY_MS = 20;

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
    private final Signal news;
    private final Progress progress;
    private final Results results;
    private final boolean compresses;
    private volatile @Nullable SnapshotSteps snapshot;
    private volatile @Nullable String problem;
    private long waitMs = RETRY_MS;
    private String logged = "";
    /** Whether the last attempt has ended at an owner whose memory is full. */
    private boolean lacksRoom;
    /** Whether the owners have got the values that make room. */
    private boolean shrunk;

    /**
     * @param start where the steps begin
     * @param moved brings the slots that move to the upstream; null if the upstream is no cluster
     * @param connections makes new connections to the owners
     * @param news is raised when more of the log has arrived, when owners answer, and when the copy is given up
     * @param confirmed gets each place up to which the owners have everything
     */
    CopySteps(
            Copy copy, SnapshotNames names, Target target, Checkpoint start, @Nullable MovedSlots moved, LeftOut leftOut,
            ClusterFunctions functions, LinkServices services, Supplier<Owners> connections, Signal news, Consumer<Checkpoint> confirmed) {
        this.copy = copy;
        this.names = names;
        results = new Results(copy.number());
        this.target = target;
        this.moved = moved;
        slots = start.slots();
        this.leftOut = leftOut;
        this.functions = functions;
        this.services = services;
        compresses = services.compresses(target);
        this.connections = connections;
        this.news = news;
        progress = new Progress(start, services.clock(), place -> {
            problem = null;
            logged = "";
            waitMs = RETRY_MS;
            confirmed.accept(place);
        });
    }

    /**
     * Returns when the copy was given up.
     *
     * @throws CopyFailure if a new copy has to begin
     * @throws StepException if another runner goes on
     */
    void run() throws CopyFailure, StepException, InterruptedException {
        while (!copy.isClosed()) {
            try (Owners owners = connections.get()) {
                send(progress.rewind(), owners);
            } catch (StepException refused) {
                lacksRoom = refused.refusal().text().startsWith("OOM command not allowed");
                // after any other failure, an owner may have lost these values
                shrunk &= lacksRoom;
                recover(refused.refusal());
            } catch (IOException reason) {
                shrunk = false;
                if (!copy.isClosed()) {
                    retry(String.valueOf(reason.getMessage()), RETRY_MS_MAX);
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
            case Damaged(int slot, _) when moved != null -> copyAgain(SlotSet.of(slot));
            // the owner may have returned empty, and its slots without steps would never show that
            case Gap(int slot, long position) when moved != null && position == Gap.NOT_CLEARED -> copyAgain(slotsBeside(slot));
            case Superseded _, Ended _ -> throw new StepException(refusal);
            case Damaged _ -> throw new CopyFailure(refusal.text());
            case Gap gap -> goBack(gap);
            // the next snapshot contains the result of this change. But a value of a snapshot would be rejected again
            case Rejected _ when progress.confirmed().stage() == Stage.LOG ->
                throw new CopyFailure("the cluster cannot repeat a change of the source: " + refusal.text());
            case Rejected _, Failed _ -> retry(refusal.text(), RETRY_MS_MAX);
            case Later _ -> retry(refusal.text(), waitMs);
        }
    }

    private void copyAgain(SlotSet lost) throws InterruptedException {
        progress.lose(lost);
        Thread.sleep(RETRY_MS);
    }

    /** Returns to a checkpoint before the steps that an owner has lost. */
    private void goBack(Gap gap) throws CopyFailure, InterruptedException {
        services.log().notice("An owner has lost changes of the followed server, which are sent again: " + gap.text());
        if (progress.forgetAfter(gap.slot(), gap.position())) {
            retry(gap.text(), waitMs);
        } else if (moved != null) {
            progress.lose(slotsBeside(gap.slot()));
        } else {
            throw new CopyFailure("an owner has lost changes that are no longer known here: " + gap.text());
        }
    }

    /** The slots with the same owner, which may have lost changes of all of them. */
    private SlotSet slotsBeside(int slot) {
        ClusterView view = services.view().get();
        return progress.slots().filter(each -> each == slot || Objects.equals(view.owner(each), view.owner(slot)));
    }

    private void retry(String reason, long afterMs) throws InterruptedException {
        problem = reason;
        if (!reason.equals(logged)) {
            logged = reason;
            services.log().notice("The changes of the followed server wait: " + reason);
        }
        Thread.sleep(afterMs);
        waitMs = Math.min(RETRY_MS_MAX, 2 * waitMs);
    }

    private void send(Place from, Owners owners) throws IOException, CopyFailure, InterruptedException {
        Place place = from;
        if (place.stage() == Stage.CLEAR) {
            dropMovedSlots();
            for (int slot : progress.slots().toArray()) {
                Outlet owner = owners.of(slot);
                names.send(slot, owner);
                owner.clear(slot, progress.copyNumber(slot));
            }
            place = new Place(Stage.SNAPSHOT, 0, 0, from.offset());
            confirm(place, owners);
        }
        if (place.stage() == Stage.SNAPSHOT) {
            if (lacksRoom && !shrunk) {
                sendSnapshot(place, true, owners);
                owners.awaitAll();
                shrunk = true;
            }
            place = sendSnapshot(place, false, owners);
            confirm(place, owners);
        }
        dropMovedSlots();
        for (Map.Entry<Integer, Long> step : progress.lastSteps(services.view().get()).entrySet()) {
            owners.require(step.getKey(), progress.copyNumber(step.getKey()), step.getValue());
        }
        if (target.isCluster() && moved == null) {
            results.find(owners.reading(target.home()));
        }
        try (LogSteps steps = new LogSteps(place, target, leftOut, functions, owners, progress, results, services)) {
            while (!copy.isClosed()) {
                boolean more = steps.step(copy.log(), Long.MAX_VALUE);
                if (!more) {
                    owners.flush();
                }
                progress.at(steps.place(), owners, !more);
                if (progress.oldest().stage() == Stage.LOG) {
                    names.close();
                    copy.deleteTo(progress.oldest().offset());
                }
                if (moved != null) {
                    more |= moved.update(steps, owners, progress);
                }
                if (!more) {
                    news.await(IDLE_MS);
                }
            }
        }
    }

    private Place sendSnapshot(Place from, boolean shrinks, Owners owners) throws IOException, CopyFailure {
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

    /** Waits until the owners have everything up to a place. */
    private void confirm(Place place, Owners owners) throws IOException, InterruptedException {
        owners.flush();
        progress.at(place, owners, true);
        while (progress.isAwaited() && !copy.isClosed()) {
            news.await(IDLE_MS);
            progress.at(place, owners, true);
        }
    }

    // ---- any thread

    /** The keys of the snapshot that were sent. */
    long keys() {
        SnapshotSteps now = snapshot;
        return now == null ? 0 : now.keys();
    }

    /** Why the steps stand still; null if they do not. */
    @Nullable String problem() {
        return problem == null && moved != null ? moved.problem() : problem;
    }
}
