package io.granary.node;

import io.granary.modules.DataCommands;
import io.granary.node.acl.AccessControl;
import io.granary.node.acl.PermissionCheck;
import io.granary.node.aof.AofCommands;
import io.granary.node.aof.AofReload;
import io.granary.node.commands.AclCommands;
import io.granary.node.commands.AclReports;
import io.granary.node.commands.Authentication;
import io.granary.node.commands.CapabilityCommands;
import io.granary.node.commands.ClientCommands;
import io.granary.node.commands.ClusterModeCommands;
import io.granary.node.commands.CommandLogCommands;
import io.granary.node.commands.ConnectionCommands;
import io.granary.node.commands.DebugCommand;
import io.granary.node.commands.DumpCommands;
import io.granary.node.commands.HashImportCommands;
import io.granary.node.commands.HotKeysCommands;
import io.granary.node.commands.LatencyCommands;
import io.granary.node.commands.MemoryCommands;
import io.granary.node.commands.ProblemCommands;
import io.granary.node.commands.RenamedCommands;
import io.granary.node.commands.ServerCommands;
import io.granary.node.commands.SlowLogCommands;
import io.granary.node.commands.SnapshotCommands;
import io.granary.node.commands.TransactionCommands;
import io.granary.node.config.BadValueException;
import io.granary.node.config.CodecSettings;
import io.granary.node.config.ConfigCommands;
import io.granary.node.config.Configuration;
import io.granary.node.config.SearchConfigCommands;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.keymigration.MigrateCommand;
import io.granary.node.network.FileClient;
import io.granary.node.pubsub.PubSubCommands;
import io.granary.node.pubsub.PubSubReports;
import io.granary.node.replay.StreamFollower;
import io.granary.node.replication.Replication;
import io.granary.node.replication.replicas.DuplicateReplicas;
import io.granary.node.replication.replicas.ForgottenReplicas;
import io.granary.node.replication.replicas.ReplicaCommands;
import io.granary.node.replication.replicas.Replicas;
import io.granary.node.replication.replicas.RoleCommands;
import io.granary.node.shared.PasswordAccess;
import io.granary.node.tracking.TrackingCommands;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandTable;
import io.granary.slots.command.SlotCall;
import io.granary.slots.commands.CommandCommands;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

/** The table of all commands that a node has: those on data, and a family or more for each of its parts. */
final class NodeCommands {

    private final Parts node;
    private final Foundation base;
    private final Storage storage;
    private final Clients clients;
    private final Peers peers;
    private final Copies copies;
    private final Supplier<Observability> observability;
    private final Function<StreamFollower, FileClient> fileClients;
    private final CommandTable<NodeCall> table;

    /**
     * @param observability asked for when a command runs
     * @param fileClients makes clients that run the commands of a file
     */
    NodeCommands(
            Parts node, Roles roles, DumpCommands.Deferral dumps, Supplier<Observability> observability,
            Function<StreamFollower, FileClient> fileClients) {
        this.node = node;
        base = node.base();
        storage = node.storage();
        clients = node.clients();
        peers = node.peers();
        copies = node.copies();
        this.observability = observability;
        this.fileClients = fileClients;
        List<List<? extends Command<? super NodeCall>>> families = new ArrayList<>(DataCommands.FAMILIES);
        families.add(TransactionCommands.TABLE);
        families.add(CommandCommands.rows(this::table));
        addClients(families);
        addServer(families);
        addMessages(families);
        addData(families, dumps);
        addReplication(families);
        addCluster(families);
        families.add(roles.spread().commands());
        node.features().forEach(feature -> families.add(feature.commands()));
        table = new CommandTable<>(
                families, RenamedCommands.existing(base.configuration().renamedCommands(), families, base.log()));
    }

    CommandTable<NodeCall> table() {
        return table;
    }

    private void addClients(List<List<? extends Command<? super NodeCall>>> families) {
        AccessControl access = clients.access();
        families.add(new ConnectionCommands(
                new Authentication(access.users(), peers.agreement()::isCatchingUp), base.condition()::replica,
                base.configuration().text("availability-zone")).table());
        families.add(new AclCommands(access.users(), peers.agreement().users(), access.file(), base.log()).table());
        families.add(new AclReports(access.users(), access.denials(), this::table).table());
        families.add(new ClientCommands(clients.registry(), base.condition(), storage.pauseBarrier(), clients.busyScripts()).table());
        families.add(new CapabilityCommands(base.condition()).table());
    }

