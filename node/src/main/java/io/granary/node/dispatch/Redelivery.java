package io.granary.node.dispatch;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.node.condition.NodeCondition;
import io.granary.node.condition.PauseBarrier;
import io.granary.node.condition.Restriction;
import io.granary.node.log.NodeLog;
import io.granary.node.system.Timer;
import io.granary.resp.Frame;
import io.granary.slots.keyspace.Deliveries;
import io.granary.slots.keyspace.Delivery;
import io.granary.slots.keyspace.Delivery.State;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.PoppedElements;
import io.granary.slots.keyspace.SlotStore;
import java.nio.charset.StandardCharsets;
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
            commands.select(each.isObsolete() ? 0 : each.store().database());
            boolean ended = each.isObsolete() || hasLeft(slot) || (mayReturn(commands, each, slot) && putBack(commands, each));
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

    /** While a slot moves key by key, a missing queue belongs to the target. */
    private boolean mayReturn(BackgroundCommands commands, Delivery record, int slot) {
        ClusterView view = keyspace.clustered() ? services.view() : null;
        boolean here = view == null || view.importingFrom(slot) != null
                || (view.isMine(slot) && (view.migratingTo(slot) == null || exists(commands, record)));
        return here && condition.refusalOfWrites(keyspace.numbers().standaloneServer(record.store().database())) == null;
    }

    /** The store keeps an expired key until it is reclaimed. */
    private static boolean exists(BackgroundCommands commands, Delivery record) {
        SlotStore store = record.store();
        long queue = store.find(record.elements().key());
        return queue != SlotStore.NONE && (store.expiry(queue) < 0 || store.expiry(queue) >= commands.nowMs());
    }

    /** Returns false if the elements have to return later. They are dropped if their queue has expired, or the key has another type. */
    private boolean putBack(BackgroundCommands commands, Delivery record) {
        PoppedElements elements = record.elements();
        String command = switch (elements.origin()) {
            case LEFT -> "LPUSH";
            case RIGHT -> "RPUSH";
            case SORTED_SET -> "ZADD";
        };
        boolean expires = elements.expiryMs() >= 0 && !exists(commands, record);
        if ((expires && elements.expiryMs() < commands.nowMs()) || commands.missing(List.of(command, "PEXPIREAT")) != null) {
            return true;
        }
        if (commands.run(request(command, elements)) instanceof Frame.ErrorFrame(String error)) {
            return error.startsWith("WRONGTYPE");
        }
        if (expires) {
            commands.run(bytes("PEXPIREAT"), elements.key(), bytes(Long.toString(elements.expiryMs())));
        }
        return true;
    }

    /** A member that was added again since the pop keeps its new score. */
    private static byte[][] request(String command, PoppedElements elements) {
        boolean scored = elements.origin() == PoppedElements.Origin.SORTED_SET;
        List<byte[]> words = new ArrayList<>(List.of(bytes(command), elements.key()));
        if (scored) {
            words.add(bytes("NX"));
        }
        for (PoppedElements.Element each : elements.list().reversed()) {
            if (scored) {
                words.add(bytes(Double.toString(each.score()).replace("Infinity", "inf")));
            }
            byte[] element = new byte[each.bytes().remaining()];
            each.bytes().get(element);
            words.add(element);
        }
        return words.toArray(byte[][]::new);
    }

    private static byte[] bytes(String word) {
        return word.getBytes(StandardCharsets.US_ASCII);
    }

    // ---- planned changes ----

    @Override
    public void settle(IntPredicate slots, Predicate<byte[]> queues, PauseBarrier.Leaving leaving) {
        if (deliveries.isEmpty() || !isPrimary()) {
            return;
        }
        List<Integer> concerned = deliveries.slots().stream().filter(slots::test).toList();
        try (BackgroundCommands commands = background.get()) {
            List<Delivery> sending = new ArrayList<>();
            for (int slot : concerned) {
                commands.inSlot(slot, () -> true, () -> sending.addAll(
                        deliveries.select(slot, each -> each.state() == State.SENDING && queues.test(each.elements().key()))));
            }
            awaitReplies(sending);
            for (int slot : concerned) {
                // a failover that has paused writes may have told its successor the end of the log
                commands.inSlot(slot, () -> isPrimary() && (leaving == PauseBarrier.Leaving.NODE || !condition.paused()),
                        () -> end(commands, slot, returning(slot, leaving)));
            }
            commands.wakeReaders();
        }
    }

    private List<Delivery> returning(int slot, PauseBarrier.Leaving leaving) {
        return switch (leaving) {
            case NODE -> List.of();
            case KEYS -> deliveries.takeUndelivered(slot);
            case SLOTS -> deliveries.select(slot, each -> each.state() != State.DELIVERED);
        };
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
