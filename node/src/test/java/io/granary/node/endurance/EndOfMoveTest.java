package io.granary.node.endurance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.Surroundings;
import io.granary.node.embedded.ClusterPlan;
import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.kit.OneRequest;
import io.granary.node.network.PeerNetwork;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.node.trial.TrialDisk;
import io.granary.slots.kit.Connection;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.util.ReferenceCountUtil;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

/** The source of a move has granted a slot, and the target has begun to claim it. From then on, the source hears nothing on the bus. */
class EndOfMoveTest {

    private static final int BUS_OFFSET = 10_000;
    private static final int LINE_MS = 10_000;

    private final Map<Integer, TrialDisk> disks = new TreeMap<>();
    private EmbeddedCluster cluster;
    private EmbeddedNode source;
    private EmbeddedNode target;
    /** The port of the node that gets no message of the bus; 0 if all nodes do. */
    private volatile int deaf;

    @BeforeEach
    void moveUntilTheClaim() {
        Surroundings machine = Surroundings.MACHINE;
        cluster = EmbeddedCluster.start(ClusterPlan.of(3, 0, "--logfile", "log").in(port -> new Surroundings(
                machine.clock(), disks.computeIfAbsent(port, _ -> new TrialDisk()), networkOf(port), machine.isPublic(), null)));
        source = cluster.node(0);
        target = cluster.node(1);
        assertThat(OneRequest.tryAsk(source.port(), "SET", "{b}", "1")).isEqualTo("OK");
        int begun = Simulation.lines().size();
        assertThat(OneRequest.tryAsk(source.port(), "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "3300", "3300", "NODE", target.id().hex()))
                .isEqualTo("OK");
        Simulation.awaitLogged("Claiming slots", begun, LINE_MS);
        deaf = source.port();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Simulated
    void theSourceReportsSuccessAlthoughItCannotSaveTheEnd() {
        disks.get(source.port()).full(true);
        awaitState("success");
        assertThat(source.view().isMine(3300)).as("the source has not heard the claim").isTrue();
        assertThat(OneRequest.tryAsk(target.port(), "GET", "{b}")).isEqualTo("1");
    }

    @Simulated
    @Tag("system")
    void theSourceTakesTheSlotBackWhenTheTargetIsForgotten() {
        String id = target.id().hex();
        disks.get(target.port()).full(true);
        target.stop();
        deaf = 0;
        for (EmbeddedNode node : List.of(source, cluster.node(2))) {
            assertThat(OneRequest.tryAsk(node.port(), "CONFIG", "SET", "cluster-require-full-coverage", "no")).isEqualTo("OK");
            assertThat(OneRequest.tryAsk(node.port(), "CLUSTER", "FORGET", id)).isEqualTo("OK");
        }
        awaitState("failed");
        assertThat(OneRequest.tryAsk(source.port(), "INCR", "{b}")).isEqualTo("2");
    }

    private void awaitState(String state) {
        try (Connection operator = Connection.raw(source.port())) {
            await().untilAsserted(() -> assertThat(operator.cli("CLUSTER", "GETSLOTMIGRATIONS")).contains('"' + state + '"'));
        }
    }

    private PeerNetwork networkOf(int port) {
        return connection -> connection.pipeline().addFirst(new ChannelDuplexHandler() {
            @Override
            public void channelRead(ChannelHandlerContext context, Object message) {
                if (port == deaf && remotePort(context) > BUS_OFFSET) {
                    ReferenceCountUtil.release(message);
                } else {
                    context.fireChannelRead(message);
                }
            }

            @Override
            public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
                if (remotePort(context) == deaf + BUS_OFFSET) {
                    ReferenceCountUtil.release(message);
                    promise.trySuccess();
                } else {
                    context.write(message, promise);
                }
            }
        });
    }

    private static int remotePort(ChannelHandlerContext context) {
        return context.channel().remoteAddress() instanceof InetSocketAddress peer ? peer.getPort() : 0;
    }
}
