package io.granary.node;

import io.granary.gossip.ClusterView;
import io.granary.node.config.Configuration;
import io.granary.node.log.NodeLog;
import io.granary.node.metrics.LoopStatistics;
import io.granary.node.priority.ThreadPriority;
import io.granary.node.process.Server;
import io.granary.node.process.Shutdown;
import io.granary.node.process.StartFailure;
import io.granary.node.rehearsal.Rehearsal;
import io.granary.node.tls.NodeTls;
import io.granary.persistence.disk.Disk;

/** The node of a process, which rehearses after its start. */
final class RehearsingNode implements Server, Rehearsal.Subject {

    private final Node node;
    private final Rehearsal.Length length;
    private final Foundation base;

    RehearsingNode(Node node, Rehearsal.Length length) {
        this.node = node;
        this.length = length;
        base = node.base();
    }

    @Override
    public void start(Runnable listening) throws StartFailure {
        base.condition().rehearsingWhile(() -> true);
        node.start(listening);
        Rehearsal rehearsal = new Rehearsal(this, length, base.clock(), base.log());
        base.condition().rehearsingWhile(rehearsal::isUnderWay);
        // the threads of the stand-ins inherit the priority
        base.threads().with(ThreadPriority.BACKGROUND).start("rehearsal", rehearsal);
    }

    @Override
    public boolean conclude(Shutdown.Wish wish) {
        return node.conclude(wish);
    }

    @Override
    public boolean hasBusyScript() {
        return node.hasBusyScript();
    }

    @Override
    public long applicationCommands() {
        return node.applicationCommands();
    }

    /** The stand-ins have nothing to finish. They end with the process. */
    @Override
    public void stop() {
        node.stop();
    }

    @Override
    public Configuration configuration() {
        return base.configuration();
    }

    @Override
    public NodeTls tls() {
        return base.tls();
    }

    @Override
    public Server standIn(Configuration configuration, Disk disk) {
        return new Node(configuration, NodeLog.ofFaults("Rehearsal"), base.surroundings().with(disk), new Shutdown());
    }

    @Override
    public boolean isForming() {
        ClusterView view = node.cluster().viewIfPresent();
        return view != null && !view.ok();
    }

    @Override
    public long workNanos() {
        long nanos = 0;
        for (LoopStatistics loop : node.loops().statistics()) {
            nanos += loop.requestNanos();
        }
        return nanos;
    }

    @Override
    public boolean hasRoom(long bytes) {
        return base.condition().budget().tryReclaim(bytes);
    }
}
