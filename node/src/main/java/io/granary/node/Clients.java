package io.granary.node;

import io.granary.node.acl.AccessControl;
import io.granary.node.client.ClientLimits;
import io.granary.node.client.ClientRegistry;
import io.granary.node.client.UserConnections;
import io.granary.node.condition.BusyScripts;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.process.MemoryPart;
import io.granary.node.pubsub.PubSub;
import io.granary.node.pubsub.ServedChannels;
import io.granary.node.scripting.Scripting;
import io.granary.node.tracking.Tracking;
import io.granary.slots.command.CommandTable;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.StandaloneDatabases;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The clients of a node, and what they have there beside keys: users, channels, scripts, and the list of keys that they cache. */
record Clients(
        AccessControl access, ClientRegistry registry, ServedChannels channels, Tracking tracking, BusyScripts busyScripts,
        Scripting scripting) {

    static Clients of(Foundation base, Storage storage, Supplier<CommandTable<NodeCall>> table) {
        Keyspace keyspace = storage.keyspace();
        AccessControl access = new AccessControl(base.configuration(), table, base.log());
        ClientRegistry registry = new ClientRegistry(
                new ClientLimits(base.configuration(), base.condition().budget()), access.users(), keyspace, base.clock(),
                base.faults(), base.log());
        access.users().listen(new UserConnections(registry));
        base.condition().budget().ledger().count(MemoryPart.CLIENTS, registry::bufferBytes);
        storage.memoryGuard().countClients(registry::evictingBufferBytes);
        Supplier<PubSub> pubsub = () -> new PubSub(keyspace.clientTables());
        ServedChannels channels = new ServedChannels(
                pubsub.get(), Stream.generate(pubsub).limit(base.clustered() ? StandaloneDatabases.SERVERS : 0).toList());
        BusyScripts busyScripts = new BusyScripts(base.condition(), keyspace);
        return new Clients(
                access, registry, channels,
                new Tracking(keyspace, registry, base.configuration().number("tracking-table-max-keys"), base.condition().budget()),
                busyScripts, new Scripting(base.configuration(), busyScripts, base.threads(), base.clock(), base.log()));
    }
}
