package io.granary.node;

import io.granary.gossip.ClusterInfoText;
import io.granary.gossip.ClusterView;
import io.granary.node.client.ClientSession;
import io.granary.node.cluster.LostSlots;
import io.granary.node.config.Configuration;
import io.granary.node.dispatch.DispatchServices;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.info.ClientsSection;
import io.granary.node.info.CommandSections;
import io.granary.node.info.CompressionFigures;
import io.granary.node.info.CpuSection;
import io.granary.node.info.Info;
import io.granary.node.info.InfoSection;
import io.granary.node.info.MemoryFigures;
import io.granary.node.info.MemorySection;
import io.granary.node.info.NodeFacts;
import io.granary.node.info.PersistenceSection;
import io.granary.node.info.ReplicationSection;
import io.granary.node.info.ServerSection;
import io.granary.node.info.SmallSections;
import io.granary.node.info.StatsSection;
import io.granary.node.info.TlsSection;
import io.granary.node.metrics.Rates;
import io.granary.node.metrics.SlotStatistics;
import io.granary.node.metrics.Statistics;
import io.granary.node.network.EventLoops;
import io.granary.node.network.WaitProbe;
import io.granary.node.problem.Problems;
import io.granary.node.prometheus.MetricsPage;
import io.granary.node.scripting.ScriptFigures;
import io.granary.node.shared.PromiseSection;
import io.granary.node.shared.UnsavedSection;
import io.granary.node.snapshot.Demand;
import io.granary.node.standalone.StandaloneEntrance;
import io.granary.node.standalone.StandaloneSection;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandTable;
import io.granary.slots.command.Group;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.StandaloneDatabases;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * What an operator can observe of a node: the counts of its event loops, its problems, INFO with a row for each section, and the same
 * as a page for Prometheus. It changes nothing of the node but where counting begins: CONFIG RESETSTAT.
 */
final class Observability {

    private final Parts node;
    private final Foundation base;
    private final Storage storage;
    private final Clients clients;
    private final Peers peers;
    private final Copies copies;
    private final DispatchServices services;
    private final ShutdownSequence ending;
    private final CommandTable<NodeCall> table;
    private final Statistics statistics;
    private final SlotStatistics slotStatistics;
    private final Rates rates;
    private final WaitProbe waits;
    private final MemoryFigures memory;
    private final Problems problems;
    private final Info info;
    private final List<Info> standaloneInfo;
    private final MetricsPage page;

    Observability(
            Parts node, DispatchServices services, EventLoops loops, ShutdownSequence ending, CommandTable<NodeCall> table,
            List<StandaloneEntrance> entrances, Problems problems) {
        this.node = node;
        base = node.base();
        storage = node.storage();
        clients = node.clients();
        peers = node.peers();
        copies = node.copies();
        this.services = services;
        this.ending = ending;
        this.table = table;
        statistics = new Statistics(loops.statistics());
        slotStatistics = new SlotStatistics(loops.slotCounts());
        rates = new Rates(statistics, base.clock());
        waits = new WaitProbe(loops, base.clock());
        memory = new MemoryFigures(
                storage.keyspace(), storage.memory(), clients.registry(), storage.history(),
                base.configuration().number("repl-backlog-size"), rates, storage.defrag());
        this.problems = problems;
        StandaloneSection standalone = new StandaloneSection(
                entrances, storage.keyspace(), clients.registry(), base.configuration().text("standalone-port"),
                base.configuration().text("standalone-tls-port"));
        List<InfoSection> sections = new ArrayList<>(sections(base.facts(), -1));
        sections.add(standalone);
        sections.add(new PromiseSection(
                base.configuration(), peers.cluster(), peers.agreement(), copies.replication(), copies.appendOnlyFile()));
        sections.add(new UnsavedSection(base.configuration(), clients.access(), peers.agreement()));
        node.features().forEach(feature -> sections.addAll(feature.sections()));
        info = new Info(sections);
        standaloneInfo = IntStream.range(0, clients.channels().standalone().size())
                .mapToObj(server -> new Info(sections(base.facts().standalone(), server))).toList();
        page = new MetricsPage(info, this::clusterInfo, problems, table, statistics, node.slowLog(), node.latency(), node.observed(),
                base.configuration());
    }

