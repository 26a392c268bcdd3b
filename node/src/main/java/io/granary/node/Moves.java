package io.granary.node;

import io.granary.gossip.ClusterView;
import io.granary.node.changes.ImplicitDeletes;
import io.granary.node.config.CodecSettings;
import io.granary.node.config.Configuration;
import io.granary.node.keymigration.TransferServices;
import io.granary.node.keymigration.Transfers;
import io.granary.node.slotmigration.MigrationServices;
import io.granary.node.slotmigration.SlotMigrations;
import org.jspecify.annotations.Nullable;

/** What moves data to other nodes: MIGRATE sends keys, and CLUSTER MIGRATESLOTS slots with all their keys. */
record Moves(Transfers transfers, SlotMigrations migrations) {

    /** @param node supplies its buffers and the state of its changes later */
    static Moves of(Foundation base, Storage storage, Peers peers, Copies copies, Node node) {
        Configuration configuration = base.configuration();
        Transfers transfers = new Transfers(new TransferServices(
                storage.keyspace(), base.condition(), storage.pauseBarrier(), storage.propagation(),
                new ImplicitDeletes(storage.propagation(), configuration.flag("lazyfree-lazy-server-del")), copies.replicas(),
                peers::view, new CodecSettings(configuration), peers.source(), base.tls(), base.clock(), base.faults(),
                () -> node.services().reads()));
        SlotMigrations migrations = new SlotMigrations(new MigrationServices(
                peers.cluster(), storage.keyspace(), storage.propagation(), copies.persistence().snapshots(),
                copies.replicas(), node::gate, copies.appendOnlyFile()::makeDurable,
                () -> copies.appendOnlyFile().figures().unwrittenBytes(), base.condition(), storage.pauseBarrier(),
                peers.changes(), storage.memoryGuard(), peers.nodes(), peers.connector(), node::allocator, base.names(), base.faults(),
                base.clock(), base.log(), configuration), copies::saveArrivedSlots);
        peers.cluster().connect(peers.nodes(), () -> node.services().reads());
        peers.cluster().onItsWay(migrations::moves);
        copies.replication().onRoleChange(migrations::roleChanged);
        copies.replicas().onSync(peers.cluster()::replicaSyncs);
        copies.replication().dataset().onReplacing(peers.cluster()::replacingData);
        copies.replication().dataset().onSwap(peers.cluster()::replacedData);
        if (base.clustered()) {
            copies.persistence().snapshots().record(migrations.openImports(), peers.cluster()::wholeSlots);
            storage.keyspace().hidden().exempt(slot -> serves(peers.view(), slot));
        }
        return new Moves(transfers, migrations);
    }

    private static boolean serves(@Nullable ClusterView view, int slot) {
        return view != null && view.isMine(slot) && !view.handOvers().frozen().contains(slot);
    }
}
