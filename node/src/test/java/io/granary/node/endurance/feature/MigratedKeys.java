package io.granary.node.endurance.feature;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.ThreadLocalRandom;

/** A key that has left with MIGRATE does not come back. If MIGRATE fails, the key is in the cluster, at the other server, or in both. */
final class MigratedKeys implements Feature {

    private static final String TAG = "{migrated}";
    /** The next write would bring the deletion into the append-only file. */
    private static final int REST_MS_MAX = 200;

    private final Progress written = new Progress("the keys for MIGRATE");
    private final Set<Long> gone = new ConcurrentSkipListSet<>();
    private OtherServer target;

    @Override
    public void begin(ClusterClient client) {
        target = OtherServer.start();
    }

    @Override
    public List<Worker> workers() {
        return List.of(this::migrate);
    }

    private void migrate(ClusterClient client) throws IOException {
        long number = written.next();
        assertThat(client.ask("SET", TAG + number, "value").text()).isEqualTo("OK");
        written.confirm();
        if (client.askFor(TAG, "MIGRATE", "127.0.0.1", Integer.toString(target.port()), TAG + number, "0", "5000").text().equals("OK")) {
            gone.add(number);
            ClusterClient.noteMoment(ClusterClient.slotOf(TAG), "a key has left");
            Pause.ms(ThreadLocalRandom.current().nextInt(REST_MS_MAX));
        }
    }

    @Override
    public boolean needsMoreWork() {
        return gone.isEmpty();
    }

    @Override
    public void check(ClusterClient client) throws IOException {
        assertThat(gone).as("the keys that have left").isNotEmpty();
        for (long number : written.each()) {
            boolean here = client.ask("EXISTS", TAG + number).text().equals("1");
            boolean there = client.askNode(target.port(), "EXISTS", TAG + number).text().equals("1");
            assertThat(here || there).as("key %d exists", number).isTrue();
            assertThat(here && gone.contains(number)).as("key %d has come back", number).isFalse();
        }
    }

    @Override
    public void close() {
        if (target != null) {
            target.stop().run();
        }
    }
}
