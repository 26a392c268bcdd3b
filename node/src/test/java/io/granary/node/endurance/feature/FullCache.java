package io.granary.node.endurance.feature;

import static io.granary.node.endurance.feature.Load.words;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * A primary with {@code maxmemory} makes room by evicting keys that have an expiry. The other features notice if it evicts one of theirs,
 * and the comparisons notice if a replica or a file does not follow.
 */
final class FullCache implements ProductionFeature {

    private static final List<String> POLICIES =
            List.of("volatile-lru", "volatile-lfu", "volatile-random", "volatile-ttl", "volatile-hits");
    private static final int LIMIT_BYTES = 1_200_000;
    private static final int ENTRY_BYTES_MAX = 60_000;
    private static final int ENTRIES_PER_WRITE = 4;
    private static final int PERSISTED_MAX = 2;
    private static final int TTL_MS = 2500;

    private final Load load;
    private final String policy;
    private int entries;
    /** No older entry has an expiry. */
    private int oldest;

    FullCache(Load load, RandomGenerator random) {
        this.load = load;
        policy = POLICIES.get(random.nextInt(POLICIES.size()));
    }

    @Override
    public List<String> directives() {
        return List.of("--maxmemory", Integer.toString(LIMIT_BYTES), "--maxmemory-policy", policy);
    }

    @Override
    public List<Worker> workers() {
        return List.of(this::fill);
    }

    /** SETRANGE makes a large entry with few bytes in the network and in the files. */
    private void fill(ClusterClient client) throws IOException {
        for (int i = 0; i < ENTRIES_PER_WRITE; i++) {
            String key = load.anyTag() + "cache:" + entries++;
            client.transaction(0, key, words("SETRANGE %s %d x", key, Load.random(ENTRY_BYTES_MAX)), words("PEXPIRE %s %d", key, TTL_MS));
        }
    }

    /** The oldest entry is a likely candidate for the next eviction. */
    private void persistOldest(ClusterClient client, List<String> persisted) throws IOException {
        if (persisted.size() == PERSISTED_MAX) {
            requireAndDelete(client, persisted.removeFirst());
        }
        for (oldest = Math.max(oldest, entries - 4 * LIMIT_BYTES / ENTRY_BYTES_MAX); oldest < entries; oldest++) {
            String key = load.anyTag() + "cache:" + oldest;
            if (client.ask("PERSIST", key).text().equals("1")) {
                persisted.add(key);
                return;
            }
        }
    }

    private static void requireAndDelete(ClusterClient client, String key) throws IOException {
        assertThat(client.ask("DEL", key).text()).as("the deletions of %s, which has no expiry any more", key).isEqualTo("1");
    }

    /** Leaves no entry, so that the data are at rest. */
    @Override
    public void check(ClusterClient client) throws IOException {
        List<String> persisted = new ArrayList<>();
        int written = 0;
        for (; written < 4 * LIMIT_BYTES / ENTRY_BYTES_MAX; written += ENTRIES_PER_WRITE) {
            fill(client);
            persistOldest(client, persisted);
        }
        for (String key : persisted) {
            requireAndDelete(client, key);
        }
        String tag = load.anyTag();
        assertThat(client.askNode(client.lastOwnerOf(tag), "KEYS", tag + "cache:*").items()).as("the entries of a full cache")
                .hasSizeLessThan(written);
        Pause.ms(TTL_MS + 2 * Load.SKEW_MS);
    }
}
