package io.granary.slots.hash;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.transcript.InProcess;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HashNumberCommandsTest {

    private static final long NOW_MS = 2_000_000_000_000L;

    @ParameterizedTest
    @ValueSource(strings = {"HINCRBY h f 2", "HINCRBYFLOAT h f 0.5"})
    void aReplicaKeepsTheExpiryOfAnIncrementedField(String increment) {
        try (InProcess primary = new InProcess(false, NOW_MS); InProcess replica = new InProcess(false, NOW_MS)) {
            primary.record();
            primary.ask("HSETEX h PX 5000 FIELDS 1 f 1");
            primary.ask(increment);
            primary.effects().stream().filter(effect -> !List.of("MULTI", "EXEC", "SELECT").contains(effect.getFirst()))
                    .forEach(effect -> replica.ask(String.join(" ", effect)));

            assertThat(replica.ask("HGET h f")).isEqualTo(primary.ask("HGET h f"));
            assertThat(replica.ask("HPTTL h FIELDS 1 f").items().getFirst().text()).isEqualTo("5000");
        }
    }
}
