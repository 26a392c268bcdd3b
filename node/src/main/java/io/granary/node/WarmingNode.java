package io.granary.node;

import io.granary.gossip.ClusterView;
import io.granary.node.config.Configuration;
import io.granary.node.log.NodeLog;
import io.granary.node.metrics.LoopStatistics;
import io.granary.node.priority.ThreadPriority;
import io.granary.node.process.MemoryConsumer;
import io.granary.node.process.Server;
import io.granary.node.process.Shutdown;
import io.granary.node.process.StartFailure;
import io.granary.node.tls.NodeTls;
import io.granary.node.warmup.WarmUp;
import io.granary.persistence.disk.Disk;

/** The node of a process, which warms up the JIT compiler after its start. */
final class WarmingNode implements Server, WarmUp.RealNode {

    private final Node node;
    private final WarmUp.Length length;
    private final ThreadPriority priority;
    private final Foundation base;

    WarmingNode(Node node, WarmUp.Length length, ThreadPriority priority) {
        this.node = node;
        this.length = length;
        this.priority = priority;
        base = node.base();
    }

    @Override
    public void start(Runnable listening) throws StartFailure {
        base.condition().warmingUpWhile(() -> true);
        node.start(listening);
        WarmUp warmUp = new WarmUp(this, length, base.clock(), base.log());
        base.condition().warmingUpWhile(warmUp::isRunning);
        // the threads of the temporary nodes inherit the priority
        base.threads().with(priority).start("warm-up", warmUp);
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

    /** The temporary nodes have nothing to finish. They end with the process. */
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
    public Server newTemporaryNode(Configuration configuration, Disk disk) {
        return new Node(configuration, NodeLog.ofFaults("JIT warm-up"), base.surroundings().with(disk), new Shutdown());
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
    public boolean hasFreeMemory(long bytes) {
        return base.condition().budget().tryReclaim(MemoryConsumer.BACKGROUND, bytes);
    }
}
