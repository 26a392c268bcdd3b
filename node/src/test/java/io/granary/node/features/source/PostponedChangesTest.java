package io.granary.node.features.source;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.features.source.PostponedChanges.Postponed;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

final class PostponedChangesTest {

    private static final ByteBuffer KEY = ByteBuffer.wrap(new byte[] {1});
    private static final ByteBuffer OTHER = ByteBuffer.wrap(new byte[] {2});

    private final PostponedChanges postponed = new PostponedChanges();

    /** Lets a change fail again and again as soon as it is due. Returns the time at which it is given up, or the end. */
    private long failUntil(long endMs, boolean unclear, boolean othersAreTaken) {
        long nowMs = 0;
        while (nowMs < endMs && postponed.add(KEY, 7, unclear, nowMs)) {
            if (othersAreTaken) {
                postponed.taken(nowMs + 1);
            }
            nowMs = postponed.due(10, Long.MAX_VALUE).getFirst().untilMs();
        }
        return nowMs;
    }

    @Test
    void theDelayOfAChangeGrowsToALimit() {
        long before = 0;
        for (long wanted : new long[] {50, 100, 200, 400, 800, 1600, 3200, 5000, 5000}) {
            postponed.add(KEY, 7, false, before);
            assertThat(postponed.due(10, before + wanted - 1)).isEmpty();
            assertThat(postponed.due(10, before + wanted)).extracting(Postponed::key).containsExactly(KEY);
            before += wanted;
        }
        postponed.remove(KEY);
        assertThat(postponed.contains(KEY)).isFalse();
        assertThat(postponed.in(7)).isZero();
    }

    @Test
    void onlyAChangeWhoseFailureIsUnclearIsGivenUp() {
        assertThat(failUntil(3_600_000, false, true)).isGreaterThanOrEqualTo(3_600_000);
        assertThat(failUntil(3_600_000, true, true)).isBetween(PostponedChanges.UNCLEAR_MS_MAX, 2 * PostponedChanges.UNCLEAR_MS_MAX);
        assertThat(postponed.contains(KEY)).isFalse();
    }

    /** A proxy whose database is down, or a node of a database cluster without a majority, answers each change with an error of its own. */
    @Test
    void noChangeIsGivenUpWhileTheSourceTakesNone() {
        postponed.taken(0);
        long nowMs = failUntil(3_600_000, true, false);
        assertThat(nowMs).isGreaterThanOrEqualTo(3_600_000);
        // and not at the first failure after the source has begun to work again
        postponed.taken(nowMs);
        assertThat(postponed.add(KEY, 7, true, nowMs + 1)).isTrue();
    }

    @Test
    void aChangeThatTheDatabaseCannotTakeNowBeginsAgain() {
        failUntil(PostponedChanges.UNCLEAR_MS_MAX - 10_000, true, true);
        assertThat(postponed.add(KEY, 7, false, PostponedChanges.UNCLEAR_MS_MAX)).isTrue();
        assertThat(postponed.add(KEY, 7, true, 2 * PostponedChanges.UNCLEAR_MS_MAX)).isTrue();
    }

    @Test
    void theKeyThatIsDueFirstComesFirst() {
        postponed.add(OTHER, 8, false, 10);
        postponed.add(KEY, 7, false, 0);
        assertThat(postponed.due(10, 1000)).extracting(Postponed::key).containsExactly(KEY, OTHER);
        assertThat(postponed.due(1, 1000)).extracting(Postponed::slot).containsExactly(7);
    }
}
