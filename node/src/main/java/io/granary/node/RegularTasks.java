package io.granary.node;

import io.granary.node.fault.Faults;
import io.granary.node.features.NodeFeature;
import io.granary.node.info.GcPauses;
import io.granary.node.network.EventLoops;
import io.granary.node.network.PeerPorts;
import io.granary.node.process.MemoryMeter;
import io.granary.node.replication.SyncCapacity;
import io.granary.node.slotmigration.SlotMigrations;
import io.granary.node.snapshot.LoadingLog;
import io.granary.slots.keyspace.HeldLongException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;

/**
 * The periodic tasks of a node's parts, beside {@link Housekeeping}, and their periods. All tasks run on one event loop that
 * also serves clients, so each task is short. In an idle node they run once a second, unless one of them says that it is urgent.
 */
final class RegularTasks implements NodeFeature.Tasks, AutoCloseable {

    /** How often the node checks its replicas. */
    private static final long REPLICAS_PERIOD_MS = 100;

    /** How often the node may check whether its certificates were replaced. */
    private static final long CERTIFICATES_PERIOD_MS = 1000;

    /** How often the node checks whether the append-only file needs a rewrite. */
    private static final long AOF_PERIOD_MS = 100;

    /** How often the tracking table drops keys beyond {@code tracking-table-max-keys}. */
    private static final long TRACKING_PERIOD_MS = 100;

    /** How often the node looks for connections that MIGRATE no longer needs. */
    private static final long CONNECTIONS_PERIOD_MS = 1000;

    /** How often the node checks whether it has gained or lost a slot whose commands are counted. */
    private static final long SLOT_STATISTICS_PERIOD_MS = 100;

    private final Parts node;
    private final EventLoops loops;
    private final Faults faults;
    private final List<Runnable> releases = new CopyOnWriteArrayList<>();

    RegularTasks(Parts node, EventLoops loops) {
        this.node = node;
        this.loops = loops;
        this.faults = node.base().faults();
    }

    /** Starts the tasks that already run while the node loads its files. */
    void startLoading() {
        every(LoadingLog.PERIOD_MS, "the progress of loading",
                new LoadingLog(node.copies().persistence(), node.base().clock(), node.base().log())::tell);
    }

    /** Starts all other tasks. */
    void start() {
        every(REPLICAS_PERIOD_MS, "replication", node.copies().replicas()::tick);
        SyncCapacity room = node.copies().replication().room();
        every(SyncCapacity.PERIOD_MS, "the sync capacity of a replica", () -> {
            room.tick();
            node.peers().cluster().unfit(room.isUnfit());
        });
        every(CERTIFICATES_PERIOD_MS, "certificates", node.base().tls()::tick);
        urgentWhile(node.copies().replicas()::isUrgent);
        every(AOF_PERIOD_MS, "the append-only file", node.copies().appendOnlyFile()::tick);
        urgentWhile(node.copies().appendOnlyFile()::isUrgent);
        every(TRACKING_PERIOD_MS, "the keys that clients have read", node.clients().tracking()::tick);
        urgentWhile(node.clients().tracking()::isOverLimit);
        every(CONNECTIONS_PERIOD_MS, "MIGRATE's connections", node.moves().transfers()::closeIdle);
        // The pauses of an embedded node belong to the program around it.
        MemoryMeter meter = node.base().surroundings().memory();
        if (meter != null) {
            every(GcPauses.PERIOD_MS, "GC pauses", () -> node.pauses().poll(meter));
        }
        if (node.base().facts().clustered()) {
            every(SlotMigrations.PERIOD_MS, "moves of slots", node.moves().migrations()::tick);
            urgentWhile(node.moves().migrations()::isUrgent);
            every(SLOT_STATISTICS_PERIOD_MS, "the slots' statistics", node.slotStats()::look);
            every(PeerPorts.PERIOD_MS, "the ports of other nodes", node.peers().ports()::tick);
        }
        node.features().forEach(feature -> feature.schedule(this));
    }

    /** Ends after the event loops, so no task runs any more. */
    @Override
    public void close() {
        releases.forEach(Runnable::run);
    }

    @Override
    public void onEnd(Runnable release) {
        releases.add(release);
    }

    @Override
    public void urgentWhile(BooleanSupplier condition) {
        loops.urgentWhile(condition);
    }

    @Override
    public void every(long periodMs, String what, Runnable task) {
        loops.every(periodMs, () -> {
            try {
                task.run();
            } catch (HeldLongException _) {
                // a script is busy; the next time goes on
            } catch (RuntimeException | Error fault) {
                faults.report(what, fault);
            }
        });
    }
}
