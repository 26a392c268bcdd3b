package io.granary.node.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.TestFaults;
import io.netty.channel.EventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SelectStrategy;
import io.netty.channel.epoll.EpollIoHandler;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@Tag("system")
@EnabledOnOs(OS.LINUX)
final class LongSleepTest {

    /** Long enough for two of the wake-ups that Netty adds by itself. */
    private static final long SLEEP_MS = 2500;

    @Test
    void anEventLoopWithoutWorkDoesNotWakeUp() throws Exception {
        AtomicInteger looks = new AtomicInteger();
        SelectStrategy counting = (ready, hasTasks) -> {
            looks.incrementAndGet();
            return hasTasks ? ready.get() : SelectStrategy.SELECT;
        };
        try (MultiThreadIoEventLoopGroup group = new MultiThreadIoEventLoopGroup(
                1, new ClientThreads(TestFaults.threads()), EpollIoHandler.newFactory(0, () -> counting))) {
            EventLoop loop = group.next();
            LongSleep.allow(loop);
            TimeUnit.MILLISECONDS.sleep(SLEEP_MS);
            int before = looks.get();
            TimeUnit.MILLISECONDS.sleep(SLEEP_MS);
            assertThat(looks).hasValue(before);
        }
    }
}
