package io.granary.modules;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.command.CallSettings;
import io.granary.slots.command.ExpiredKeys;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.FilterSettings;
import io.granary.slots.transcript.InProcess;
import java.nio.charset.StandardCharsets;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The directives {@code bf-*} and {@code cf-*} give new filters their options. */
class FilterSettingsTest {

    private static final FilterSettings SETTINGS =
            new FilterSettings(new FilterSettings.Bloom(0.001, 500, 4), new FilterSettings.Cuckoo(64, 1, 7, 2, 2));

    private final InProcess server = WithModules.server(false, 0);
    private final InProcess other = WithModules.server(false, 0);

    @BeforeEach
    void configure() {
        server.settings(CallSettings.DEFAULT.with(SETTINGS));
        server.record();
    }

    @AfterEach
    void close() {
        server.close();
        other.close();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "BF.ADD k a | BF.INSERT k ERROR 0.001 CAPACITY 500 EXPANSION 4 ITEMS a",
        "BF.MADD k a b | BF.INSERT k ERROR 0.001 CAPACITY 500 EXPANSION 4 ITEMS a b",
        "BF.INSERT k CAPACITY 90000 NONSCALING ITEMS a | BF.INSERT k ERROR 0.001 CAPACITY 90000 EXPANSION 4 NONSCALING ITEMS a",
        "BF.RESERVE k 0.1 10 | BF.RESERVE k 0.1 10 EXPANSION 4",
        "CF.RESERVE k 100 | CF.RESERVE k 100 BUCKETSIZE 1 MAXITERATIONS 7 EXPANSION 2",
        "CF.ADD k a | CF.RESERVE k 64 BUCKETSIZE 1 MAXITERATIONS 7 EXPANSION 2; CF.ADD k a",
        "CF.INSERT k CAPACITY 2 ITEMS a | CF.RESERVE k 2 BUCKETSIZE 1 MAXITERATIONS 7 EXPANSION 2; CF.ADD k a"})
    void aNewFilterHasTheDefaultsOfThePrimaryAlsoOnAReplica(String request, String explicit) {
        server.prepare(request);
        explicit.replace("; ", "\n").lines().forEach(other::prepare);
        assertThat(server.digests(0)).isEqualTo(other.digests(0));

        other.prepare("DEL k");
        other.settings(CallSettings.DEFAULT.with(ExpiredKeys.SEEN));
        server.effects().stream().filter(words -> !words.getFirst().matches("MULTI|EXEC"))
                .forEach(words -> other.prepare(words.stream().map(word -> word.getBytes(StandardCharsets.ISO_8859_1)).toList()));
        assertThat(other.digests(0)).isEqualTo(server.digests(0));
    }

    @ParameterizedTest
    @CsvSource({"CF.INSERT k CAPACITY 2 ITEMS a", "CF.INSERTNX k CAPACITY 3 ITEMS a"})
    void aCapacityThatWouldEndTheStreamOfAnOlderReplicaIsRefused(String request) {
        server.replicaLevel(FeatureLevel.V0_7_0);
        assertThat(server.ask(request).toString()).contains("feature level");
        server.prepare("CF.INSERT k CAPACITY 4 ITEMS b");
        assertThat(server.ask(request).toString()).contains("feature level");
    }

    @ParameterizedTest
    @CsvSource({"BF.MADD k", "CF.INSERT k ITEMS"})
    void aFollowedItemIsNotDroppedBecauseOfTheDefaultsOfThisNode(String request) {
        FilterSettings tiny = new FilterSettings(new FilterSettings.Bloom(0.001, 1, 0), new FilterSettings.Cuckoo(2, 1, 1, 0, 1));
        server.settings(CallSettings.DEFAULT.with(ExpiredKeys.SEEN).with(tiny));
        assertThat(server.ask(request + " a b c d e").toString()).contains("the filter is full here");
    }

    @Test
    void aCuckooFilterWithTheMostTablesRefusesItems() {
        server.prepare("CF.INSERT k ITEMS " + IntStream.range(0, 70).mapToObj(Integer::toString).collect(Collectors.joining(" ")));
        assertThat(server.ask("CF.ADD k more").text()).isEqualTo("Maximum expansions reached");
    }

    @Test
    void anExpansionOfZeroMakesBloomFiltersNonscaling() {
        server.settings(CallSettings.DEFAULT.with(new FilterSettings(new FilterSettings.Bloom(0.001, 1, 0), SETTINGS.cuckoo())));
        server.prepare("BF.ADD k a");
        assertThat(server.ask("BF.ADD k b").text()).isEqualTo("ERR non scaling filter is full");
    }
}
