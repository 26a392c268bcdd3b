package io.granary.node.features.source;

import io.granary.node.client.Preparation;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The loads that a client's request has waited for. With them the request knows after a wait which keys have no row, and which loads
 * have failed. For the client's event loop.
 */
final class LoadedKeys implements Preparation {

    /** The most keys that are loaded for one request, because all of them are remembered here. */
    private static final int KEYS_MAX = 10_000;

    /** How often a key is loaded for one request if it is removed again before the request runs. */
    private static final int TRIES_MAX = 5;

    private final Map<ByteBuffer, KeyLoad> loads = new HashMap<>();
    private int repeated;

    /** The latest load of the key for this request, or null. */
    @Nullable KeyLoad load(ByteBuffer key) {
        return loads.get(key);
    }

    /** Whether there are too many keys. */
    boolean isFull() {
        return loads.size() > KEYS_MAX;
    }

    /** Notes a load. Returns false if there are too many. */
    boolean add(KeyLoad load) {
        KeyLoad earlier = loads.put(load.name(), load);
        repeated += earlier == null || earlier == load ? 0 : 1;
        return loads.size() <= KEYS_MAX && repeated <= TRIES_MAX * loads.size();
    }
}
