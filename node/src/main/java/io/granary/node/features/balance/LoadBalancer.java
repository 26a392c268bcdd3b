package io.granary.node.features.balance;

import io.granary.gossip.ClusterView;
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
 * Measures the load of all slots while the directive is on, and orders the moves that {@link LoadBalance} chooses. All nodes watch the
 * slots move, so each of them can continue. Only the primary with the lowest ID measures and moves.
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
    private static final String SUBJECT = "the balance of the load";
    private static final String CPU = "cpu-usec";
    private static final String LIMIT = "maxmemory:";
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
    private @Nullable Watch current;
    private volatile boolean stopped;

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
        private String loggedReason = "";
        private String loggedFailure = "";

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
        tasks.every(hasShortPeriod() ? FAST_TICK_MS : TICK_MS, SUBJECT, this::tick);
        tasks.urgentWhile(() -> slotsAnHour.value() > 0 && hasShortPeriod());
    }

    /** Whether the period is shorter than the time between the ticks of an idle node. */
    private boolean hasShortPeriod() {
        return periodMs.value() < TICK_MS;
    }

    @Override
    public void stop() {
        stopped = true;
    }

    /** Called regularly on an event loop, so the work is done on another thread. */
    void tick() {
        ClusterView now = view.get();
        if (slotsAnHour.value() == 0 || now == null) {
            current = running.get() ? current : null;
            return;
        }
        if (clock.unixMs() - latestMs >= periodMs.value() && running.compareAndSet(false, true)) {
            latestMs = clock.unixMs();
            Watch watch = current == null ? new Watch(now) : current;
            current = watch;
            faults.threads().startVirtual("balance", () -> turn(watch, now));
        }
    }

    /** After a failure, the next turn begins to measure anew. */
    private void turn(Watch watch, ClusterView now) {
        try {
            balance(watch, now);
            watch.loggedFailure = "";
        } catch (IOException failure) {
            watch.measures = false;
            String reason = String.valueOf(failure.getMessage());
            if (!reason.equals(watch.loggedFailure)) {
                watch.loggedFailure = reason;
                log.notice("Balancing: the load cannot be measured: " + reason);
            }
        } catch (RuntimeException | Error fault) {
            watch.measures = false;
            // the event loops of a node that stops reject new connections
            if (!stopped) {
                faults.report(SUBJECT, fault);
            }
        } finally {
            running.set(false);
        }
    }

    private void balance(Watch watch, ClusterView now) throws IOException {
        ClusterView before = watch.seen;
        watch.seen = now;
        watch.balance.moved(clock.unixMs(), SlotSet.ALL.filter(slot -> hasMoved(before.owner(slot), now.owner(slot))));
        List<NodeView> primaries = now.nodes().stream().filter(node -> node.isPrimary() && !now.ownedBy(node).isEmpty())
                .sorted(Comparator.comparing(node -> node.id().hex())).toList();
        if (primaries.isEmpty() || primaries.getFirst() != now.myself()) {
            watch.measures = false;
            return;
        }
        String reason = reasonToWait(now);
        if (!reason.equals(watch.loggedReason)) {
            watch.loggedReason = reason;
            log.notice(reason.isEmpty() ? "Balancing: slots may move again" : "Balancing: no slot moves, because " + reason);
        }
        if (!reason.isEmpty()) {
            watch.measures = false;
            return;
        }
        if (isOnItsWay(watch, now)) {
            return;
        }
        List<Primary> all = measure(watch, now, primaries);
        Optional<Move> next = watch.balance.next(clock.unixMs(), all, watch.bytes, (int) slotsAnHour.value());
        if (next.isPresent()) {
            watch.ordered = next.get();
            watch.orderedNanos = clock.nanos();
            order(next.get(), now);
        }
    }

    /** A failover changes the owner, but not the shard. */
    private static boolean hasMoved(@Nullable NodeView before, @Nullable NodeView after) {
        return before != null && after != null && !before.shard().equals(after.shard());
    }

    /** Why no slot may move now; empty if slots may move. */
    private static String reasonToWait(ClusterView now) {
        for (NodeView node : now.nodes()) {
            if (node.isUnreachable()) {
                return node.address() + " is down";
            }
        }
        if (!now.ok()) {
            return now.downReason();
        }
        return now.settled() ? "" : "an operator moves slots";
    }

    /** Whether the slots of the latest move still belong to their former owner. */
    private boolean isOnItsWay(Watch watch, ClusterView now) {
        Move ordered = watch.ordered;
        NodeView owner = ordered == null ? null : now.owner(ordered.slots().first());
        long tookMs = TimeUnit.NANOSECONDS.toMillis(clock.nanos() - watch.orderedNanos);
        boolean overdue = tookMs > Math.max(MOVE_MS_LEAST, TURNS_FOR_A_MOVE * periodMs.value());
        if (ordered == null || owner == null || !owner.id().hex().equals(ordered.source().id()) || overdue) {
            watch.ordered = null;
            return false;
        }
        return true;
    }

    private List<Primary> measure(Watch watch, ClusterView now, List<NodeView> primaries) throws IOException {
        long[] before = watch.micros.clone();
        @Nullable NodeId[] countedBefore = watch.counters.clone();
        long elapsedNanos = Math.max(1, clock.nanos() - watch.measuredNanos);
        watch.measuredNanos = clock.nanos();
        List<Primary> all = new ArrayList<>();
        for (NodeView node : primaries) {
            SlotSet slots = now.ownedBy(node);
            try (NodeConnection connection = nodes.open(node)) {
                read(connection.ask(RequestEncoder.encode("CLUSTER", "SLOT-STATS", "SLOTSRANGE", "0", Integer.toString(Slot.COUNT - 1))),
                        slots, watch);
                long limit = maxMemory(connection.order("INFO", "memory"));
                long[] used = new long[1];
                slots.forEach(slot -> {
                    used[0] += watch.bytes[slot];
                    watch.counters[slot] = node.id();
                });
                long room = limit == 0 ? Long.MAX_VALUE : (long) (limit * FULL) - used[0];
                all.add(new Primary(node.id().hex(), node.address(), slots, room));
            } catch (IOException failure) {
                throw new IOException(node.address() + ": " + failure.getMessage(), failure);
            }
        }
        if (watch.measures) {
            double[] loads = new double[Slot.COUNT];
            for (int slot = 0; slot < Slot.COUNT; slot++) {
                // a node that has restarted counts from 0
                long micros = watch.micros[slot] < before[slot] ? watch.micros[slot] : watch.micros[slot] - before[slot];
                // a replica that has taken over may have counted the reads of years
                boolean sameCounter = Objects.equals(watch.counters[slot], countedBefore[slot]);
                loads[slot] = sameCounter ? micros * 1e9 / elapsedNanos : LoadBalance.UNKNOWN;
            }
            watch.balance.measured(loads);
        } else {
            watch.balance.restart();
        }
        watch.measures = true;
        return all;
    }

    private static void read(Frame rows, SlotSet slots, Watch watch) throws IOException {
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
                switch (fields.get(i).text()) {
                    case CPU -> watch.micros[slot] = Math.max(0, Long.parseLong(fields.get(i + 1).text()));
                    case MEMORY -> watch.bytes[slot] = Math.max(0, Long.parseLong(fields.get(i + 1).text()));
                    default -> { }
                }
            }
        }
    }

    private static long maxMemory(String info) throws IOException {
        return info.lines().filter(line -> line.startsWith(LIMIT)).mapToLong(line -> Long.parseLong(line.substring(LIMIT.length())))
                .findFirst().orElseThrow(() -> new IOException("INFO does not tell maxmemory"));
    }

    private void order(Move move, ClusterView now) throws IOException {
        log.notice("Balancing: moving slots " + move.slots() + " from " + move.source().name() + " to " + move.target().name() + ". "
                + move.reason());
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
