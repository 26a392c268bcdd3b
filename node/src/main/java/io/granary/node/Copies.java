package io.granary.node;

import io.granary.node.aof.AppendOnlyFile;
import io.granary.node.condition.NodeCondition;
import io.granary.node.condition.Restriction;
import io.granary.node.config.Configuration;
import io.granary.node.log.NodeLog;
import io.granary.node.replication.HistoryIds;
import io.granary.node.replication.Replication;
import io.granary.node.replication.replicas.PlannedFailover;
import io.granary.node.replication.replicas.Replicas;
import io.granary.node.snapshot.ObsoleteFiles;
import io.granary.node.snapshot.Persistence;
import io.granary.node.snapshot.Saves;
import io.granary.node.snapshot.SnapshotServices;
import io.granary.node.system.Clock;
import io.granary.node.system.Timer;
import io.granary.slots.keyspace.Keyspace;
import java.util.function.BooleanSupplier;

/** Where the data of a node also is: in files, on replicas, and on the primary that the node follows. */
record Copies(
        Persistence persistence, AppendOnlyFile appendOnlyFile, ObsoleteFiles obsoleteFiles, Replication replication, Replicas replicas,
        PlannedFailover failover) {

    /** @param node supplies its event loops and reports later */
    static Copies of(Foundation base, Storage storage, Clients clients, Peers peers, Node node) {
        Configuration configuration = base.configuration();
        Clock clock = base.clock();
        NodeLog log = base.log();
        NodeCondition condition = base.condition();
        Keyspace keyspace = storage.keyspace();
        Timer timer = (delayNanos, task) -> node.loops().afterNanos(delayNanos, task);
        Persistence persistence = new Persistence(
                new SnapshotServices(
                        keyspace, clients.scripting().functions(), node::allocator, storage.memoryGuard()::policy, clock, base.faults(),
                        Observability.demand(node::observability), storage.sourceVersion(), storage.spools(), timer, configuration),
                base.surroundings().disk(), log, configuration, () -> node.observability().changes(), storage::replicationPoint);
        ObsoleteFiles obsoleteFiles = new ObsoleteFiles(log, base.threads());
        HistoryIds ids = new HistoryIds(base.names(), peers::view, () -> storage.history().ids().id());
        Replication replication = new Replication(
                storage.history(), keyspace, condition, peers.connector(), persistence, obsoleteFiles, ids, clock, log,
                base.faults(), configuration);
        replication.afterFullSync(storage.memoryGuard()::afterLoad);
        AppendOnlyFile appendOnlyFile = new AppendOnlyFile(
                base.surroundings().disk(), persistence, replication, keyspace, condition, node::gate, ids, clock, log,
                configuration, base.threads());
        if (base.clustered()) {
            obsoleteFiles.add(persistence.loading());
            obsoleteFiles.add(appendOnlyFile);
        }
        Replicas replicas = new Replicas(
                storage.history(), persistence.snapshots(), storage.spools(), keyspace, condition, ids, clock, timer, log, node::allocator,
                configuration, new Replicas.Quorum(peers::view, node::gate), appendOnlyFile::syncsEachWrite);
        PlannedFailover failover = new PlannedFailover(
                replicas, replication, condition, storage.pauseBarrier(), peers.changes(), clock, log);
        Copies copies = new Copies(persistence, appendOnlyFile, obsoleteFiles, replication, replicas, failover);
        copies.connect(base, clients, peers);
        return copies;
    }

    /** Connects the copies with the parts that react when the data, the role or the disk change. */
    private void connect(Foundation base, Clients clients, Peers peers) {
        persistence.saves().onRefusal(on -> base.condition().restrictions().set(Restriction.SAVE_FAILED, on));
        replication.nodeId(() -> base.clustered() ? peers.cluster().view().myself().id().hex() : "");
        appendOnlyFile.onSynced(() -> {
            replicas.acknowledgements().acknowledged();
            if (replicas.quorum().takeWaitForDisk()) {
                replication.after(0, replicas.quorum()::update);
            }
            replication.onDiskChanged();
        });
        replication.onDisk(() -> appendOnlyFile.enabled() ? appendOnlyFile.syncedOffset() : -1, appendOnlyFile::syncsEachWrite);
        replicas.quorum().connect(replication, appendOnlyFile::syncedOffset, appendOnlyFile::makeDurable);
        replication.dataset().storeIn(
                file -> appendOnlyFile.adopt(file) ? appendOnlyFile : persistence.saves().adopt(file) ? persistence.loading() : null);
        replication.dataset().onHistoryChange(replicas::disconnectAll);
        replication.dataset().onReplaced(persistence.saves()::replaced);
        replication.dataset().onReplaced(clients.tracking()::flushed);
        replication.onRoleChange(this::endWaits);
        replication.onRoleChange(peers.agreement()::roleChanged);
        replication.onRoleChange(replicas::roleChanged);
        replication.onRoleChange(() -> base.log().role(replication.isReplica() ? 'S' : 'M'));
    }

    /** Returns a test of whether the files that the next start may load have all changes up to now. It may wait for the disk. */
    BooleanSupplier savedUpToNow() {
        Saves saves = persistence.saves();
        long offset = replication.offset();
        long cuts = saves.cuts();
        return () -> appendOnlyFile.hasNothingOlder(offset)
                && (saves.hasNothingOlder(cuts) || (appendOnlyFile.enabled() && !saves.hasPoints()));
    }

    /** Slots have moved to this shard. An append-only file has their keys already. */
    void saveArrivedSlots() {
        if (!appendOnlyFile.enabled()) {
            persistence.saves().slotsArrived();
        }
    }

    /** WAIT makes no sense on a replica. */
    private void endWaits() {
        if (replication.isReplica()) {
            replicas.acknowledgements().abandon();
        }
    }
}
