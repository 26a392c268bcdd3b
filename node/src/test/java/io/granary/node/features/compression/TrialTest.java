package io.granary.node.features.compression;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.zstd.Documents;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class TrialTest {

    private final List<byte[]> sample = new Documents(1).sample(100, 50);
    // Zstandard accepts any bytes as a dictionary.
    private final byte[] fitting = new Documents(1).sample(0, 1).getFirst();
    private final byte[] alsoFitting = new Documents(1).sample(1, 1).getFirst();
    private final byte[] foreign = new Documents(2).sample(0, 1).getFirst();

    private static Choice choose(List<byte[]> values, List<byte[]> present, byte[] trained, boolean replaces) {
        Trial trial = new Trial(present, trained, replaces);
        values.forEach(trial::add);
        return trial.choice();
    }

    @Test
    void eachBatchOfTheSampleCounts() {
        List<byte[]> values =
                Stream.concat(new Documents(1).sample(100, 2000).stream(), new Documents(2).sample(100, 50).stream()).toList();
        Choice choice = choose(values, List.of(fitting), foreign, false);
        assertThat(choice.dictionary()).isSameAs(fitting);
        assertThat(choice.plainBytes()).isEqualTo(values.stream().mapToLong(value -> value.length).sum());
    }

    @Test
    void aNewDictionaryHasToSaveATenth() {
        assertThat(choose(sample, List.of(foreign), fitting, false).dictionary()).isSameAs(fitting);
        assertThat(choose(sample, List.of(fitting), alsoFitting, false).dictionary()).isSameAs(fitting);
        assertThat(choose(sample, List.of(alsoFitting), fitting, false).dictionary()).isSameAs(alsoFitting);
    }

    @Test
    void theBestOfSeveralReplacesTheOthers() {
        Choice choice = choose(sample, List.of(foreign, fitting), alsoFitting, false);
        assertThat(choice.dictionary()).isSameAs(fitting);
        assertThat(choice.isLoss()).isFalse();
    }

    @Test
    void slotsWithDifferentValuesKeepTheirDictionaries() {
        List<byte[]> mixed = Stream.concat(sample.stream(), new Documents(2).sample(100, 50).stream()).toList();
        assertThat(choose(mixed, List.of(foreign, fitting), alsoFitting, false).isLoss()).isTrue();
    }

    @Test
    void aReplacementNeedsNoGainButKnowsItsCost() {
        assertThat(choose(sample, List.of(fitting), alsoFitting, true).dictionary()).isSameAs(alsoFitting);
        Choice worse = choose(sample, List.of(fitting), foreign, true);
        assertThat(worse.dictionary()).isEmpty();
        assertThat(worse.chosenBytes()).isGreaterThan(2 * worse.presentBytes());
    }
}
