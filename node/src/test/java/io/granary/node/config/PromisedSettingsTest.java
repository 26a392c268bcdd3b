package io.granary.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PromisedSettingsTest {

    private static final String QUORUM = "cluster-write-quorum";
    private static final String READS = "cluster-linearizable-reads";
    private static final String EXCLUSION = "cluster-replica-exclusion";

    private Configuration configuration = Configuration.of("--cluster-enabled", "yes");

    private String values() {
        return configuration.rawValue(QUORUM) + " " + configuration.rawValue(READS) + " " + configuration.rawValue(EXCLUSION);
    }

    @Test
    void aListenerSeesAllThreeValuesAtOnce() {
        List<String> seen = new ArrayList<>();
        ChangeListener listener = () -> seen.add(values());
        configuration.choice(QUORUM).onChange(listener);
        configuration.flag(READS).onChange(listener);

        configuration.promise(Promise.ON, false);
        configuration.promise(Promise.ON, true);
        configuration.promise(Promise.ZONES, true);
        configuration.promise(Promise.OFF, true);

        assertThat(seen).containsExactly("majority yes yes", "zones yes yes", "no no no");
    }

    @Test
    void theFirstStepGivesOnlyPrimariesAQuorum() {
        configuration.promise(Promise.PREPARING, true);
        assertThat(values()).isEqualTo("majority no no");
        configuration.promise(Promise.PREPARING, false);
        assertThat(values()).isEqualTo("no no no");
    }

    @Test
    void configSetCannotWeakenThePromise() {
        configuration.promise(Promise.ZONES, true);

        for (List<String> change : List.of(List.of(QUORUM, "majority"), List.of(READS, "no"), List.of(EXCLUSION, "no"),
                List.of(QUORUM, "no", READS, "no"))) {
            assertThatThrownBy(() -> configuration.set(change, true)).hasMessageContaining("needs " + change.getFirst())
                    .hasMessageContaining("granary promise off");
        }
        assertThatThrownBy(() -> configuration.set(List.of(Promise.DIRECTIVE, "off"), true)).hasMessageContaining("immutable");
        assertThat(values()).isEqualTo("zones yes yes");
    }

    @Test
    void aNodeKeepsStrongerValuesAndGetsItsOwnBack() throws BadValueException {
        configuration.set(List.of(QUORUM, "zones"), true);
        configuration.promise(Promise.ON, true);
        assertThat(values()).isEqualTo("zones yes yes");

        configuration.set(List.of(QUORUM, "majority"), true);
        configuration.promise(Promise.OFF, true);
        assertThat(values()).isEqualTo("majority no no");
    }

    @Test
    void aWeakerSharedValueWaitsForTheEndOfThePromise() throws BadValueException {
        configuration.set(List.of(QUORUM, "majority"), true);
        assertThat(configuration.deferToPromise(QUORUM, "no")).isFalse();
        configuration.promise(Promise.ON, true);

        assertThat(configuration.deferToPromise(QUORUM, "zones")).isFalse();
        assertThat(configuration.deferToPromise(QUORUM, "no")).isTrue();
        assertThat(values()).isEqualTo("majority yes yes");
        configuration.promise(Promise.OFF, true);
        assertThat(values()).isEqualTo("no no no");
    }

    /** Otherwise the promise would come back after its end, and the last release could not read the file. */
    @Test
    void thePromiseStaysOutOfTheConfigurationFile(@TempDir Path folder) throws IOException, BadValueException {
        Path file = Files.writeString(folder.resolve("granary.conf"), "cluster-enabled yes\n");
        configuration = Configuration.of(file.toString());
        configuration.promise(Promise.ON, true);

        assertThat(configuration.unsaved()).isEmpty();
        configuration.rewrite();
        assertThat(file).hasContent("cluster-enabled yes\n");
    }

    @Test
    void aNodeStartsWithThePromiseAndADirectiveThatItImplies() throws BadValueException {
        configuration = Configuration.of("--cluster-enabled", "yes", "--cluster-promise", "on", "--cluster-linearizable-reads", "yes");
        configuration.promise(Promise.ON, true);
        assertThat(values()).isEqualTo("majority yes yes");

        configuration.promise(Promise.OFF, true);
        assertThat(values()).isEqualTo("majority yes no");
    }

    @Test
    void aServerWithoutAClusterRefusesTheDirective() {
        assertThatThrownBy(() -> Configuration.of("--cluster-promise", "on")).hasMessageContaining("cluster-promise needs cluster mode");
    }
}
