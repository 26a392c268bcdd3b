package io.granary.node.snapshot;

import io.granary.node.config.Configuration;
import io.granary.node.log.NodeLog;
import io.granary.persistence.RdbOrigin.ReplicationPoint;
import io.granary.persistence.disk.Disk;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Connects the parts that save, load and copy the data of a node. */
public final class Persistence implements AutoCloseable {

    private final Snapshots snapshots;
    private final DiskBudget budget;
    private final Saves saves;
    private final Loading loading;
    private final DataLock lock;
    private final SetAsideFiles setAsideFiles;

    /**
     * @param changes the number of changes since the start
     * @param position the current replication ID and offset, called with all slots locked; null if there is no replication log
     */
    public Persistence(
            SnapshotServices services, Disk disk, NodeLog log, Configuration configuration, LongSupplier changes,
            Supplier<ReplicationPoint> position) {
        snapshots = new Snapshots(services);
        FileMark complete = FileMark.complete(disk, () -> configuration.path("dbfilename"));
        OwnMark own = new OwnMark(disk, () -> configuration.path("dbfilename"));
        lock = new DataLock(disk, log, "dbfilename");
        budget = new DiskBudget(disk, services.spools(), configuration, () -> services.codecs().estimate(services.keyspace()),
                services.clock(), services.faults().threads().serial("disk-space"));
        saves = new Saves(snapshots, disk, budget, complete, own, lock, services.clock(), log, configuration, changes, position);
        services.keyspace().onFlush(saves::flushed);
        loading = new Loading(services, disk, complete, own, log, configuration);
        setAsideFiles = new SetAsideFiles(snapshots, budget, saves, disk, services.clock(), log, configuration);
    }

    public Snapshots snapshots() {
        return snapshots;
    }

    public DiskBudget budget() {
        return budget;
    }

    public Saves saves() {
        return saves;
    }

    public Loading loading() {
        return loading;
    }

    public SetAsideFiles setAsideFiles() {
        return setAsideFiles;
    }

    /** Cancels the running snapshot. All snapshot threads have ended when this method returns. */
    @Override
    public void close() {
        snapshots.close();
        budget.close();
        lock.close();
    }
}
