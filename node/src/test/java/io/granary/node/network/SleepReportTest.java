package io.granary.node.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.client.ClientThread;
import io.netty.channel.SelectStrategy;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class SleepReportTest {

    private final SleepReport strategy = new SleepReport();

    /** The decision for so many ready sockets, and how many idle turns the thread of the event loop has counted afterwards. */
    private record Outcome(int strategy, long idleTurns) {}

    private Outcome look(int ready, boolean hasTasks) throws Exception {
        AtomicInteger decision = new AtomicInteger();
        AtomicLong idleTurns = new AtomicLong();
        AtomicReference<Exception> failure = new AtomicReference<>();
        Thread loop = new ClientThread(null, () -> {
            try {
                decision.set(strategy.calculateStrategy(() -> ready, hasTasks));
                idleTurns.set(ClientThread.idleTurns());
            } catch (Exception e) {
                failure.set(e);
            }
        }, "loop", 0);
        loop.start();
        loop.join();
        assertThat(failure.get()).isNull();
        return new Outcome(decision.get(), idleTurns.get());
    }

    @Test
    void anEventLoopWithReadySocketsServesThem() throws Exception {
        assertThat(look(3, false)).isEqualTo(new Outcome(3, 0));
    }

    @Test
    void anEventLoopWithASingleReadySocketIsIdle() throws Exception {
        assertThat(look(1, false)).isEqualTo(new Outcome(1, 1));
    }

    @Test
    void anEventLoopWithTasksDoesNotSleep() throws Exception {
        assertThat(look(0, true)).isEqualTo(new Outcome(0, 0));
    }

    @Test
    void anEventLoopWithoutWorkSleepsAndItsThreadLearnsOfIt() throws Exception {
        assertThat(look(0, false)).isEqualTo(new Outcome(SelectStrategy.SELECT, 1));
    }

    @Test
    void anIdleEventLoopRarelyChecksItsSocketsUntilSeveralAreReady() throws Exception {
        int turns = SleepReport.IDLE_TURNS;
        assertThat(checksIn(turns, 0, false)).isEqualTo(turns);
        assertThat(checksIn(10 * turns, 0, false)).isEqualTo(10);
        assertThat(checksIn(turns + 1, 0, true)).as("with tasks").isEqualTo(turns + 1);
        assertThat(checksIn(turns, 2, false)).isOne();
        assertThat(checksIn(10 * turns, 2, false)).isEqualTo(10 * turns);
    }

    private int checksIn(int turns, int ready, boolean hasTasks) throws Exception {
        AtomicInteger checks = new AtomicInteger();
        for (int i = 0; i < turns; i++) {
            strategy.calculateStrategy(() -> {
                checks.incrementAndGet();
                return ready;
            }, hasTasks);
        }
        return checks.get();
    }
}
