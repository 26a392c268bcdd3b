package io.granary.node.replication.replicas;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.GenerousWaits;
import io.netty.buffer.ByteBufUtil;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(GenerousWaits.class)
@EnabledOnOs(OS.LINUX)
class SendGatheringTest {

    private GatheringConnection connection;

    @BeforeEach
    void connect() throws Exception {
        connection = new GatheringConnection();
    }

    @AfterEach
    void close() throws Exception {
        if (connection != null) {
            connection.close();
        }
    }

    private void write(String text) {
        connection.gathering().begin();
        connection.sender().writeAndFlush(ByteBufUtil.writeAscii(connection.sender().alloc(), text));
        connection.gathering().written();
    }

    private void hurry() {
        connection.gathering().hurry();
    }

    @Test
    void onlyWhatFollowsInQuickSuccessionWaits() throws Exception {
        connection.run(() -> write("a"));
        assertThat(connection.gathers()).isFalse();
        connection.pass(1);
        connection.run(() -> write("b"));
        assertThat(connection.gathers()).isFalse();
        connection.pass(0.9);
        connection.run(() -> write("c"));
        connection.settle();
        assertThat(connection.gathers()).isTrue();
        connection.pass(0.1);
        connection.settle();
        assertThat(connection.gathers()).isFalse();
        assertThat(connection.received(3)).isEqualTo("abc");
    }

    @Test
    void whatAnIdleEventLoopIsGivenLeavesAtOnce() throws Exception {
        for (int i = 0; i < 3; i++) {
            connection.run(() -> write("a"));
            assertThat(connection.gathers()).isFalse();
            connection.pass(0.1);
            connection.rest();
        }
        connection.run(() -> write("b"));
        connection.run(() -> write("c"));
        assertThat(connection.gathers()).isTrue();
        connection.rest();
        assertThat(connection.gathers()).as("nothing waits while the event loop sleeps").isFalse();
        assertThat(connection.received(5)).isEqualTo("aaabc");
    }

    @Test
    void anEventLoopThatIsLateLetsGoWithTheNextWrite() throws Exception {
        connection.run(() -> {
            write("a");
            write("b");
            connection.pass(1);
            write("c");
        });
        assertThat(connection.gathers()).isFalse();
        assertThat(connection.received(3)).isEqualTo("abc");
        connection.run(() -> write("d"));
        assertThat(connection.gathers()).as("the next period has begun").isTrue();
    }

    @Test
    void anUrgentWriteIsSentAtOnce() throws Exception {
        connection.run(() -> {
            write("a");
            write("b");
            hurry();
        });
        assertThat(connection.gathers()).isFalse();
        connection.run(() -> write("c"));
        assertThat(connection.gathers()).isTrue();
    }

    @Test
    void whereEveryWriteIsWaitedForNoneWaits() throws Exception {
        connection.run(() -> {
            write("a");
            hurry();
            write("b");
        });
        assertThat(connection.gathers()).isFalse();
    }

    @Test
    void whatWaitsArrivesWhenTheConnectionIsClosed() throws Exception {
        connection.run(() -> {
            write("a");
            write("b");
            assertThat(connection.gathers()).isTrue();
            connection.sender().close();
            hurry();
        });
        assertThat(connection.received(3)).as("all until the end").isEqualTo("ab");
    }
}
