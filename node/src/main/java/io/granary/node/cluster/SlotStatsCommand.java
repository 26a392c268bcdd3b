package io.granary.node.cluster;

import static io.granary.slots.command.CommandFlag.LOADING;
import static io.granary.slots.command.CommandFlag.STALE;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.node.metrics.SlotStatistics;
import io.granary.resp.ReplyWriter;
import io.granary.slots.Slot;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.Reach;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.Keyspace;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.IntToLongFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * CLUSTER SLOT-STATS: the keys and the load of each slot of this shard, as in Valkey 8 and Redis 8.2, and also the slot's memory in
 * bytes. The counters include only commands that ran on this node since it got the slot.
 */
public final class SlotStatsCommand {

    private static final CommandException BAD_LIMIT =
            Errors.err("Limit has to lie in between 1 and 16384 (maximum number of slots).");

    private final ClusterServices cluster;
    private final Supplier<SlotStatistics> statistics;
    private final List<Metric> metrics;
    private @Nullable ClusterView seen;

    /** A figure of each slot. */
    private record Metric(String name, IntToLongFunction of) {}

    /** @param statistics asked for when the command runs */
    public SlotStatsCommand(ClusterServices cluster, Keyspace keyspace, Supplier<SlotStatistics> statistics) {
        this.cluster = cluster;
        this.statistics = statistics;
        metrics = List.of(
                new Metric("key-count", keyspace::sizeOfSlotWithoutMarkers),
                new Metric("cpu-usec", slot -> statistics.get().micros(slot)),
                new Metric("network-bytes-in", slot -> statistics.get().bytesIn(slot)),
                new Metric("network-bytes-out", slot -> statistics.get().bytesOut(slot)),
                new Metric("memory-bytes", keyspace::bytesOfSlot));
    }

    public List<Command<SlotCall>> table() {
        return Command.family(Group.CLUSTER, Command.of("CLUSTER SLOT-STATS",
                        "<SLOTSRANGE start-slot end-slot | ORDERBY metric [LIMIT limit] [ASC | DESC]>",
                        cluster.inCluster(this::slotStats))
                .arity(-4)
                .reach(Reach.ADMINISTRATION)
                .doc("8.2.0", "O(N) where N is the total number of slots based on arguments. O(N*log(N)) with ORDERBY.",
                        "Returns what each slot of this node's shard holds and costs.")
                .flags(STALE, LOADING)
                .tips("nondeterministic_output", "request_policy:all_shards"));
    }

    private void slotStats(SlotCall call) {
        ClusterView view = look();
        if (call.argc() == 5 && call.is(2, "SLOTSRANGE")) {
            int first = ClusterSlotsCommands.slot(call.request(), 3);
            int last = ClusterSlotsCommands.slot(call.request(), 4);
            if (first > last) {
                throw Errors.err("Start slot number " + first + " is greater than end slot number " + last);
            }
            reply(call.reply(), IntStream.rangeClosed(first, last).filter(slot -> isOurs(view, slot)).toArray());
        } else if (call.argc() >= 4 && call.is(2, "ORDERBY")) {
            reply(call.reply(), ordered(call, view));
        } else {
            throw Errors.subcommandSyntax(call.request());
        }
    }

    private int[] ordered(SlotCall call, ClusterView view) {
        String name = call.request().toText(3);
        Metric metric = metrics.stream().filter(each -> each.name().equalsIgnoreCase(name)).findFirst()
                .orElseThrow(() -> Errors.err("Unrecognized sort metric for ORDERBY."));
        long limit = Slot.COUNT;
        boolean descending = true;
        int limits = 0;
        int orders = 0;
        for (int i = 4; i < call.argc(); i++) {
            if (call.is(i, "LIMIT") && i + 1 < call.argc()) {
                limit = limit(call, ++i);
                limits++;
            } else if (call.is(i, "ASC") || call.is(i, "DESC")) {
                descending = call.is(i, "DESC");
                orders++;
            } else {
                throw Errors.SYNTAX;
            }
            if (limits > 1 || orders > 1) {
                throw Errors.err("Multiple filters of the same type are disallowed.");
            }
        }
        return ordered(view, metric, descending, limit);
    }

    private static long limit(SlotCall call, int argument) {
        long limit = Arguments.integer(call.request(), argument, BAD_LIMIT);
        if (limit < 1 || limit > Slot.COUNT) {
            throw BAD_LIMIT;
        }
        return limit;
    }

    /**
     * Sorts slots by a metric. Each value is read once, because the values change all the time. Slots with equal values keep their
     * order.
     */
    private static int[] ordered(ClusterView view, Metric metric, boolean descending, long limit) {
        record Figure(int slot, long value) {}

        Comparator<Figure> byValue = Comparator.comparingLong(Figure::value);
        return IntStream.range(0, Slot.COUNT).filter(slot -> isOurs(view, slot))
                .mapToObj(slot -> new Figure(slot, metric.of().applyAsLong(slot)))
                .sorted(descending ? byValue.reversed() : byValue)
                .limit(limit).mapToInt(Figure::slot).toArray();
    }

    private void reply(ReplyWriter reply, int[] slots) {
        reply.array(slots.length);
        for (int slot : slots) {
            reply.array(2);
            reply.integer(slot);
            reply.map(metrics.size());
            for (Metric metric : metrics) {
                reply.bulk(metric.name());
                reply.integer(metric.of().applyAsLong(slot));
            }
        }
    }

    private static boolean isOurs(ClusterView view, int slot) {
        NodeView owner = view.owner(slot);
        return owner != null && (owner == view.myself() || owner.id().equals(view.myself().primary()));
    }

    /** Resets the counters of slots that this node has gained or lost since the last call. Called now and then. */
    public synchronized ClusterView look() {
        ClusterView now = cluster.view();
        if (seen != null && !hasSameOwners(seen, now)) {
            for (int slot = 0; slot < Slot.COUNT; slot++) {
                if (isOurs(seen, slot) != isOurs(now, slot)) {
                    statistics.get().forget(slot);
                }
            }
        }
        seen = now;
        return now;
    }

    /** Whether no slot has changed its owner, and this node is still the primary or the replica that it was. */
    private static boolean hasSameOwners(ClusterView one, ClusterView other) {
        return one == other
                || one.ownersAs(other)
                && one.myself().id().equals(other.myself().id())
                && Objects.equals(one.myself().primary(), other.myself().primary());
    }
}
