package io.granary.node.process;

import io.granary.node.process.MemoryMeter.Refusal;
import io.granary.node.system.Clock;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The wait of one consumer for free memory. Its owner advances it in short steps, which shrink the {@link Cache} until the measured free
 * memory is sufficient. A claim reserves nothing, so the consumer asks the budget again afterwards.
 *
 * <p>Most consumers know only the size of their next allocation. So each claim asks for a quarter more than the failed attempt had, which
 * bounds both the number of attempts and the surplus. A claim that would not fit into an empty cache evicts nothing.
 */
public final class MemoryClaim {

    /** The result of {@link #advance} when the consumer should try again. */
    public static final long ENDED = -1;

    /** A need of unknown size gets at most this part of the limit. A runaway script would otherwise empty the cache. */
    private static final int GUESSED_SHARE = 4;
    /** The same, as far as the sizes of its keys explain the need. */
    private static final int EXPLAINED_SHARE = 2;
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long OVERDUE_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(7);

    private final MemoryBudget budget;
    private final Cache cache;
    private final Clock clock;
    private final long leastBytes;
    private final long boundBytes;
    private final long ownBytes;
    private final Set<Long> keys;
    private final long previousBytes;
    /** 0 until the first step, because the failed attempt may still hold its memory. */
    private long bytes;
    private boolean last;
    private long leastMissingBytes = Long.MAX_VALUE;
    private long progressNanos;

    MemoryClaim(MemoryBudget budget, Cache cache, Clock clock, long leastBytes, long boundBytes, long ownBytes, Set<Long> keys,
            @Nullable MemoryClaim previous) {
        this.budget = budget;
        this.cache = cache;
        this.clock = clock;
        this.leastBytes = leastBytes;
        this.boundBytes = boundBytes;
        this.ownBytes = ownBytes;
        this.keys = keys;
        previousBytes = previous == null ? 0 : previous.bytes;
    }

    /** Takes a step. Returns the nanoseconds until the next one, or {@link #ENDED}. The caller holds no lock of a slot. */
    public long advance() {
        long pauseNanos = bytes > 0 || begin() ? step() : ENDED;
        if (pauseNanos == ENDED) {
            abandon();
        }
        return pauseNanos;
    }

    /** Ends a claim that {@link #advance} has not ended, because its consumer is gone. */
    public void abandon() {
        budget.claims().ended(bytes);
    }

    private boolean begin() {
        // garbage must not cost keys
        budget.ledger().releaseForRequest(Refusal.FIRST);
        if (!budget.isLimited()) {
            return false;
        }
        long roomBytes = budget.roomBytes();
        long limitBytes = budget.limit().bytes();
        long guessedBytes = Math.clamp(boundBytes, limitBytes / GUESSED_SHARE, limitBytes / EXPLAINED_SHARE);
        long mostBytes = Math.min(roomBytes + cache.releasableBytes(), Math.max(leastBytes + budget.limit().keptBytes(), guessedBytes));
        long wantedBytes = Math.max(leastBytes, Math.max(roomBytes, previousBytes) / 4 * 5) + budget.limit().keptBytes();
        last = wantedBytes >= mostBytes;
        if (leastBytes > mostBytes) {
            return false;
        }
        bytes = Math.max(1, Math.min(wantedBytes, mostBytes));
        progressNanos = clock.nanos();
        budget.claims().begun(bytes);
        return true;
    }

    private long step() {
        if (budget.tryReclaim(MemoryConsumer.REQUEST, bytes + budget.reservedBytes())) {
            return ENDED;
        }
        long missingBytes = bytes + budget.reservedBytes() - budget.knownRoomBytes();
        long blockedNanos = clock.nanos() - progressNanos;
        Cache.Progress progress = cache.shrink(missingBytes, ownBytes, keys::contains, blockedNanos > OVERDUE_NANOS);
        if (progress == Cache.Progress.MADE || missingBytes < leastMissingBytes - MemoryBudget.SMALL_BYTES) {
            leastMissingBytes = Math.min(leastMissingBytes, missingBytes);
            progressNanos = clock.nanos();
        } else if ((progress == Cache.Progress.EXHAUSTED && budget.reservedBytes() == 0) || blockedNanos > TIMEOUT_NANOS) {
            // a running unit or a dictionary training soon releases what it has reserved
            last = true;
            return ENDED;
        }
        return progress == Cache.Progress.MADE ? 1 : POLL_NANOS;
    }

    /** Whether a further claim of the same consumer would get no more. */
    boolean isLast() {
        return last;
    }
}
