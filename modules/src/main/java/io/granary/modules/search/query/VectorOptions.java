package io.granary.modules.search.query;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The options of KNN and VECTOR_RANGE.
 *
 * @param distanceName the name that the query gives to the distance; null if it gives none
 * @param algorithm    options for the algorithm of the index, which checks them: names in lower case, such as {@code ef_runtime}
 */
public record VectorOptions(@Nullable String distanceName, Map<String, String> algorithm) {

    public static final String DISTANCE_NAME = "yield_distance_as";

    public static final VectorOptions NONE = new VectorOptions(null, Map.of());

    public static VectorOptions of(Map<String, String> options) {
        Map<String, String> algorithm = new HashMap<>(options);
        String distanceName = algorithm.remove(DISTANCE_NAME);
        return new VectorOptions(distanceName, Map.copyOf(algorithm));
    }
}
