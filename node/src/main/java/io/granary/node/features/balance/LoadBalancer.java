package io.granary.node.features.balance;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeFlag;
import io.granary.gossip.NodeId;
import io.granary.gossip.NodeView;
import io.granary.node.config.Configuration;
import io.granary.node.config.LongSetting;
import io.granary.node.fault.Faults;
import io.granary.node.features.NodeFeature;
import io.granary.node.features.balance.LoadBalance.Move;
import io.granary.node.features.balance.LoadBalance.Primary;
import io.granary.node.log.NodeLog;
import io.granary.node.network.NodeConnection;
import io.granary.node.network.NodeConnector;
import io.granary.node.system.Clock;
import io.granary.resp.Frame;
import io.granary.resp.RequestEncoder;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Measures the load of all slots while the directive is on, and orders the moves that {@link LoadBalance} chooses. All nodes watch the slots
 * move, so each of them can continue. Only the primary with the lowest ID measures and moves.
 */
public final class LoadBalancer implements NodeFeature {

    private static final long TICK_MS = 1000;
    private static final long FAST_TICK_MS = 100;
    /** So much of {@code maxmemory} may be in use after a move. */
    private static final double FULL = 0.8;
    /** After this number of measurements, a move that was ordered has failed, or takes so long that its end does not matter. */
    private static final int TURNS_FOR_A_MOVE = 10;
    /** A move gets at least this time, however short the period is. */
    private static final long MOVE_MS_LEAST = 30_000;
    private static final String CPU = "cpu-usec";
    private static final String MEMORY = "memory-bytes";

    private final Supplier<@Nullable ClusterView> view;
    private final NodeConnector nodes;
    private final Clock clock;
    private final NodeLog log;
    private final Faults faults;
    private final LongSetting slotsAnHour;
    private final LongSetting periodMs;
    private final AtomicBoolean running = new AtomicBoolean();
    private long latestMs;
    private @Nullable Watch watch;

    /** What a node knows while the directive is on. One thread at a time uses it. */
    private static final class Watch {
        private final LoadBalance balance = new LoadBalance();
        private ClusterView seen;
        private final long[] micros = new long[Slot.COUNT];
        private final long[] bytes = new long[Slot.COUNT];
        /** The node that has counted {@link #micros}. */
        private final @Nullable NodeId[] counters = new NodeId[Slot.COUNT];
        private long measuredNanos;
        private boolean measures;
        private @Nullable Move ordered;
        private long orderedNanos;
        private String obstacle = "";

        Watch(ClusterView seen) {
            this.seen = seen;
        }
    }

    /** @param view null if cluster mode is disabled */
    public LoadBalancer(
            Supplier<@Nullable ClusterView> view, NodeConnector nodes, Clock clock, NodeLog log, Faults faults,
            Configuration configuration) {
        this.view = view;
        this.nodes = nodes;
        this.clock = clock;
        this.log = log;
        this.faults = faults;
        slotsAnHour = configuration.number("cluster-balance-slots-per-hour");
        periodMs = configuration.number("cluster-balance-period");
    }

    @Override
    public void schedule(Tasks tasks) {
        tasks.every(hasShortPeriod() ? FAST_TICK_MS : TICK_MS, "the balance of the load", this::tick);
        tasks.urgentWhile(() -> slotsAnHour.value() > 0 && hasShortPeriod());
    }

    /** Whether the period is shorter than the time between the ticks of an idle node. */
    private boolean hasShortPeriod() {
        return periodMs.value() < TICK_MS;
    }

    /** Called regularly on an event loop, so the work is done on another thread. */
    void tick() {
        ClusterView now = view.get();
        if (slotsAnHour.value() == 0 || now == null) {
            watch = running.get() ? watch : null;
            return;
        }
        if (clock.unixMs() - latestMs >= periodMs.value() && running.compareAndSet(false, true)) {
            latestMs = clock.unixMs();
            Watch its = watch == null ? new Watch(now) : watch;
            watch = its;
            Thread.ofVirtual().name("balance").start(() -> {
                try {
                    look(its, now);
                } catch (IOException failure) {
                    // the next turn asks again
                    log.verbose("Balancing: the load cannot be measured: " + failure.getMessage());
                    its.measures = false;
                } catch (RuntimeException | Error fault) {
                    its.measures = false;
                    faults.report("the balance of the load", fault);
                } finally {
                    running.set(false);
                }
            });
        }
    }

    private void look(Watch its, ClusterView now) throws IOException {
        ClusterView before = its.seen;
        its.seen = now;
        its.balance.moved(clock.unixMs(), SlotSet.ALL.filter(slot -> hasMoved(before.owner(slot), now.owner(slot))));
        List<NodeView> primaries = now.nodes().stream().filter(node -> node.isPrimary() && !now.ownedBy(node).isEmpty())
                .sorted(Comparator.comparing(node -> node.id().hex())).toList();
        if (primaries.isEmpty() || primaries.getFirst() != now.myself()) {
            its.measures = false;
            return;
        }
        String obstacle = obstacle(now);
        if (!obstacle.equals(its.obstacle)) {
            its.obstacle = obstacle;
            log.notice(obstacle.isEmpty() ? "Balancing: slots may move again" : "Balancing: no slot moves, because " + obstacle);
        }
        if (!obstacle.isEmpty()) {
            its.measures = false;
            return;
        }
        if (isOnItsWay(its, now)) {
            return;
        }
        List<Primary> all = measure(its, now, primaries);
        Optional<Move> next = its.balance.next(clock.unixMs(), all, its.bytes, (int) slotsAnHour.value());
        if (next.isPresent()) {
            its.ordered = next.get();
            its.orderedNanos = clock.nanos();
            order(next.get(), now);
        }
    }

