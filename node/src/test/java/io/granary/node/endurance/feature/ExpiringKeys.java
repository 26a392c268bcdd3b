package io.granary.node.endurance.feature;

import static io.granary.node.endurance.feature.Load.words;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;

/** A key lives until its expiry, and no longer. Each client holds a lock, and renews it shortly before or after its end. */
final class ExpiringKeys implements ProductionFeature {

    private static final int CLIENTS = 2;
    private static final int TTL_MS_MAX = 1500;
    private static final int MISSING = -2;

    private final Load load;
    private int locks;
    private int renewals;

    ExpiringKeys(Load load) {
        this.load = load;
    }

    @Override
    public List<Worker> workers() {
        return IntStream.range(0, CLIENTS).<Worker>mapToObj(_ -> new Holder()).toList();
    }

    @Override
    public void check(ClusterClient client) {
        assertThat(renewals).as("the confirmed renewals").isPositive();
    }

    private final class Holder implements Worker {

        /** Null while the result of a request is unknown. That request may still arrive, so the client goes on with another key. */
        private String lock;
        private long expiryMs;
        /** Whether the cluster has to keep the last renewal. */
        private boolean safe;

        @Override
        public void work(ClusterClient client) throws IOException {
            boolean isNew = lock == null;
            String key = isNew ? load.anyTag() + "lock:" + locks++ : lock;
            lock = null;
            long sentMs = System.currentTimeMillis();
            List<Frame> replies = client.transaction(0, key, words("PEXPIRETIME %s", key), words("APPEND %s x", key),
                    words("PEXPIRE %s %d", key, 100 + Load.random(TTL_MS_MAX - 100)), words("PEXPIRETIME %s", key));
            long foundMs = Long.parseLong(replies.getFirst().text());
            if (foundMs != MISSING) {
                assertThat(foundMs).as("the expiry of %s, which still exists", key).isGreaterThan(sentMs - Load.SKEW_MS);
            }
            if (!isNew && safe && foundMs != MISSING) {
                assertThat(foundMs).as("the expiry of %s", key).isEqualTo(expiryMs);
            } else if (!isNew && safe && !load.evicts()) {
                assertThat(expiryMs).as("the expiry of %s, which is missing", key).isLessThan(System.currentTimeMillis() + Load.SKEW_MS);
            }
            expiryMs = Long.parseLong(replies.getLast().text());
            safe = load.safety().covers(client, key);
            lock = key;
            renewals++;
            if (Load.random(2) == 0) {
                Pause.ms(Math.max(0, expiryMs - System.currentTimeMillis() + Load.random(8 * Load.SKEW_MS) - 4 * Load.SKEW_MS));
            }
        }
    }
}
