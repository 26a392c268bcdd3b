package io.granary.node.info;

import io.granary.node.client.ClientRegistry;
import io.granary.node.client.ClientSums;
import io.granary.node.condition.NodeCondition;
import io.granary.node.config.LongSetting;
import io.granary.node.tracking.Tracking;
import io.granary.slots.keyspace.KeyspaceStats;
import java.util.function.IntSupplier;

/** {@code # Clients}: who is connected. */
public record ClientsSection(
        ClientRegistry registry, NodeCondition condition, LongSetting clientsMax, Tracking tracking, IntSupplier clusterLinks,
        KeyspaceStats keyspace) implements InfoSection {

    @Override
    public String heading() {
        return "Clients";
    }

    @Override
    public void write(InfoWriter out) {
        ClientSums sums = registry.sums();
        out.field("connected_clients", registry.clientCount())
                .field("cluster_connections", clusterLinks.getAsInt())
                .field("maxclients", clientsMax.value())
                .field("client_recent_max_input_buffer", sums.largestInputBytes())
                .field("client_recent_max_output_buffer", sums.largestOutputBytes())
                .field("blocked_clients", condition.restrictions().blockedClients() + sums.blocked())
                .field("tracking_clients", tracking.clients())
                .field("pubsub_clients", sums.subscribers())
                .field("watching_clients", sums.watching())
                .field("clients_in_timeout_table", sums.timed())
                .field("total_watched_keys", sums.watchedKeys())
                .field("total_blocking_keys", keyspace.awaited())
                .field("total_blocking_keys_on_nokey", keyspace.awaitedWithoutValue());
        registry.userShares().all().stream().filter(share -> out.reader().seesUser(share.limit().user())).forEach(share -> out.parts(
                "user_limit_" + share.limit().user(),
                InfoWriter.Part.of("ops", share.limit().requestsPerSecond()), InfoWriter.Part.of("clients", share.limit().clients()),
                InfoWriter.Part.of("connected", share.clients()), InfoWriter.Part.of("delayed", share.delayed()),
                InfoWriter.Part.of("refused", share.refused())));
    }
}