    /** @param server the standalone server that the sections describe; -1 for the node */
    private List<InfoSection> sections(NodeFacts facts, int server) {
        Configuration configuration = base.configuration();
        Keyspace keyspace = storage.keyspace();
        ScriptFigures scripts = clients.scripting().figures();
        CommandSections commands =
                new CommandSections(() -> table, statistics, configuration.text("latency-tracking-info-percentiles"));
        return List.of(
                new ServerSection(facts, server, configuration, base.clock(), ending::waitsForMs, base.condition()::warmingUp),
                new ClientsSection(
                        clients.registry(), base.condition(), configuration.number("maxclients"), clients.tracking(),
                        this::clusterLinks, keyspace.stats()),
                new MemorySection(
                        memory, configuration.number("maxmemory"), configuration.choice("maxmemory-policy"),
                        keyspace.stats(), scripts, storage.memoryGuard(), base.condition().budget(),
                        new CompressionFigures(keyspace, configuration.flag("compression"))),
                new PersistenceSection(
                        copies.persistence(), copies.appendOnlyFile(), base.condition(), configuration.number("last-backup"),
                        base.clock()),
                new StatsSection(
                        statistics, rates, keyspace.stats(), keyspace::blessedKeys, clients.registry(), copies.replicas(),
                        copies.replication()::streamErrors, services.replicaExpiries()::size,
                        clients.channels().of(server), clients.tracking(), base.faults(), scripts, storage.defrag()),
                new ReplicationSection(
                        copies.replication(), copies.replicas(), copies.failover(), base.condition(),
                        configuration.number("repl-backlog-size"), peers.ports(), server),
                new CpuSection(),
                SmallSections.modules(),
                commands.calls(),
                commands.errors(),
                commands.latencies(),
                SmallSections.cluster(facts.clustered(), peers.formation()::awaitsVote, peers.formation()::isDone),
                SmallSections.databases(
                        keyspace, storage.expiry(), server < 0 ? 0 : StandaloneDatabases.firstOfServer(server)),
                SmallSections.debug(statistics),
                new TlsSection(base.tls(), base.clock()),
                SmallSections.lease(services.lease()),
                node.moves().migrations().section(),
                SmallSections.jvm(node.pauses()));
    }

    private int clusterLinks() {
        return !peers.cluster().enabled() ? 0 : peers.cluster().linkCounts().open();
    }

    private Map<String, String> clusterInfo() {
        if (!peers.cluster().enabled()) {
            return Map.of();
        }
        ClusterView view = peers.cluster().view();
        return ClusterInfoText.fields(view, peers.cluster().downReason(view), peers.cluster().linkCounts().limitExceeded());
    }

    /** Returns how busy the node is. Snapshots slow down when clients need the node. The node is read only once it runs. */
    static Demand demand(Supplier<Observability> node) {
        return new Demand() {
            @Override
            public long commands() {
                return node.get().statistics.commands();
            }

            @Override
            public long waitNanos() {
                return node.get().waits.waitNanos();
            }
        };
    }

    /** See {@link io.granary.node.process.Server#applicationCommands}. */
    long applicationCommands() {
        long calls = 0;
        for (Command<NodeCall> command : table.all()) {
            if (command.group() != Group.SERVER && command.group() != Group.CONNECTION && command.group() != Group.CLUSTER) {
                calls += statistics.calls(command.index());
            }
        }
        return calls;
    }

    /** Changes of the data since the start, by whatever made them. */
    long changes() {
        LostSlots lost = peers.cluster().lostSlots();
        return statistics.changes() + node.moves().transfers().removed() + (lost == null ? 0 : lost.deleted());
    }

    /** INFO for a client. A standalone server inside a cluster has its own databases and no cluster mode. */
    Info info(ClientSession client) {
        return client.standalone() ? standaloneInfo.get(client.standaloneServer()) : info;
    }

    /** What Prometheus reads, made anew each time. */
    MetricsPage page() {
        return page;
    }

    Problems problems() {
        return problems;
    }

    Statistics statistics() {
        return statistics;
    }

    SlotStatistics slotStatistics() {
        return slotStatistics;
    }

    Rates rates() {
        return rates;
    }

    MemoryFigures memory() {
        return memory;
    }

    /** Begins to count anew: CONFIG RESETSTAT. */
    void reset() {
        statistics.reset();
        storage.keyspace().stats().reset();
        storage.memoryGuard().groups().resetCounts();
        storage.defrag().resetCounts();
        clients.registry().resetCounts();
        copies.replicas().counts().reset();
        copies.replication().forgetStreamErrors();
        slotStatistics.forgetAll();
        copies.persistence().saves().resetCount();
        copies.appendOnlyFile().resetCounts();
    }
}