    /** A failover changes the owner, but not the shard. */
    private static boolean hasMoved(@Nullable NodeView before, @Nullable NodeView after) {
        return before != null && after != null && !before.shard().equals(after.shard());
    }

    /** Why no slot may move now; empty if slots may move. */
    private static String obstacle(ClusterView now) {
        for (NodeView node : now.nodes()) {
            if (node.is(NodeFlag.FAIL) || node.is(NodeFlag.PFAIL)) {
                return node.address() + " is down";
            }
        }
        if (!now.ok()) {
            return now.downReason();
        }
        return now.settled() ? "" : "an operator moves slots";
    }

    /** Whether the slots of the latest move still belong to their former owner. */
    private boolean isOnItsWay(Watch its, ClusterView now) {
        Move ordered = its.ordered;
        NodeView owner = ordered == null ? null : now.owner(ordered.slots().first());
        long tookMs = TimeUnit.NANOSECONDS.toMillis(clock.nanos() - its.orderedNanos);
        boolean overdue = tookMs > Math.max(MOVE_MS_LEAST, TURNS_FOR_A_MOVE * periodMs.value());
        if (ordered == null || owner == null || !owner.id().hex().equals(ordered.source().id()) || overdue) {
            its.ordered = null;
            return false;
        }
        return true;
    }

    private List<Primary> measure(Watch its, ClusterView now, List<NodeView> primaries) throws IOException {
        long[] before = its.micros.clone();
        @Nullable NodeId[] countedBefore = its.counters.clone();
        long seconds = clock.nanos() - its.measuredNanos;
        its.measuredNanos = clock.nanos();
        List<Primary> all = new ArrayList<>();
        for (NodeView node : primaries) {
            SlotSet slots = now.ownedBy(node);
            try (NodeConnection connection = nodes.open(node)) {
                read(connection.ask(RequestEncoder.encode("CLUSTER", "SLOT-STATS", "SLOTSRANGE", "0", Integer.toString(Slot.COUNT - 1))),
                        slots, its);
                long limit = maxMemory(connection.ask(RequestEncoder.encode("CONFIG", "GET", "maxmemory")));
                long[] used = new long[1];
                slots.forEach(slot -> {
                    used[0] += its.bytes[slot];
                    its.counters[slot] = node.id();
                });
                all.add(new Primary(node.id().hex(), node.address(), slots, limit == 0 ? Long.MAX_VALUE : (long) (limit * FULL) - used[0]));
            }
        }
        if (its.measures) {
            double[] loads = new double[Slot.COUNT];
            for (int slot = 0; slot < Slot.COUNT; slot++) {
                // a node that has restarted counts from 0
                long micros = its.micros[slot] < before[slot] ? its.micros[slot] : its.micros[slot] - before[slot];
                // a replica that has taken over may have counted the reads of years
                loads[slot] = Objects.equals(its.counters[slot], countedBefore[slot]) ? micros * 1e9 / Math.max(1, seconds) : LoadBalance.UNKNOWN;
            }
            its.balance.measured(loads);
        } else {
            its.balance.restart();
        }
        its.measures = true;
        return all;
    }

    private static void read(Frame rows, SlotSet slots, Watch its) throws IOException {
        if (rows.isError()) {
            throw new IOException(rows.text());
        }
        for (Frame row : rows.items()) {
            int slot = Integer.parseInt(row.items().getFirst().text());
            List<Frame> fields = row.items().get(1).items();
            if (slot < 0 || slot >= Slot.COUNT || !slots.contains(slot)) {
                continue;
            }
            for (int i = 0; i + 1 < fields.size(); i += 2) {
                long value = fields.get(i).text().equals(CPU) || fields.get(i).text().equals(MEMORY) ? Long.parseLong(fields.get(i + 1).text()) : 0;
                if (fields.get(i).text().equals(CPU)) {
                    its.micros[slot] = Math.max(0, value);
                } else if (fields.get(i).text().equals(MEMORY)) {
                    its.bytes[slot] = Math.max(0, value);
                }
            }
        }
    }

    private static long maxMemory(Frame setting) {
        return setting.isError() || setting.items().size() < 2 ? 0 : Long.parseLong(setting.items().get(1).text());
    }

    private void order(Move move, ClusterView now) throws IOException {
        log.notice("Balancing: moving slots " + move.slots() + " from " + move.source().name() + " to " + move.target().name() + ". " + move.reason());
        for (NodeView node : now.nodes()) {
            if (node.id().hex().equals(move.source().id())) {
                try (NodeConnection connection = nodes.open(node)) {
                    Frame reply = connection.ask(RequestEncoder.encode("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE",
                            Integer.toString(move.slots().first()), Integer.toString(move.slots().last()), "NODE", move.target().id()));
                    if (reply.isError()) {
                        log.warning("Balancing: " + move.source().name() + " refuses to move slots: " + reply.text());
                    }
                }
            }
        }
    }
}
