package io.granary.node;

import io.granary.modules.DataTypes;
import io.granary.node.changes.FieldRemovals;
import io.granary.node.changes.ImplicitDeletes;
import io.granary.node.changes.UnitLog;
import io.granary.node.client.ClientRegistry;
import io.granary.node.condition.ActiveDefrag;
import io.granary.node.condition.KeyRemover;
import io.granary.node.condition.MemoryGuard;
import io.granary.node.condition.NodeCondition;
import io.granary.node.condition.ReplicaExpiries;
import io.granary.node.config.Configuration;
import io.granary.node.config.LongSetting;
import io.granary.node.fault.Faults;
import io.granary.node.metrics.Rates;
import io.granary.node.network.EventLoops;
import io.granary.node.process.MemoryConsumer;
import io.granary.node.snapshot.Saves;
import io.granary.node.system.Clock;
import io.granary.node.waiting.BlockedRequests;
import io.granary.slots.keyspace.ActiveExpiry;
import io.granary.slots.keyspace.HeldLongException;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.types.ExpiredElements;
import java.util.concurrent.TimeUnit;

/**
 * The regular work of a node on one of its event loops: removes expired keys, evicts keys, frees and compacts memory, ends pauses,
 * closes idle clients, starts due snapshots and samples rates. Each run is short, because the clients of that event loop wait for it. It
 * runs ten times a second while there is something to do ({@link #isUrgent}).
 */
final class Housekeeping {

    private static final long PERIOD_MS = 100;

    /** How often the node looks for clients that it has to close. */
    private static final long CLIENTS_PERIOD_MS = 1000;

    /**
     * The longest time for expiring keys and freeing memory in one run. If work is left, the next run follows after
     * {@link #PAUSE_MS}.
     */
    private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long PAUSE_MS = 4;

    /** How often random samples check for many expired keys. They read the numbers of all slots, which an idle node should do seldom. */
    private static final long SEARCH_PERIOD_MS = 500;

    private final Clock clock;
    private final Keyspace keyspace;
    private final ActiveExpiry expiry;
    private final ExpiredElements fields;
    private final NodeCondition condition;
    private final MemoryGuard memoryGuard;
    private final ActiveDefrag defrag;
    private final ClientRegistry registry;
    private final Saves saves;
    private final Rates rates;
    private final EventLoops loops;
    private final LongSetting idleSeconds;
    private final ImplicitDeletes removals;
    private final ReplicaExpiries replicaExpiries;
    private final BlockedRequests blocked;
    private final Faults faults;
    /** Whether the last run had too little time to expire and free everything, and the next run is already scheduled. */
    private boolean goesOn;
    /** Whether the next slice of compaction is already scheduled. */
    private boolean compacts;
    /** When random samples have last found few expired keys. */
    private long searchedMs;

    Housekeeping(Parts node, Rates rates, EventLoops loops, ReplicaExpiries replicaExpiries, BlockedRequests blocked) {
        Configuration configuration = node.base().configuration();
        UnitLog units = node.storage().propagation();
        clock = node.base().clock();
        keyspace = node.storage().keyspace();
        expiry = node.storage().expiry();
        condition = node.base().condition();
        memoryGuard = node.storage().memoryGuard();
        defrag = node.storage().defrag();
        registry = node.clients().registry();
        saves = node.copies().persistence().saves();
        this.rates = rates;
        this.loops = loops;
        this.replicaExpiries = replicaExpiries;
        this.blocked = blocked;
        idleSeconds = configuration.number("timeout");
        fields = new ExpiredElements(DataTypes.KINDS, keyspace, condition::removesExpired, new FieldRemovals(units));
        removals = new ImplicitDeletes(units, configuration.flag("lazyfree-lazy-expire"));
        faults = node.base().faults();
    }

    void start() {
        loops.every(PERIOD_MS, () -> guarded(this::turn));
        loops.every(CLIENTS_PERIOD_MS, () -> guarded(this::closeClients));
        loops.urgentWhile(this::isUrgent);
    }

    /** Whether there is work that may not wait for a second, although no client sends requests. */
    private boolean isUrgent() {
        return goesOn || condition.paused() || condition.awaitsData() || condition.scriptsBusy() || saves.isDueWithin(EventLoops.REST_MS)
                || condition.budget().pressure().stops(MemoryConsumer.REQUEST)
                || blocked.isDueBy(clock.unixMs() + EventLoops.REST_MS) || condition.expiresActively() && expires();
    }

    private boolean expires() {
        return condition.replica() ? replicaExpiries.size() > 0 : expiry.isNeeded() || fields.isNeeded();
    }

    /** Reports a failure and lets the next run take place: without housekeeping no key would expire and no pause would end. */
    private void guarded(Runnable work) {
        try {
            work.run();
        } catch (HeldLongException _) {
            // a script is busy; the next turn goes on
        } catch (RuntimeException | Error fault) {
            faults.report("housekeeping", fault);
        }
    }

    private void turn() {
        condition.delays().tick(clock.unixMs());
        rates.sample(keyspace.usedMemory());
        condition.budget().tick();
        registry.evictClients();
        memoryGuard.review();
        memoryGuard.followSlots();
        // A busy script may hold any lock. As in Redis, the node neither saves data nor removes keys until the script ends.
        if (!condition.scriptsBusy()) {
            if (!condition.loading() && !condition.emptied()) {
                saves.tick();
            }
            if (!goesOn) {
                expireAndReclaim();
            }
        }
        if (!compacts) {
            compact();
        }
        loops.announceChanges();
    }

    private void compact() {
        long pauseNanos = defrag.work();
        compacts = pauseNanos != ActiveDefrag.IDLE;
        if (compacts) {
            loops.afterNanos(pauseNanos, this::compact);
        }
    }

    private void closeClients() {
        registry.closeSlow();
        if (idleSeconds.value() > 0) {
            registry.closeIdle(clock.unixMs() - idleSeconds.value() * 1000);
        }
    }

    private void expireAndReclaim() {
        goesOn = false;
        try {
            removeAndReclaim();
        } catch (HeldLongException _) {
            // a script is busy; the next turn goes on
        } catch (RuntimeException | Error fault) {
            faults.fatal("expiry or eviction", fault);
        }
    }

    private void removeAndReclaim() {
        long end = clock.nanos() + SLICE_NANOS;
        boolean more = keyspace.reclaim();
        // The other half of the time is for expired keys.
        while (more && clock.nanos() - end < -SLICE_NANOS / 2) {
            more = keyspace.reclaim();
        }
        more |= memoryGuard.tryRemoving(KeyRemover::enforceLimits);
        if (condition.expiresActively() && condition.removesExpired()) {
            more |= searchExpired();
            expiry.step(clock.unixMs(), () -> clock.nanos() - end >= 0, removals);
            fields.step(clock.unixMs(), () -> clock.nanos() - end >= 0);
            more |= clock.nanos() - end >= 0;
        } else if (condition.expiresActively() && condition.replica()) {
            replicaExpiries.step(clock.unixMs(), () -> clock.nanos() - end >= 0);
        }
        if (more) {
            goesOn = true;
            loops.after(PAUSE_MS, () -> guarded(this::expireAndReclaim));
        }
    }

    /** Returns whether many expired keys are left. */
    private boolean searchExpired() {
        if (Math.abs(clock.unixMs() - searchedMs) < SEARCH_PERIOD_MS) {
            return false;
        }
        boolean more = memoryGuard.tryRemoving(remover -> remover.expire(SLICE_NANOS));
        searchedMs = more ? searchedMs : clock.unixMs();
        return more;
    }
}
