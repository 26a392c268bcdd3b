package io.granary.node.slotmigration;

import io.granary.node.changes.Propagation;
import io.granary.node.fault.NodeThreads;
import io.granary.node.snapshot.OpenImports;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Effects;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.StripeLock;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The slots that this node is importing but does not own yet. Clients do not see their keys. The slots are empty before the
 * migration, and again after a failed one.
 *
 * <p>Replicas get the data in the replication stream, which also tells them the slots. So the replicas hide these keys, too, and a
 * replica that is promoted during the migration removes the incomplete data. A snapshot names the imports that are open at its
 * moment. Redis and Valkey would treat these requests as errors in the stream. So no replica is told while one of them runs Redis
 * or Valkey, and the stream repeats the open imports regularly.
 */
final class ImportedSlots implements OpenImports {

    private static final int FORGET_TRIES = 5;
    private static final long FORGET_RETRY_MS = 200;

    private final MigrationServices services;
    private final HandOverSteps steps;
    private final Keyspace keyspace;
    private final Propagation propagation;
    private final Effects effects = new Effects();
    /** On a replica: the slots that its primary is importing, by the name of the job. */
    private final Map<String, SlotSet> ofPrimary = new ConcurrentHashMap<>();
    /** This node's own imports that are open in the replication stream, by the name of the job. */
    private final Map<String, SlotSet> told = new ConcurrentHashMap<>();
    /** This node's own imports between {@link #begin} and their end, by the name of the job. */
    private final Map<String, SlotSet> running = new ConcurrentHashMap<>();
    private final AtomicBoolean arrived = new AtomicBoolean();

    ImportedSlots(MigrationServices services, HandOverSteps steps) {
        this.services = services;
        this.steps = steps;
        keyspace = services.keyspace();
        propagation = services.propagation();
    }

    /** Whether slots may have arrived in this shard since the last call. A replica does not know whether an import has succeeded. */
    boolean takeArrival() {
        return arrived.getAndSet(false);
    }

    // ---- in snapshots

    @Override
    public List<String> describe() {
        // an import moves from the first map to the second
        Map<String, SlotSet> open = new TreeMap<>(told);
        open.putAll(ofPrimary);
        return open.entrySet().stream().map(each -> each.getKey() + ":" + each.getValue()).toList();
    }

    /** A node that knows no other has got its file from an operator, who wants all keys. */
    @Override
    public void loaded(List<String> descriptions) {
        if (services.condition().replica()) {
            untrackAll();
        }
        if (steps.view().nodes().size() == 1) {
            return;
        }
        for (String text : descriptions) {
            int colon = text.lastIndexOf(':');
            SlotSet slots = colon < 0 ? null : SlotRanges.parse(text.substring(colon + 1));
            if (slots != null && !told.containsKey(text.substring(0, colon))) {
                track(text.substring(0, colon), slots);
            }
        }
    }

    // ---- on the target

    /** Hides the slots and prepares them for the data. */
    void begin(MigrationJob.Plan plan) {
        keyspace.hidden().add(plan.slots());
        running.put(plan.name(), plan.slots());
        if (services.changes().await()) {
            announceNow(plan.name());
        }
        services.cluster().deleteKeys(plan.slots().toArray());
    }

    /** Tells the replicas of the running migrations again. Does nothing while writes are paused. */
    void announce() {
        for (String job : running.keySet()) {
            if (services.changes().begin()) {
                announceNow(job);
            }
        }
    }

    /** Tells the replicas of a migration unless it has ended, and ends the change that the caller has begun. */
    private synchronized void announceNow(String job) {
        SlotSet slots = running.get(job);
        if (slots == null || !services.replicas().hideImports()) {
            services.changes().end();
            return;
        }
        List<String> ranges = SlotRanges.words(slots);
        tell(() -> {
            told.put(job, slots);
            effects.request(Effects.NO_DATABASE, 6 + ranges.size()).arg("CLUSTER").arg("SYNCSLOTS").arg("IMPORT")
                    .arg("NAME").arg(job).arg("SLOTSRANGE");
            ranges.forEach(effects::arg);
        });
    }

