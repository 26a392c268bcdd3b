package io.granary.node.cluster;

import io.granary.gossip.ClusterView;
import io.granary.gossip.Diagnostics;
import io.granary.node.system.Clock;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The view of the cluster for all threads except the bus thread. It also delays actions that must not happen before the view shows
 * their reason. While this node is being promoted, the old view stays: with the new view clients would already send writes, and
 * this node would refuse them. Changed only on the bus thread.
 */
final class PublishedView {

    private final Consumer<int[]> dropKeys;
    private final Executor busThread;
    private final Clock clock;
    private int promotions;
    /** Slots whose keys are to be deleted once this node has become a primary and may change data. */
    private final List<int[]> droppedWhenPromoted = new ArrayList<>();
    /** Null before the first view, as {@link #shown}. */
    @SuppressWarnings("NullAway.Init")
    private DiagnosedView latest;
    private SlotSet frozen = SlotSet.EMPTY;
    @SuppressWarnings("NullAway.Init")
    private volatile DiagnosedView shown;
    private volatile Consumer<SlotSet> onOwnersChange = _ -> { };
    private volatile Runnable onServingLess = () -> { };
    /** Notified of each new view. */
    private final Object published = new Object();

    /** @param dropKeys gets the slots whose keys are to be deleted; must return quickly */
    PublishedView(Consumer<int[]> dropKeys, Executor busThread, Clock clock) {
        this.dropKeys = dropKeys;
        this.busThread = busThread;
        this.clock = clock;
    }

    /**
     * Sets the listener that gets the slots whose owner has changed or is gone, as soon as the view shows it. It must return
     * quickly.
     */
    void onOwnersChange(Consumer<SlotSet> told) {
        onOwnersChange = told;
    }

    /**
     * Sets the listener that is called when clients that wait for keys may wait in vain: slots have lost their owner, this node no
     * longer imports a slot, or the cluster is down. It must return quickly.
     */
    void onServingLess(Runnable told) {
        onServingLess = told;
    }

    /** The current view, from any thread; null before the first view. */
    @SuppressWarnings("NullAway") // only callers that run before the node has started check for null
    ClusterView view() {
        DiagnosedView now = shown;
        return now == null ? null : now.view();
    }

    /** The current view with its diagnostics, from any thread; null before the first view. */
    DiagnosedView diagnosed() {
        return shown;
    }

    /** Waits until the view meets a condition, at most {@code mostMs}. Returns the latest view. Not for the bus thread. */
    ClusterView await(Predicate<ClusterView> wanted, long mostMs) throws InterruptedException {
        long begunNanos = clock.nanos();
        ClusterView seen = view();
        while (!wanted.test(seen)) {
            synchronized (published) {
                long leftMs = mostMs - TimeUnit.NANOSECONDS.toMillis(clock.nanos() - begunNanos);
                if (view() == seen && leftMs > 0) {
                    published.wait(leftMs);
                } else if (view() == seen) {
                    return seen;
                }
            }
            seen = view();
        }
        return seen;
    }

    void publish(DiagnosedView next, ReplicationOrders replication) {
        latest = next;
        if (promotions == 0) {
            show(replication);
        }
    }

    /** Replaces the diagnostics of the latest view. */
    void diagnose(Diagnostics diagnostics) {
        latest = new DiagnosedView(latest.view(), diagnostics);
        if (promotions == 0) {
            shown = latest;
        }
    }

    private void show(ReplicationOrders replication) {
        ClusterView before = view();
        ClusterView next = latest.view();
        SlotSet now = next.handOvers().frozen();
        boolean holds = !now.isEmpty() || !frozen.isEmpty();
        if (holds) {
            replication.freeze(now);
        }
        SlotSet lost = before == null ? SlotSet.EMPTY : next.lostSince(before);
        boolean less = !lost.isEmpty() || (before != null && servesLess(before, next));
        shown = latest;
        if (!lost.isEmpty()) {
            onOwnersChange.accept(lost);
            replication.replaced();
        }
        if (less) {
            onServingLess.run();
        }
        synchronized (published) {
            published.notifyAll();
        }
        if (holds) {
            replication.thaw(now);
        }
        frozen = now;
    }

    private static boolean servesLess(ClusterView before, ClusterView now) {
        return before.ok() && !now.ok() || !now.importing().keySet().containsAll(before.importing().keySet());
    }

    /** Promotes this node. Views that are published meanwhile are shown when the promotion is complete. */
    void promote(long epoch, ReplicationOrders replication) {
        promotions++;
        replication.promote(epoch, () -> busThread.execute(() -> {
            promotions--;
            publish(latest, replication);
            if (promotions == 0) {
                replication.promoted();
            }
            droppedWhenPromoted.forEach(dropKeys);
            droppedWhenPromoted.clear();
        }));
    }

    /** Deletes the keys of slots that another node owns. */
    void drop(int[] slots) {
        if (promotions == 0) {
            dropKeys.accept(slots);
        } else {
            droppedWhenPromoted.add(slots);
        }
    }
}