    private void addServer(List<List<? extends Command<? super NodeCall>>> families) {
        Configuration configuration = base.configuration();
        families.add(new ConfigCommands(
                configuration, () -> observability.get().reset(), this::changeSettings, base.condition()::awaitsData,
                call -> PasswordAccess.isGranted((NodeCall) call)).table());
        families.add(new SearchConfigCommands(configuration, this::changeSettings, this::mayChangeSettings).table());
        families.add(new ServerCommands(client -> observability.get().info(client), base.shutdown(), clients.busyScripts()).table());
        families.add(new ProblemCommands(() -> observability.get().problems()).table());
        families.add(new SlowLogCommands(node.slowLog()).table());
        families.add(new CommandLogCommands(node.slowLog(), node.observed()).table());
        families.add(new HotKeysCommands(node.observed(), peers::view).table());
        families.add(new LatencyCommands(
                node.latency(), configuration.number("latency-monitor-threshold"), () -> observability.get().statistics(),
                this::table, base.clock()).table());
        families.add(new MemoryCommands(
                storage.keyspace(), () -> observability.get().memory(), clients.scripting().figures(), storage.memoryGuard().groups())
                .table());
        AofReload aof = new AofReload(
                copies.appendOnlyFile(), storage.keyspace(), storage.propagation(), base.condition(), fileClients);
        families.add(new DebugCommand(
                base.condition(), configuration, copies.persistence(), aof, copies.replication().dataset()::changeId,
                peers.cluster()::drop, base.log()).table());
    }

    private void addMessages(List<List<? extends Command<? super NodeCall>>> families) {
        families.add(new PubSubCommands(clients.channels(), storage.propagation(), peers.ports()::replicasServeClients).table());
        families.add(new PubSubReports(clients.channels()).table());
        families.add(new TrackingCommands(clients.tracking()).table());
    }

    private void addData(List<List<? extends Command<? super NodeCall>>> families, DumpCommands.Deferral dumps) {
        families.add(new SnapshotCommands(copies.persistence().saves()).table());
        families.addAll(clients.scripting().families());
        families.add(new DumpCommands(new CodecSettings(base.configuration()), dumps).table());
        families.add(new HashImportCommands().table());
        families.add(new MigrateCommand(node.moves().transfers()).table());
    }

    private void addReplication(List<List<? extends Command<? super NodeCall>>> families) {
        Replicas replicas = copies.replicas();
        Replication replication = copies.replication();
        families.add(new AofCommands(copies.appendOnlyFile(), replicas.acknowledgements(), replication::isReplica).table());
        ForgottenReplicas forgotten = new ForgottenReplicas(replicas, replication.dataset(), peers::view);
        DuplicateReplicas duplicates = new DuplicateReplicas(replicas, peers::view, () -> peers.cluster().diagnostics().duplicates());
        families.add(new ReplicaCommands(replicas, replication, peers.protection(), peers.ports(), forgotten, duplicates,
                clients.scripting().functions()::requireLoadable, base.log()).table());
        families.add(new RoleCommands(
                replicas, replication, copies.failover(), base.facts().clustered(), base.log()).table());
    }

    private void addCluster(List<List<? extends Command<? super NodeCall>>> families) {
        families.addAll(peers.cluster().families());
        families.add(peers.agreement().commands());
        families.add(peers.agreement().promise().commands());
        families.add(node.moves().migrations().table());
        families.add(node.slotStats().table());
        families.add(ClusterModeCommands.TABLE);
        families.add(node.standalone().table());
    }

    /** Whether the caller could run CONFIG SET under this name. */
    private boolean mayChangeSettings(SlotCall slotCall) {
        NodeCall call = (NodeCall) slotCall;
        Command<NodeCall> set = table.find("config", "set");
        return set != null && !call.isOfScript()
                && new PermissionCheck().denial(call.caller().user().rules(), set, new Request(), 0, 1) == null;
    }

    private void changeSettings(SlotCall slotCall, List<String> namesAndValues) throws BadValueException {
        NodeCall call = (NodeCall) slotCall;
        peers.agreement().settings().set(call, namesAndValues, call.session().profile().isLocal());
    }
}