    /** Shows the keys of the slots: this node owns the slots now. */
    void keep(MigrationJob.Plan plan) {
        arrived.set(true);
        keyspace.hidden().remove(plan.slots());
        stopAnnouncing(plan.name());
        announceEnd(plan.name());
    }

    private synchronized void stopAnnouncing(String job) {
        running.remove(job);
    }

    private void announceEnd(String job) {
        if (told.containsKey(job)) {
            tellEnd(job);
        }
    }

    /** Does nothing if this node is no primary any more. */
    private void tellEnd(String job) {
        if (services.changes().await()) {
            tell(() -> {
                untrack(job);
                effects.request(Effects.NO_DATABASE, 5).arg("CLUSTER").arg("SYNCSLOTS").arg("IMPORTED").arg("NAME").arg(job);
            });
        }
    }

    /**
     * Appends a request to the replication log unless this node is a replica, and ends the change that the caller has begun. The lock of a
     * slot is held meanwhile, so this node cannot stop being a primary, and no snapshot can begin.
     */
    private synchronized void tell(Runnable request) {
        StripeLock lock = keyspace.stripe(0);
        lock.lock();
        try {
            if (!services.condition().replica()) {
                request.run();
                if (propagation.active()) {
                    propagation.append(effects);
                }
                effects.clear();
            }
        } finally {
            lock.unlock();
            services.changes().end();
        }
        propagation.wake();
    }

    /**
     * Removes the data of a migration. If this node is replaced before it has done so, its successor removes the data. Like the other
     * replicas, this node then tracks the import until the stream tells its end. The same holds for an import that is open in the files
     * from which this node has started.
     */
    void remove(MigrationJob.Plan plan) {
        stopAnnouncing(plan.name());
        if (!services.condition().replica()) {
            services.cluster().deleteKeys(plan.slots().toArray());
            announceEnd(plan.name());
        }
        // atomic, because the end may arrive at this moment
        told.compute(plan.name(), (job, slots) -> {
            if (slots != null) {
                ofPrimary.put(job, slots);
            } else if (!ofPrimary.containsKey(job)) {
                keyspace.hidden().remove(plan.slots());
            }
            return null;
        });
        forget(plan.name());
    }

    /** Makes the gossip machine forget an import. Tries again if the machine is busy. */
    void forget(String job) {
        for (int i = 1; ; i++) {
            try {
                steps.forget(job);
                return;
            } catch (HandOverSteps.Refused refused) {
                if (i == FORGET_TRIES) {
                    services.log().warning("What came of slot migration " + job + " is not forgotten: "
                            + refused.getMessage());
                    return;
                }
            }
            if (!NodeThreads.sleep(FORGET_RETRY_MS)) {
                return;
            }
        }
    }

    // ---- on a replica of the target

    /** The primary has started to import slots. On an event loop. */
    void track(String job, SlotSet slots) {
        ofPrimary.put(job, slots);
        keyspace.hidden().add(slots);
    }

    /** The primary no longer imports the slots of this job. On an event loop. */
    void untrack(String job) {
        told.remove(job);
        SlotSet slots = ofPrimary.remove(job);
        if (slots != null) {
            arrived.set(true);
            keyspace.hidden().remove(slots);
        }
    }

    /** Forgets all imports of the primary whose stream has ended. */
    void untrackAll() {
        told.clear();
        ofPrimary.keySet().forEach(this::untrack);
    }

    /** Whether a former primary has left incomplete imports. */
    boolean hasLeftovers() {
        return !ofPrimary.isEmpty();
    }

    /**
     * Removes the data of imports that the former primary has not completed. This node is a primary now, and these migrations will
     * not be completed, unless this node got the slots with its promotion.
     */
    synchronized void removeLeftovers() {
        ofPrimary.forEach((job, slots) -> {
            services.log().notice("Removing what came of slot migration " + job
                    + ", which the former primary has not completed");
            services.cluster().deleteKeys(slots.toArray());
            tellEnd(job);
        });
    }
}
