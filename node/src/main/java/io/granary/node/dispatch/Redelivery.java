package io.granary.node.dispatch;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.node.condition.NodeCondition;
import io.granary.node.condition.PauseBarrier;
import io.granary.node.condition.Restriction;
import io.granary.node.log.NodeLog;
import io.granary.node.system.Timer;
import io.granary.slots.keyspace.Deliveries;
import io.granary.slots.keyspace.Delivery;
import io.granary.slots.keyspace.Delivery.State;
import io.granary.slots.keyspace.Keyspace;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Ends the {@link Delivery delivery records} of a primary. It logs the end of those whose replies have arrived, and returns the elements of
 * the undelivered ones to their queues. After a promotion or a restart, all records are undelivered.
 */
public final class Redelivery implements PauseBarrier.Pops, AutoCloseable {

    public static final long PERIOD_MS = 100;
    /** A slot without a pop for so long is idle. */
    private static final long DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
    /** A planned change waits so long for the receipt of a sent reply. A client that does not read must not stop the others. */
    private static final long REPLY_MS_MAX = 1000;
    /** The whole wait, also for replies that a slow disk or replica delays. A manual failover times out after five seconds. */
    private static final long SETTLE_NANOS_MAX = TimeUnit.SECONDS.toNanos(3);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private final DispatchServices services;
    private final Keyspace keyspace;
    private final Deliveries deliveries;
    private final NodeCondition condition;
    private final Supplier<BackgroundCommands> background;
    private final Timer timer;
    private final Runnable serveBlocked;
    private final NodeLog log;
    private final AtomicBoolean scheduled = new AtomicBoolean();
    /** For the event loop of the timer; null until it is needed. */
    private @Nullable BackgroundCommands ofLoop;
    private boolean returned;

    /** @param serveBlocked runs on the event loop of the timer */
    public Redelivery(DispatchServices services, Supplier<BackgroundCommands> background, Timer timer, Runnable serveBlocked, NodeLog log) {
        this.log = log;
        this.services = services;
        this.keyspace = services.keyspace();
        this.deliveries = keyspace.deliveries();
        this.condition = services.condition();
        this.background = background;
        this.timer = timer;
        this.serveBlocked = serveBlocked;
    }

    /** Schedules a {@link #tick}. From any thread. */
    public void tickSoon() {
        if (!scheduled.get() && scheduled.compareAndSet(false, true)) {
            timer.after(DELAY_NANOS, () -> {
                scheduled.set(false);
                try {
                    tick();
                } catch (RuntimeException | Error fault) {
                    services.faults().report("the redelivery of popped elements", fault);
                }
            });
        }
    }

    public boolean isUrgent() {
        return !condition.replica() && deliveries.anyDue();
    }

    /** Ends the records that are due. On the event loop of the timer. */
    public void tick() {
        // a primary that may have been replaced must not leave the history of its successor
        if (!isUrgent() || !isPrimary() || condition.restrictions().isActive(Restriction.REPLICAS_EXPECTED)
                || (!deliveries.isEmpty() && !services.lease().request())) {
            return;
        }
        BackgroundCommands commands = ofLoop == null ? background.get() : ofLoop;
        ofLoop = commands;
        returned = false;
        for (int slot : deliveries.takeDue()) {
            if (!commands.inSlot(slot, () -> isPrimary() && !condition.paused() && !condition.holds(slot),
                    () -> endDue(commands, slot))) {
                deliveries.markDue(slot);
            }
        }
        commands.wakeReaders();
        if (returned) {
            serveBlocked.run();
        }
    }

    /** On a busy queue, the next pop ends the delivered records. An entry of their own would cost a round to the file and the replicas. */
    private void endDue(BackgroundCommands commands, int slot) {
        List<Delivery> undelivered = deliveries.takeUndelivered(slot);
        if (deliveries.takePopped(slot) && undelivered.isEmpty()) {
            deliveries.markDue(slot);
            tickSoon();
        } else {
            returned |= end(commands, slot, undelivered);
        }
    }

    private boolean isPrimary() {
        return !condition.halted() && !condition.loading() && !condition.replica();
    }

