package io.granary.node.features.search;

import io.granary.modules.search.index.Indexes;
import io.granary.node.condition.NodeCondition;
import io.granary.node.metrics.LoopStatistics;
import io.granary.node.network.EventLoops;
import io.granary.node.system.Clock;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StripeLock;
import io.granary.slots.memory.MemoryExhaustedException;
import java.util.concurrent.TimeUnit;

/**
 * Brings search indexes up to date in short turns, so that the next search finds little to do. After a restart and on a replica, this makes
 * the indexes from the keys, so the first search after a failover does not have to. While clients send commands, it pauses after each turn.
 *
 * <p>In the slots of a cluster, an index is made for its first search. From then on, it is kept up to date like the others.
 */
final class IndexUpkeep {

    static final long PERIOD_MS = 100;

    private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long PAUSE_MS = 4;
    private static final long PAUSE_MS_MAX = 100;
    /** A pause is so many times as long as the turn before it, which takes longer if other processes use the core. */
    private static final int PAUSE_OF_TURN = 8;
    private static final long QUIET_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final Keyspace keyspace;
    private final NodeCondition condition;
    private final EventLoops loops;
    private final Clock clock;
    private final LinkFile links;
    /** Whether links of vectors have to be saved, and whether some are not complete yet. Valid during a turn. */
    private boolean haveNewLinks;
    private boolean areIncomplete;
    /** Whether the last turn had too little time, and the next one is already scheduled. */
    private boolean goesOn;
    /** Of the slots of a cluster, the one with which the next turn begins. So an index with much work does not keep others waiting. */
    private int nextSlot;
    /** The number of commands before the last turn, and the time when it was seen to have changed. */
    private long commands;
    private long busyNanos;

    /** @param links of the indexes in databases whose keys lie in one slot */
    IndexUpkeep(Keyspace keyspace, NodeCondition condition, EventLoops loops, Clock clock, LinkFile links) {
        this.keyspace = keyspace;
        this.condition = condition;
        this.loops = loops;
        this.clock = clock;
        this.links = links;
    }

    /** Takes a turn, unless one is scheduled already. */
    void tick() {
        if (!goesOn) {
            turn();
        }
    }

    private void turn() {
        goesOn = false;
        if (condition.loading() || condition.scriptsBusy()) {
            return;
        }
        long end = clock.nanos() + SLICE_NANOS;
        boolean more = false;
        haveNewLinks = false;
        areIncomplete = false;
        for (int database = 0; database < keyspace.databases(); database++) {
            more |= keyspace.numbers().areDistributed(database)
                    ? catchUpSlots(database, end) : catchUp(database, keyspace.numbers().homeSlot(database), end);
        }
        if (haveNewLinks && !areIncomplete) {
            links.save(() -> new StandaloneLinks(keyspace));
        }
        if (more) {
            goesOn = true;
            long tookMs = TimeUnit.NANOSECONDS.toMillis(clock.nanos() - end + SLICE_NANOS);
            loops.after(isQuiet() ? 0 : Math.clamp(PAUSE_OF_TURN * tookMs, PAUSE_MS, PAUSE_MS_MAX), this::turn);
        }
    }

    /** Whether no client has sent a command for some time. A client that waits for its replies sends none between two turns. */
    private boolean isQuiet() {
        long now = clock.nanos();
        long sum = 0;
        for (LoopStatistics loop : loops.statistics()) {
            sum += loop.commands();
        }
        if (sum != commands) {
            commands = sum;
            busyNanos = now;
        }
        return now - busyNanos > QUIET_NANOS;
    }

    /** Works on the indexes in the slots of a cluster. Returns whether there is more to do. */
    private boolean catchUpSlots(int database, long end) {
        boolean more = false;
        for (int visited = 0; visited < keyspace.slots() && keyspace.events().areFollowed(); visited++) {
            SlotStore store = keyspace.storeIfPresent(database, nextSlot);
            // read without the lock: the next turn sees a new index
            if (store != null && store.follower() != null) {
                if (clock.nanos() - end >= 0) {
                    return true;
                }
                more |= catchUp(database, nextSlot, end);
            }
            nextSlot = (nextSlot + 1) % keyspace.slots();
        }
        return more;
    }

    /** Works on the indexes of a database until the time is over. Returns whether there is more to do. */
    private boolean catchUp(int database, int slot, long end) {
        SlotStore present = keyspace.storeIfPresent(database, slot);
        if (present == null || (present.size() == 0 && present.follower() == null)) {
            return false;
        }
        StripeLock lock = keyspace.lock(slot);
        if (!lock.tryLockBriefly()) {
            areIncomplete = true;
            return present.follower() != null;
        }
        try {
            // read under the lock, because SWAPDB may have replaced the store
            Indexes indexes = Indexes.of(keyspace, keyspace.store(database, slot), clock.unixMs());
            if (indexes == null) {
                return false;
            }
            boolean inFile = !keyspace.numbers().areDistributed(database);
            boolean more = true;
            while (more && clock.nanos() - end < 0) {
                more = indexes.catchUp() || ((!inFile || links.restore(indexes, StandaloneLinks.scope(database))) && indexes.tidy());
            }
            haveNewLinks |= inFile && indexes.haveNewLinks();
            areIncomplete |= inFile && indexes.areIncomplete();
            return more;
        } catch (MemoryExhaustedException _) {
            // the next search gets this error
            return false;
        } finally {
            lock.unlock();
        }
    }
}
