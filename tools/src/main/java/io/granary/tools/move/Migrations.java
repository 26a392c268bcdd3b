package io.granary.tools.move;

import io.granary.gossip.Backoff;
import io.granary.slots.SlotRange;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Access;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.MemoryLimit;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.StopSign;
import io.granary.tools.plan.SlotCosts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Moves slots with CLUSTER MIGRATESLOTS, which Valkey 9 supports, too: the source streams whole ranges to the target and hands
 * them over at once. A large move is split into several migrations, one after the other, so that its progress is visible and a
 * failure costs little.
 */
final class Migrations implements Way {

    private static final int KEYS_AT_ONCE = 250_000;
    /** A cache cannot evict the keys of a running migration, so they take at most the fraction that capacity checks leave free. */
    private static final int CACHE_DIVISOR = 20;
    private static final int TRIES = 3;
    private static final Backoff POLL_MS = new Backoff(5, 20);

    private final Access access;
    private final SlotCosts keys;
    private final Progress progress;
    private final StopSign stop;
    private final MigrationWindow window = new MigrationWindow();
    /** A monitor for each target that is a cache. It gets one migration at a time, however many sources it has. */
    private final Map<String, Object> turns = new ConcurrentHashMap<>();

    /** @param keys the number of keys of each slot */
    Migrations(Access access, SlotCosts keys, Progress progress, StopSign stop) {
        this.access = access;
        this.keys = keys;
        this.progress = progress;
        this.stop = stop;
    }

    /** Whether the source supports CLUSTER MIGRATESLOTS and the target runs the same kind of server. */
    static boolean areKnownTo(NodeReport source, NodeReport target, Access access) throws IOException {
        if (source.isGranary() != target.isGranary()) {
            return false;
        }
        try (Connection connection = Connection.open(source.address(), access)) {
            MigrationJob.of(connection);
            return true;
        } catch (ErrorReply _) {
            return false;
        }
    }

    @Override
    public void move(NodeReport source, NodeReport target, SlotSet slots) throws IOException {
        Object turn = MemoryLimit.isCache(target) ? turns.computeIfAbsent(target.id(), _ -> new Object()) : new Object();
        synchronized (turn) {
            try (Connection connection = Connection.open(source.address(), access)) {
                for (SlotSet part : parts(slots, keysAtOnce(source, target))) {
                    migrate(connection, target, part);
                }
            }
        }
    }

    private static long keysAtOnce(NodeReport source, NodeReport target) {
        long keyBytes = Math.max(1, MemoryLimit.plainDataBytes(source.info()) / Math.max(1, source.keys()));
        // rounded, so that two runs of the same plan split it alike
        return MemoryLimit.isCache(target) ? Math.clamp(Long.highestOneBit(target.maxMemory() / CACHE_DIVISOR / keyBytes), 1, KEYS_AT_ONCE)
                : KEYS_AT_ONCE;
    }

    /** Splits the slots into parts with a limited number of keys each. */
    private List<SlotSet> parts(SlotSet slots, long keysMax) {
        List<BitSet> parts = new ArrayList<>();
        long inLast = 0;
        for (int slot = slots.next(0); slot >= 0; slot = slots.next(slot + 1)) {
            if (parts.isEmpty() || (keys.of(slot) > 0 && inLast + keys.of(slot) > keysMax)) {
                parts.add(new BitSet());
                inLast = 0;
            }
            parts.getLast().set(slot);
            inLast += keys.of(slot);
        }
        return parts.stream().map(SlotSet::of).toList();
    }

    private void migrate(Connection source, NodeReport target, SlotSet slots) throws IOException {
        String outcome = "";
        for (int i = 0; i < TRIES; i++) {
            Part part = new Part(slots.size(), keys.sum(slots));
            boolean done = false;
            boolean full;
            window.enter();
            try {
                if (stop.isSet()) {
                    return;
                }
                MigrationJob ended = await(source, target, start(source, target, slots), part::copied);
                done = ended.hasSucceeded();
                full = ended.ranOutOfMemory();
                outcome = ended.outcome();
            } finally {
                window.leave(done);
                part.ended(done);
            }
            if (done) {
                return;
            }
            if (full) {
                throw new IOException(outcome);
            }
        }
        throw new IOException("moving " + slots + " to " + target.address() + " failed " + TRIES + " times; " + outcome);
    }

