package io.granary.node.aof;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.config.Configuration;
import io.granary.node.log.NodeLog;
import io.granary.node.snapshot.DiskSpace;
import io.granary.node.system.Clock;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RewriteScheduleTest {

    private long minutes;
    private boolean slotsArrive;
    private DiskSpace space = new DiskSpace(90_000, 100_000, 900, 0);
    private final Clock clock = new Clock() {
        @Override
        public long unixMs() {
            return TimeUnit.MINUTES.toMillis(minutes) + 1;
        }

        @Override
        public long nanos() {
            return TimeUnit.MINUTES.toNanos(minutes);
        }
    };
    private final RewriteSchedule schedule = new RewriteSchedule(
            new AofSettings(Configuration.of("--auto-aof-rewrite-min-size", "1000"), () -> false), () -> slotsArrive, () -> space,
            clock, NodeLog.silent());

    @Test
    void aRewriteIsDueWhenTheFilesHaveDoubled() {
        schedule.base(900);
        assertThat(schedule.due(1000)).isFalse();
        assertThat(schedule.due(1799)).isFalse();
        assertThat(schedule.due(1800)).isTrue();
        schedule.begun();
        schedule.succeeded(1500);
        assertThat(schedule.due(1800)).isFalse();
    }

    @Test
    void anAutomaticRewriteWaitsTwoMinutesForTheEndOfAnImport() {
        slotsArrive = true;
        minutes = 10;
        assertThat(schedule.due(5000)).isFalse();
        minutes++;
        assertThat(schedule.due(5000)).isFalse();
        minutes++;
        assertThat(schedule.due(5000)).isTrue();
        schedule.begun();
        schedule.succeeded(2000);

        assertThat(schedule.due(5000)).isFalse();
        slotsArrive = false;
        assertThat(schedule.due(5000)).isTrue();
    }

    @Test
    void aRequestedRewriteDoesNotWaitForAnImport() {
        slotsArrive = true;
        schedule.request();
        assertThat(schedule.due(0)).isTrue();
    }

    @Test
    void failuresHoldTheNextOneBackEverLonger() {
        for (int i = 0; i < 3; i++) {
            assertThat(schedule.due(5000)).isTrue();
            schedule.begun();
            schedule.failed();
        }
        for (long delay : new long[] {1, 2, 4, 8, 16, 32, 60, 60}) {
            assertThat(schedule.due(5000)).isFalse();
            minutes += delay - 1;
            assertThat(schedule.due(5000)).isFalse();
            minutes++;
            assertThat(schedule.due(5000)).as("after %d minutes", delay).isTrue();
            assertThat(schedule.due(5000)).as("the thread that begins the rewrite asks again").isTrue();
            schedule.begun();
            schedule.failed();
        }
        schedule.request();
        assertThat(schedule.due(0)).isTrue();
    }

    @Test
    void freedDiskSpaceEndsTheDelayAfterFailures() {
        space = new DiskSpace(0, 100_000, 900, 4100);
        for (int i = 0; i < 3; i++) {
            schedule.begun();
            schedule.failed();
        }
        assertThat(schedule.due(5000)).isFalse();
        space = new DiskSpace(1000, 100_000, 900, 4100);
        assertThat(schedule.due(5000)).isTrue();
    }
}
