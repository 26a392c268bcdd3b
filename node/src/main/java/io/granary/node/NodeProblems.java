package io.granary.node;

import io.granary.gossip.ClusterView;
import io.granary.node.client.ReplyGate;
import io.granary.node.client.WriteLease;
import io.granary.node.cluster.ClusterProblems;
import io.granary.node.features.NodeFeature;
import io.granary.node.network.EventLoops;
import io.granary.node.network.StalledLoops;
import io.granary.node.problem.ProblemSource;
import io.granary.node.problem.Problems;
import io.granary.node.replication.replicas.OlderReplicas;
import io.granary.node.standalone.StandaloneServers;
import io.granary.node.tls.CertificateProblems;
import io.granary.slots.SlotSet;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntSupplier;

/** The parts of a node that report problems, and the list that results. */
final class NodeProblems {

    private final PeerLogins logins;
    private final Problems problems;

    /** @param standalonePorts how many standalone servers have a port here at present */
    NodeProblems(Parts node, NodeFiles files, WriteLease lease, ReplyGate gate, EventLoops loops, StandaloneServers standalone,
            IntSupplier standalonePorts) {
        Foundation base = node.base();
        logins = new PeerLogins(node, standalonePorts);
        ReplicationProblems replication = new ReplicationProblems(base, node.storage(), node.copies(), node.peers(), gate);
        List<ProblemSource> sources = new ArrayList<>(List.of(
                new ProcessProblems(base, node.clients(), node.storage()), new StalledLoops(loops, base.clock()),
                new FileProblems(base, node.copies(), node.peers().cluster(), replication::refusesAllReads),
                node.storage().memoryGuard()::report, replication,
                new ClusterProblems(node.peers().cluster(), lease, base.condition(), base.configuration()),
                report -> standalone.report(report, standalonePorts.getAsInt()), logins,
                new CertificateProblems(base.tls(), base.clock()),
                node.peers().agreement()::report, node.peers().agreement().promise(),
                new OlderReplicas(node.copies().replicas(), node.peers().cluster()::view, base.configuration())));
        sources.add(report -> node.peers().nodes().takenAddresses().report(node.peers().view(), report));
        sources.add(files.problems());
        sources.add(node.copies().replication().room());
        node.features().forEach(feature -> sources.add(feature::report));
        problems = new Problems(sources, () -> ownSlots(node), base.clock(), base.faults());
    }

    Problems list() {
        return problems;
    }

    void schedule(NodeFeature.Tasks tasks) {
        tasks.every(Problems.PERIOD_MS, "the list of problems", problems::tick);
        logins.start(tasks);
    }

    private static SlotSet ownSlots(Parts node) {
        ClusterView view = node.peers().view();
        if (view != null) {
            return view.ownedBy(view.myself());
        }
        return node.base().condition().replica() ? SlotSet.EMPTY : SlotSet.ALL;
    }
}
