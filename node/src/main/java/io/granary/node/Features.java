package io.granary.node;

import io.granary.node.client.ClientSession;
import io.granary.node.commands.DumpCommands;
import io.granary.node.config.Configuration;
import io.granary.node.dispatch.BackgroundCommands;
import io.granary.node.dispatch.ClusterIndexes;
import io.granary.node.dispatch.SourcedKeys;
import io.granary.node.features.NodeFeature;
import io.granary.node.features.balance.LoadBalancer;
import io.granary.node.features.compare.Comparisons;
import io.granary.node.features.compression.ValueCompression;
import io.granary.node.features.following.FollowedCommand;
import io.granary.node.features.following.Following;
import io.granary.node.features.following.SiteState;
import io.granary.node.features.following.feature.FollowingFeature;
import io.granary.node.features.following.link.LinkServices;
import io.granary.node.features.search.LinkFile;
import io.granary.node.features.search.LocalIndexes;
import io.granary.node.features.search.SearchService;
import io.granary.node.features.sentinel.SentinelPort;
import io.granary.node.features.series.DroppedRuleLog;
import io.granary.node.features.series.LabelQueries;
import io.granary.node.features.series.SeriesDumps;
import io.granary.node.features.source.KeySources;
import io.granary.node.features.undo.FlushUndo;
import io.granary.node.features.undo.MovedKeys;
import io.granary.node.replication.replicas.StreamReaders;
import io.granary.node.system.Machine;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * The optional features of a node. This is the only class of the core that knows them.
 *
 * <p>Three features take part in commands of the core. The core gets each of them as a single field, so that no command goes through the
 * list.
 *
 * @param all in the order in which they start, and in which they stop
 * @param sourcedKeys null if no source is defined
 * @param clusterIndexes null without a cluster
 */
record Features(
        List<NodeFeature> all, @Nullable SourcedKeys sourcedKeys, @Nullable ClusterIndexes clusterIndexes, DumpCommands.Deferral dumps) {

    /** @param node supplies its commands and its event loops later */
    static Features of(Foundation base, Storage storage, Clients clients, Peers peers, Copies copies, Node node) {
        Following site = new Following(peers.agreement().following(), storage.keyspace(), base.condition(), base.faults(), base.log());
        NodeFeature following = following(site, base, storage, clients, peers, copies, node);
        NodeFeature compare = new Comparisons(
                storage.keyspace(), base.condition(), peers::view, () -> site.state() == SiteState.STANDBY, node::background,
                base.faults());
        KeySources sources = sources(base, storage, peers, node);
        SourcedKeys sourcedKeys = sources.any() ? sources : null;
        NodeFeature indexes = new LocalIndexes(
                storage.keyspace(), base.condition(), node::loops, node::background, base.clock(), linkFile(base, "search-links"),
                peers.agreement().indexes());
        NodeFeature undo = undo(base, storage, peers, copies, node);
        NodeFeature sentinel = new SentinelPort(new SentinelPort.Services(
                peers.cluster()::diagnosed, peers.nodes(), peers.ports(), peers.cluster().endpoints(), clients.registry(), base.tls(),
                peers.agreement()::isCatchingUp, base.condition()::isInactiveSite,
                () -> copies.replication().state().connected(), base.clock(), base.log(), base.faults()), base.configuration());
        NodeFeature compression = new ValueCompression(storage.keyspace(), base.configuration(), new ValueCompression.Services(
                base.condition(), storage.memoryGuard(), storage.propagation(), new StreamReaders(copies.replicas()), peers::view,
                () -> node.services().lease().request(), node::loops, node::table, base.clock(), base.faults(), base.log()));
        NodeFeature series = new LabelQueries(storage.keyspace(), new LabelQueries.Services(
                peers::view, base.condition(), copies.replication()::linked, peers.nodes(), () -> node.services().reads(), node::allocator,
                () -> node.services().callSettings(), base.clock(), base.faults()));
        SeriesDumps dumps = new SeriesDumps(
                storage.keyspace(), base.condition().budget(), () -> node.services().reads(), node::allocator, base.faults());
        NodeFeature rules = new DroppedRuleLog(storage.keyspace().droppedRules(), base.log(), base.clock());
        if (!base.clustered()) {
            return new Features(List.of(following, sources, indexes, series, dumps, rules, undo, compare, sentinel, compression),
                    sourcedKeys, null, dumps);
        }
        SearchService search = new SearchService(
                peers.agreement().indexes(), storage.keyspace(), peers::view, base.condition(), copies.replication()::linked,
                peers.nodes(), base.clock(), node::allocator, node::background, () -> node.services().reads(), base.random().split(),
                base.faults(), linkFile(base, "search-links-cluster"), () -> node.services().callSettings());
        NodeFeature balance = new LoadBalancer(peers::view, peers.nodes(), base.clock(), base.log(), base.faults(), base.configuration());
        return new Features(
                List.of(following, sources, indexes, search, series, dumps, rules, undo, compare, balance, sentinel, compression),
                sourcedKeys, search.answers(), dumps);
    }

    private static NodeFeature following(
            Following following, Foundation base, Storage storage, Clients clients, Peers peers, Copies copies, Node node) {
        FollowedCommand followed = new FollowedCommand(
                following, storage.keyspace(), peers.connector(), peers.changes(), copies.replicas(), node::services,
                session -> repeats(base, clients, node, session),
                session -> node.loops().dispatcher(session.channel().eventLoop()).announceChanges());
        return new FollowingFeature(base.clustered(), followed, new LinkServices(
                peers.cluster()::view, node::table, node::background, copies.replicas().acknowledgements(),
                copies.appendOnlyFile()::makeDurable, peers.nodes(), node::allocator, base.configuration(), base.clock(), base.faults(),
                base.log(), following, storage.history(), node::services, peers.agreement().travelling()),
                copies.replicas(), clients.registry(), base.surroundings().disk());
    }

    /** What applies the changes of another server that come over a connection. */
    private static BackgroundCommands repeats(Foundation base, Clients clients, Node node, ClientSession session) {
        return new BackgroundCommands(
                clients.registry(), node.services(), node.allocator(), new SplittableRandom(base.clock().nanos()),
                node.loops().dispatcher(session.channel().eventLoop()).statistics(), true);
    }

    private static KeySources sources(Foundation base, Storage storage, Peers peers, Node node) {
        Configuration configuration = base.configuration();
        return new KeySources(
                configuration.sources().definitions(), configuration.directory().resolve(configuration.text("source-drivers").value()),
                storage.keyspace(), storage.sourceVersion(), peers.agreement().travelling()::firstEpoch, base.condition(), peers::view,
                peers.cluster().endpoints(), node::background, base.clock(), base.log(), base.faults());
    }

    private static LinkFile linkFile(Foundation base, String name) {
        return new LinkFile(base.surroundings().disk(), base.configuration(), name, base.log(), base.faults());
    }

    private static NodeFeature undo(Foundation base, Storage storage, Peers peers, Copies copies, Node node) {
        return new FlushUndo(
                storage.keyspace(), base.condition(), base.configuration(), Machine.memoryBytes(),
                new FlushUndo.Services(
                        peers::view, node::table, node::background, () -> new MovedKeys(peers.nodes()),
                        copies.persistence().saves()::replaced, base.clock(), base.faults(), base.log()));
    }
}
