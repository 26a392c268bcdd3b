package io.granary.node;

import io.granary.gossip.ClusterView;
import io.granary.node.cluster.Cluster;
import io.granary.node.cluster.ClusterProblems;
import io.granary.node.cluster.FileProblems;
import io.granary.node.cluster.NodePermission;
import io.granary.node.cluster.NodeUserCheck;
import io.granary.node.cluster.PeerLogins;
import io.granary.node.condition.ProcessProblems;
import io.granary.node.config.Configuration;
import io.granary.node.dispatch.DispatchServices;
import io.granary.node.features.NodeFeature;
import io.granary.node.network.EventLoops;
import io.granary.node.network.StalledLoops;
import io.granary.node.problem.ProblemSource;
import io.granary.node.problem.Problems;
import io.granary.node.problem.WaitLog;
import io.granary.node.replication.replicas.ReplicationProblems;
import io.granary.node.standalone.StandaloneServers;
import io.granary.node.tls.CertificateProblems;
import io.granary.slots.SlotSet;
import io.granary.slots.keyspace.KeyTerms;
import io.granary.slots.keyspace.Keyspace;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The parts of a node that report problems, and the list that results. */
final class NodeProblems {

    private final PeerLogins logins;
    private final NodeUserCheck nodeUser;
    private final Problems problems;
    private final WaitLog waits;

    /** @param standalonePorts how many standalone servers have a port here at present */
    NodeProblems(Parts node, NodeFiles files, DispatchServices services, EventLoops loops, StandaloneServers standalone,
            IntSupplier standalonePorts) {
        Foundation base = node.base();
        Copies copies = node.copies();
        Cluster cluster = node.peers().cluster();
        Keyspace keyspace = node.storage().keyspace();
        logins = new PeerLogins(
                cluster, copies.replication(), node.peers().nodes(), node.clients().access().users(), base.tls(), base.configuration(),
                base.threads(), standalonePorts);
        nodeUser = new NodeUserCheck(
                node.clients().access().users(), base.configuration(), feature -> isUsed(feature, node, standalonePorts.getAsInt() > 0));
        ReplicationProblems replication = new ReplicationProblems(
                copies.replication(), copies.replicas(), services.gate(), cluster::viewIfPresent, services.reads()::areLinearizable,
                keyspace, base.configuration());
        List<ProblemSource> sources = new ArrayList<>(List.of(
                new ProcessProblems(
                        base.condition(), keyspace, Storage.limitMax(node.storage().memory()), node.clients().busyScripts(),
                        node.clients().registry(), base.configuration().number("maxmemory"), base.faults(), base.clock()),
                new StalledLoops(loops, base.clock()), node.pauses(),
                new FileProblems(
                        base.condition(), base.clock(), copies.persistence(), copies.appendOnlyFile(), cluster, copies.replicas(),
                        replication::refusesAllReads),
                node.storage().memoryGuard()::report, replication,
                new ClusterProblems(cluster, services.lease(), base.condition(), services.reads()::areLinearizable, base.configuration()),
                report -> standalone.report(report, standalonePorts.getAsInt()), nodeUser, logins,
                new CertificateProblems(base.tls(), base.clock()),
                node.peers().agreement()::report, node.peers().agreement().promise()));
        sources.add(report -> node.peers().nodes().takenAddresses().report(node.peers().view(), report));
        sources.add(files.problems());
        sources.add(copies.persistence().setAsideFiles());
        sources.add(copies.replication().room());
        node.features().forEach(feature -> sources.add(feature::report));
        problems = new Problems(sources, () -> ownSlots(node), base.clock(), base.faults());
        waits = new WaitLog(base.log());
    }

    Problems list() {
        return problems;
    }

    void schedule(NodeFeature.Tasks tasks) {
        tasks.every(Problems.PERIOD_MS, "the list of problems", () -> waits.note(problems.tick()));
        logins.start();
        tasks.every(PeerLogins.PERIOD_MS, "the logins to other nodes", logins::tick);
        tasks.every(NodeUserCheck.PERIOD_MS, "the permissions of masteruser", nodeUser::tick);
    }

    /** Whether the configuration or the data shows that the nodes use a feature. The others show only when a request is denied. */
    private static boolean isUsed(NodePermission feature, Parts node, boolean forwards) {
        ClusterView view = node.peers().view();
        if (view == null || view.nodes().size() == 1) {
            return false;
        }
        Configuration configuration = node.base().configuration();
        Keyspace keyspace = node.storage().keyspace();
        boolean replicated = view.nodes().stream().anyMatch(member -> member.primary() != null);
        return switch (feature) {
            case REPLICATION -> replicated;
            case SHARED_STATE -> node.base().sharing().isOn();
            case FAILOVER -> replicated && (forwards || Stream.of("shutdown-on-sigterm", "shutdown-on-sigint")
                    .anyMatch(directive -> configuration.choice(directive).value().contains("failover")));
            case FORMATION -> !configuration.text("cluster-seed-nodes").isEmpty();
            case SLOT_MIGRATION -> node.moves().migrations().isUrgent();
            case KEY_MIGRATION -> !view.migrating().isEmpty() || !view.importing().isEmpty();
            case BALANCING -> configuration.number("cluster-balance-slots-per-hour").value() > 0;
            case FORWARDING -> forwards;
            case SENTINEL -> Stream.of("sentinel-port", "sentinel-tls-port").anyMatch(port -> configuration.number(port).value() > 0);
            case LABEL_QUERIES -> IntStream.range(0, keyspace.databases())
                    .anyMatch(database -> keyspace.terms(database).count(KeyTerms.ANY) > 0);
            case SEARCH -> !node.peers().agreement().indexes().present().indexes().isEmpty();
            case FOLLOWING -> !node.peers().agreement().following().entries().isEmpty();
            case SPREADING, FUNCTIONS, UNDO -> false;
        };
    }

    private static SlotSet ownSlots(Parts node) {
        ClusterView view = node.peers().view();
        if (view != null) {
            return view.ownedBy(view.myself());
        }
        return node.base().condition().replica() ? SlotSet.EMPTY : SlotSet.ALL;
    }
}
