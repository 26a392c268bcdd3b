package io.granary.node.endurance.feature;

import static io.granary.node.endurance.feature.Load.words;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Base64;
import java.util.List;
import java.util.SplittableRandom;

/** A string that is longer than the buffers of snapshots and moves stays whole. Its client writes the number of each turn to both ends. */
final class LongString implements ProductionFeature {

    private static final String KEY = "long-string";
    private static final int DIGITS = 8;
    private static final int RANDOM_BYTES = 200_000;
    private static final int REST_MS = 100;

    private final Progress turn = new Progress("the turn of the long string");
    private final Safety safety;
    private final String middle;

    LongString(Safety safety) {
        this.safety = safety;
        byte[] incompressible = new byte[RANDOM_BYTES];
        new SplittableRandom(1).nextBytes(incompressible);
        middle = Base64.getEncoder().encodeToString(incompressible);
    }

    @Override
    public List<Worker> workers() {
        return List.of(this::write);
    }

    private void write(ClusterClient client) throws IOException {
        String number = "%08d".formatted(turn.next());
        // without a quorum, each unconfirmed turn may be lost
        String beginning = turn.confirmed() == 0 ? number + middle : number;
        client.transaction(0, KEY, words("SETRANGE %s 0 %s", KEY, beginning),
                words("SETRANGE %s %d %s", KEY, DIGITS + middle.length(), number));
        if (turn.confirmed() == 0 ? safety.awaitCover(client, KEY) : safety.covers(client, KEY)) {
            turn.confirm();
        }
        Pause.ms(REST_MS);
    }

    @Override
    public void check(ClusterClient client) throws IOException {
        String value = client.ask("GETRANGE", KEY, "0", "-1").text();
        if (turn.confirmed() > 0 || !value.isEmpty()) {
            assertThat(value.length()).as("the length of the long string").isEqualTo(middle.length() + 2 * DIGITS);
            String number = value.substring(0, DIGITS);
            assertThat(Long.parseLong(number)).as(turn.name()).isBetween(turn.confirmed(), turn.sent());
            assertThat(value.equals(number + middle + number)).as("the long string is whole").isTrue();
        }
    }
}
