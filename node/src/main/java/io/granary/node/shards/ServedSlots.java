package io.granary.node.shards;

import io.granary.gossip.ClusterView;
import io.granary.gossip.ReplicationMode;
import io.granary.node.condition.NodeCondition;
import io.granary.resp.ReplyWriter;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Writes this node's reply to a question of {@link Shards}: the slots that the reply covers, those among them whose keys are moving to
 * other nodes, and the result.
 */
public final class ServedSlots {

    /** How often a search begins again because slots have moved meanwhile. */
    private static final int TRIES = 3;

    private static final int PARTS = 3;

    private final Supplier<@Nullable ClusterView> view;
    private final NodeCondition condition;
    private final BooleanSupplier linked;
    private volatile @Nullable Served known;

    /** The slots of a view. Computing them takes longer than a short search. */
    private record Served(ClusterView view, SlotSet slots) {}

    /** @param linked whether this node is a primary, or has been in sync with its primary since it began to follow it */
    public ServedSlots(Supplier<@Nullable ClusterView> view, NodeCondition condition, BooleanSupplier linked) {
        this.view = view;
        this.condition = condition;
        this.linked = linked;
    }

    /** @param search writes the result for some slots, and runs again if this node has lost one of them meanwhile */
    public void answer(ReplyWriter reply, SlotQuestion asked, Consumer<SlotSet> search) {
        long mark = reply.buffer().mark();
        for (int i = 0; i < TRIES; i++) {
            SlotSet served = served(asked).and(current(asked.slots()));
            search.accept(served);
            // the keys of a slot that was handed over may be deleted before the search has read them
            if (served(asked).containsAll(served)) {
                insertCoverage(reply, mark, served);
                return;
            }
            reply.buffer().rewind(mark);
        }
        answerForNone(reply, reply::nullBulk);
    }

    /** As {@link #answer}, for a result whose receiver drops duplicate keys. It may include keys of slots that it does not cover. */
    public void answerByKey(ReplyWriter reply, SlotQuestion asked, Consumer<SlotSet> search) {
        long mark = reply.buffer().mark();
        SlotSet served = served(asked).and(current(asked.slots()));
        search.accept(served);
        insertCoverage(reply, mark, served.and(served(asked)));
    }

    /** Writes a reply that covers no slot. */
    public static void answerForNone(ReplyWriter reply, Runnable result) {
        reply.array(PARTS);
        reply.bulk("");
        reply.array(0);
        result.run();
    }

    /** Follows the search, because keys may have begun to move during it. Each part is inserted before the previous one. */
    private void insertCoverage(ReplyWriter reply, long mark, SlotSet covered) {
        Map<String, SlotSet> migrating = migrating(covered);
        migrating.forEach((target, slots) -> {
            reply.bulkBefore(mark, slots.toString());
            reply.bulkBefore(mark, target);
        });
        reply.arrayBefore(mark, 2L * migrating.size());
        reply.bulkBefore(mark, covered.toString());
        reply.arrayBefore(mark, PARTS);
    }

    /** The slots of this node whose keys move one by one, by the node that gets them. */
    private Map<String, SlotSet> migrating(SlotSet covered) {
        ClusterView now = view.get();
        Map<String, SlotSet> migrating = new HashMap<>();
        if (now != null && !now.migrating().isEmpty()) {
            now.migrating().forEach((slot, target) -> {
                if (covered.contains(slot)) {
                    migrating.merge(target.id().toString(), SlotSet.of(slot), SlotSet::plus);
                }
            });
        }
        return migrating;
    }

    /** Leaves out the slots to which another node may already accept writes, if reads are linearizable. */
    private SlotSet current(SlotSet slots) {
        if (!condition.linearizable()) {
            return slots;
        }
        if (condition.handsOver() || (condition.replica() && !followsForeignPrimary())) {
            return SlotSet.EMPTY;
        }
        SlotSet held = condition.restrictions().state().held();
        return held.isEmpty() ? slots : slots.minus(held);
    }

    /** Redis and Valkey cannot answer for their slots, and their reads are not linearizable anyway. */
    private boolean followsForeignPrimary() {
        ClusterView now = view.get();
        return now != null && now.nodes().stream()
                .anyMatch(node -> node.id().equals(now.myself().primary()) && node.replicationMode() == ReplicationMode.FOREIGN);
    }

    /** The slots that this node or its primary owns, or imports. A replica that has not been in sync may lack whole slots. */
    private SlotSet served(SlotQuestion asked) {
        ClusterView now = view.get();
        if (now == null || condition.loading() || !linked.getAsBoolean()) {
            return SlotSet.EMPTY;
        }
        Served latest = known;
        if (latest == null || latest.view != now) {
            latest = new Served(now, SlotSet.of(IntStream.range(0, Slot.COUNT).filter(now::isOfMyShard)));
            known = latest;
        }
        return asked.imported() ? asked.slots().filter(slot -> now.isOfMyShard(slot) || now.importingFrom(slot) != null)
                : asked.slots().and(latest.slots);
    }
}
