package io.granary.node.features.following.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.features.following.link.UpstreamServers.Primary;
import io.granary.node.features.following.link.UpstreamServers.Server;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class BacklogEstimateTest {

    private static final long MB = 1 << 20;
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    private final BacklogEstimate reserve = new BacklogEstimate();
    private long nanos;
    private long offset;
    private long soft;

    private void write(int seconds, long bytesPerSecond) {
        for (int second = 0; second < seconds; second++) {
            nanos += SECOND;
            offset += bytesPerSecond;
            reserve.onInfo(new Primary(new Server("eu", 7001), Map.of(
                    "master_repl_offset", Long.toString(offset), "repl_backlog_size", Long.toString(600 * MB),
                    "distant_limit_hard", Long.toString(256 * MB), "distant_limit_soft", Long.toString(soft), "distant_limit_seconds",
                    "60")), nanos);
        }
    }

    /** For a snapshot that has begun ten seconds ago. */
    private @Nullable String overflowIn(long seconds) {
        return reserve.overflow(offset - 10 * MB, 10, seconds, 10 * SECOND);
    }

    @Test
    void aBreakMayLastAsLongAsTheWritesOfTheLastTenMinutesNeedToFillTheBacklog() {
        write(1, MB);
        assertThat(reserve.breakSeconds()).isEqualTo(BacklogEstimate.UNKNOWN);
        write(10, MB);
        assertThat(reserve.breakSeconds()).isEqualTo(600);
        write(600, 10 * MB);
        assertThat(reserve.breakSeconds()).isEqualTo(60);
        write(600, 0);
        assertThat(reserve.breakSeconds()).isEqualTo(TimeUnit.DAYS.toSeconds(1));
    }

    @Test
    void aQuietPastDoesNotHideThePresentWrites() {
        write(600, 0);
        write(10, MB);
        assertThat(reserve.breakSeconds()).isEqualTo(600);
    }

    @Test
    void aLogThatBeginsAgainHasItsOwnRate() {
        write(10, 10 * MB);
        offset = 0;
        write(2, MB);
        assertThat(reserve.breakSeconds()).isEqualTo(600);
    }

    @Test
    void aCopyFitsIfItsChangesStayBelowTheHardLimitAndNotForLongAboveTheSoftOne() {
        write(10, MB);
        assertThat(overflowIn(250)).isNull();
        assertThat(overflowIn(260)).contains("repl-backlog-size 1024mb");

        soft = 64 * MB;
        write(1, MB);
        assertThat(overflowIn(120)).isNull();
        assertThat(overflowIn(130)).contains("repl-backlog-size 512mb");
    }
}
