package io.granary.node.features.search;

import io.granary.modules.search.ClusterStatistics;
import io.granary.node.system.Clock;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The latest {@link ClusterStatistics} of queries. Scores may be based on numbers that are a second old. From any thread. */
final class KnownStatistics {

    private static final long AGE_MS_MAX = 1000;
    private static final int COUNT_MAX = 1000;
    /** Longer requests are rarely repeated. */
    private static final int REQUEST_BYTES_MAX = 1000;

    private final Clock clock;
    private final Map<String, Known> known = new ConcurrentHashMap<>();

    private record Known(String statistics, long sinceMs) {}

    KnownStatistics(Clock clock) {
        this.clock = clock;
    }

    private static @Nullable String key(byte[][] request) {
        if (Arrays.stream(request).mapToInt(word -> word.length).sum() > REQUEST_BYTES_MAX) {
            return null;
        }
        StringBuilder key = new StringBuilder();
        for (byte[] word : request) {
            key.append(word.length).append(' ').append(new String(word, StandardCharsets.ISO_8859_1));
        }
        return key.toString();
    }

    /** The statistics for a request; null if they have to be asked for. */
    @Nullable String find(byte[][] request) {
        String key = key(request);
        Known found = key == null ? null : known.get(key);
        return found == null || clock.unixMs() - found.sinceMs > AGE_MS_MAX ? null : found.statistics;
    }

    void put(byte[][] request, String statistics) {
        String key = key(request);
        if (key != null) {
            if (known.size() >= COUNT_MAX) {
                known.clear();
            }
            known.put(key, new Known(statistics, clock.unixMs()));
        }
    }
}