    /** The slots and keys of one migration that the progress already includes. */
    private final class Part {

        private final int slotsInAll;
        private final long keysInAll;
        private int slots;
        private long keys;

        Part(int slotsInAll, long keysInAll) {
            this.slotsInAll = slotsInAll;
            this.keysInAll = keysInAll;
        }

        void copied(MigrationJob job) {
            count(Math.min(slotsInAll, job.slotsCopied()), Math.min(keysInAll, job.keysCopied()));
        }

        /**
         * Adds the rest of the migration to the progress if it has succeeded. Otherwise, removes the whole migration from the
         * progress.
         */
        void ended(boolean success) {
            count(success ? slotsInAll : 0, success ? keysInAll : 0);
        }

        private void count(int nowSlots, long nowKeys) {
            progress.moved(nowSlots - slots, nowKeys - keys);
            slots = nowSlots;
            keys = nowKeys;
        }
    }

    private String start(Connection source, NodeReport target, SlotSet slots) throws IOException {
        Set<String> before = MigrationJob.of(source).stream().map(MigrationJob::name).collect(Collectors.toSet());
        List<Object> words = new ArrayList<>(List.of("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE"));
        for (SlotRange range : slots.ranges()) {
            words.add(range.first());
            words.add(range.last());
        }
        words.add("NODE");
        words.add(target.id());
        try {
            source.call(words.toArray());
        } catch (ErrorReply refused) {
            // another run with the same plan was faster
            return jobs(source, target).stream()
                    .filter(job -> job.targetId().equals(target.id()) && job.slots().equals(slots)
                            && (job.isRunning() || (job.hasSucceeded() && owns(target, slots))))
                    .map(MigrationJob::name).findFirst().orElseThrow(() -> refused);
        }
        return jobs(source, target).stream()
                .filter(job -> !before.contains(job.name()) && job.targetId().equals(target.id())
                        && job.slots().equals(slots))
                .map(MigrationJob::name).findFirst()
                .orElseThrow(() -> new IOException("the source shows no migration of " + slots + " to " + target.address()));
    }

    private boolean owns(NodeReport target, SlotSet slots) {
        return slots.minus(NodeReport.of(target.address(), access).slots()).isEmpty();
    }

    /**
     * The migrations that the source reports. A source that has given away its last slot becomes a replica of the target. While
     * it loads the target's data, the target is asked instead.
     */
    private List<MigrationJob> jobs(Connection source, NodeReport target) throws IOException {
        try {
            return MigrationJob.of(source);
        } catch (ErrorReply refused) {
            if (!refused.is("LOADING")) {
                throw refused;
            }
            try (Connection connection = Connection.open(target.address(), access)) {
                return MigrationJob.of(connection);
            }
        }
    }

    /**
     * Waits for the end of a migration. Fails if the migration makes no progress for as long as one reply may take.
     *
     * @param seen gets the state of the migration after each poll
     */
    MigrationJob await(Connection source, NodeReport target, String name, Consumer<MigrationJob> seen) throws IOException {
        Deadline patience = Deadline.inMs(access.timeoutMs());
        MigrationJob last = null;
        long waitMs = POLL_MS.first();
        while (true) {
            Optional<MigrationJob> now =
                    jobs(source, target).stream().filter(job -> job.name().equals(name)).findFirst();
            if (now.isEmpty()) {
                throw new IOException("the source has forgotten the migration " + name);
            }
            if (!now.get().isRunning()) {
                return now.get();
            }
            seen.accept(now.get());
            if (now.get().equals(last) && patience.passed()) {
                throw new IOException("the migration " + name + " does not get on (" + now.get().outcome()
                        + "); CLUSTER CANCELSLOTMIGRATIONS at its source ends it");
            }
            patience = now.get().equals(last) ? patience : Deadline.inMs(access.timeoutMs());
            last = now.get();
            Deadline.pause(waitMs, "interrupted while slots were moved");
            waitMs = POLL_MS.after(waitMs);
        }
    }
}