    /** Ends the delivered records of a slot, and returns the elements of others. Returns whether there were such others. */
    private boolean end(BackgroundCommands commands, int slot, List<Delivery> returning) {
        commands.select(0);
        commands.endDeliveries(deliveries.takeDelivered(slot));
        boolean any = false;
        for (Delivery each : returning.reversed()) {
            if (each.state() == State.DELIVERED) {
                // its reply has arrived meanwhile, so it may be removed already
                continue;
            }
            commands.select(each.isObsolete() ? 0 : each.store().database());
            boolean ended = each.isObsolete() || hasLeft(slot) || (mayReturn(each, slot) && Requeuing.putBack(commands, each));
            if (ended) {
                deliveries.remove(slot, each.id());
            } else {
                deliveries.retryLater(slot);
            }
            commands.endDeliveries(ended ? List.of(each) : List.of());
            any |= ended;
        }
        return any;
    }

    /** Whether another shard owns the slot. It must not get old elements if the slot comes back. */
    private boolean hasLeft(int slot) {
        ClusterView view = keyspace.clustered() ? services.view() : null;
        NodeView owner = view == null ? null : view.owner(slot);
        if (view == null || owner == null || owner.shard().equals(view.myself().shard()) || view.importingFrom(slot) != null) {
            return false;
        }
        log.warning("A popped element whose reply has not arrived cannot return to its queue, because slot " + slot + " has moved");
        return true;
    }

    /** While a slot moves key by key, a queue stays at the source as long as it is {@linkplain Deliveries#isOpen open}. */
    private boolean mayReturn(Delivery record, int slot) {
        ClusterView view = keyspace.clustered() ? services.view() : null;
        boolean here = view == null || view.isMine(slot) || view.importingFrom(slot) != null;
        return here && condition.refusalOfWrites(keyspace.numbers().standaloneServer(record.store().database())) == null;
    }

    // ---- planned changes ----

    @Override
    public boolean settle(IntPredicate slots, Predicate<byte[]> queues, PauseBarrier.Leaving leaving) {
        if (deliveries.isEmpty() || !isPrimary()) {
            return true;
        }
        List<Integer> concerned = deliveries.slots().stream().filter(slots::test).toList();
        Predicate<Delivery> leaves = each -> queues.test(each.elements().key());
        boolean settled = true;
        try (BackgroundCommands commands = background.get()) {
            List<Delivery> sending = new ArrayList<>();
            for (int slot : concerned) {
                commands.inSlot(slot, () -> true,
                        () -> sending.addAll(deliveries.select(slot, each -> each.state() == State.SENDING && leaves.test(each))));
            }
            awaitReplies(sending);
            sending.forEach(Delivery::revoke);
            for (int slot : concerned) {
                settled &= endAll(commands, slot, leaving == PauseBarrier.Leaving.NODE ? _ -> false : leaves, leaving);
            }
            commands.wakeReaders();
        }
        return settled;
    }

    /** Ends the delivered records of a slot, and returns the elements of the chosen others. Returns whether none of those remains. */
    private boolean endAll(BackgroundCommands commands, int slot, Predicate<Delivery> chosen, PauseBarrier.Leaving leaving) {
        Predicate<Delivery> open = each -> each.state() != State.DELIVERED && chosen.test(each);
        boolean[] none = {false};
        commands.inSlot(slot, () -> true, () -> {
            // A failover that has paused writes may have told its successor the end of the log. It waits for a transfer of keys.
            if (isPrimary() && (leaving != PauseBarrier.Leaving.SLOTS || !condition.paused())) {
                end(commands, slot, deliveries.select(slot, open));
            }
            none[0] = deliveries.select(slot, open).isEmpty();
        });
        return none[0];
    }

    private void awaitReplies(List<Delivery> sending) {
        long endNanos = services.clock().nanos() + SETTLE_NANOS_MAX;
        for (Delivery each : sending) {
            while (each.state() == State.SENDING && services.clock().nanos() - endNanos < 0
                    && (each.sentMs() == 0 || services.clock().unixMs() - each.sentMs() < REPLY_MS_MAX)) {
                LockSupport.parkNanos(POLL_NANOS);
            }
        }
    }

    /** The event loop has ended. */
    @Override
    public void close() {
        if (ofLoop != null) {
            ofLoop.close();
        }
    }
}
