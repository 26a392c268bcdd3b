package io.granary.slots.stream;

import java.util.Arrays;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** The ID after which XREAD reads each of its streams. A blocked client keeps them, so they are no objects. */
final class ReadPositions {

    /** Each ID takes its two parts, and 1 if it is present. */
    private static final int LONGS = 3;

    private final long[] ids;

    ReadPositions(int streams, IntFunction<@Nullable StreamId> ofStream) {
        ids = new long[LONGS * streams];
        for (int i = 0; i < streams; i++) {
            StreamId id = ofStream.apply(i);
            if (id != null) {
                ids[LONGS * i] = id.ms();
                ids[LONGS * i + 1] = id.sequence();
                ids[LONGS * i + 2] = 1;
            }
        }
    }

    /** Null stands for the last entry at the time of the read. */
    @Nullable StreamId get(int stream) {
        int at = LONGS * stream;
        return ids[at + 2] == 0 ? null : new StreamId(ids[at], ids[at + 1]);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof ReadPositions positions && Arrays.equals(ids, positions.ids);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(ids);
    }
}
