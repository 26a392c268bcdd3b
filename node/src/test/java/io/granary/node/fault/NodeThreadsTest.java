package io.granary.node.fault;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.config.Configuration;
import io.granary.node.kit.TestNode;
import io.granary.node.log.NodeLog;
import io.granary.node.priority.ThreadPriority;
import io.granary.node.process.Shutdown;
import io.granary.node.system.Clock;
import io.granary.node.system.ClosingEventLoops;
import io.granary.node.system.Uncaught;
import io.granary.slots.kit.Connection;
import io.netty.channel.EventLoopGroup;
import io.netty.handler.codec.DecoderException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.NotYetConnectedException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

/** No fault vanishes in a thread of a node. */
class NodeThreadsTest {

    private final ByteArrayOutputStream log = new ByteArrayOutputStream();
    private final Shutdown shutdown = new Shutdown();
    private final Faults faults = new Faults(NodeLog.open(Configuration.of(), log), Clock.SYSTEM, shutdown, () -> { });
    private final NodeThreads threads = faults.threads();

    private void fail() {
        throw new IllegalStateException("a bug");
    }

    @Test
    void theFaultOfAThreadIsLoggedAndTheNodeGoesOn() throws InterruptedException {
        threads.start("first", this::fail).join();
        threads.startVirtual("second", this::fail).join();
        assertThat(faults.count()).isEqualTo(2);
        assertThat(log.toString(StandardCharsets.UTF_8)).contains("the thread first", "a bug", "NodeThreadsTest");
        assertThat(shutdown.isFailed()).isFalse();
    }

    @Test
    void theFaultOfAVitalThreadEndsTheNode() throws InterruptedException {
        threads.vital().with(ThreadPriority.PROMPT).start("role", this::fail).join();
        assertThat(shutdown.isFailed()).isTrue();
    }

    @Test
    void eachExecutorReportsAFaultAndRunsTheNextTask() {
        List<ExecutorService> executors = List.of(
                threads.serial("a"), threads.pool("b-", 2, new LinkedBlockingQueue<>()), threads.virtual("c-"), threads.scheduler("d"));
        for (ExecutorService executor : executors) {
            try (executor) {
                executor.execute(this::fail);
                executor.execute(this::fail);
            }
        }
        await().until(() -> faults.count() == 2L * executors.size());
    }

    @Test
    void anEventLoopReportsTheFaultsOfScheduledTasks() {
        EventLoopGroup loops = ClosingEventLoops.nio(1, threads.forEventLoops("loop"));
        try {
            loops.schedule(this::fail, 1, MILLISECONDS);
            loops.schedule(Executors.callable(this::fail), 1, MILLISECONDS);
            loops.scheduleAtFixedRate(this::fail, 1, Integer.MAX_VALUE, MILLISECONDS);
            loops.scheduleWithFixedDelay(this::fail, 1, Integer.MAX_VALUE, MILLISECONDS);
            await().until(() -> faults.count() == 4);
        } finally {
            loops.shutdownGracefully(0, 0, MILLISECONDS).syncUninterruptibly();
        }
    }

    @Test
    void theNetworkAndBadInputCauseNoFaults() throws InterruptedException {
        IOException reset = new IOException("reset");
        var failures = List.of(reset, new UncheckedIOException(reset), new DecoderException(reset), new DecoderException("bad"),
                new NotYetConnectedException());
        threads.start("link", () -> failures.forEach(Uncaught::reportIfBug)).join();
        assertThat(faults.count()).isZero();
        threads.start("link", () -> Uncaught.reportIfBug(new DecoderException(new IndexOutOfBoundsException()))).join();
        assertThat(faults.count()).isOne();
    }

    @Test
    void aRefusedTaskIsNoFaultWhileTheNodeStops() throws InterruptedException {
        faults.closing();
        faults.report("a client", new RejectedExecutionException());
        threads.vital().start("role", () -> {
            throw new RejectedExecutionException();
        }).join();
        assertThat(faults.count()).isZero();
    }

    /** Otherwise the node would stay up, and its clients would wait for the end of the promotion. */
    @Test
    void aFaultInAPromotionEndsTheNode() {
        String[] directives = {"--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0"};
        try (TestNode primary = TestNode.start(directives); TestNode replica = TestNode.start(directives);
                Connection first = primary.connect(); Connection second = replica.connect()) {
            first.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            second.ask("CLUSTER", "MEET", "127.0.0.1", Integer.toString(primary.port()));
            String id = first.ask("CLUSTER", "MYID").text();
            await().until(() -> second.cli("CLUSTER", "REPLICATE", id).equals("OK"));
            await().until(() -> second.ask("INFO", "replication").text().contains("master_link_status:up"));
            replica.node().replication().onRoleChange(this::fail);

            second.send("CLUSTER FAILOVER TAKEOVER\r\n");

            await().until(replica::shutdownAsked);
            assertThat(replica.log()).contains("internal fault in the thread cluster-role", "this node ends", "a bug");
        }
    }
}
