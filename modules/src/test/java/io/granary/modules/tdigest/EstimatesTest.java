package io.granary.modules.tdigest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.granary.slots.packed.NativeBytes;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A merge leaves one observation in each outermost centroid. A digest from a file may have more there, and so it has tails. */
class EstimatesTest {

    /** Of 32 observations from 0 to 50, 10 have the mean 8, and 22 the mean 30. */
    @ParameterizedTest
    @CsvSource({"2, 2", "6, 4", "32, 22", "48, 30", "50, 31.5"})
    void aTailIsSpreadEvenlyBetweenTheExtremeAndTheMean(double value, double below) {
        try (NativeBytes bytes = new NativeBytes()) {
            TDigest digest = new TDigest(bytes).begin(100);
            digest.restore(0, 50, 1, 32);
            digest.appendMerged(8);
            digest.appendMerged(30);
            digest.weight(0, 10);
            digest.weight(1, 22);
            Estimates estimates = new Estimates(digest);

            assertThat(estimates.shareBelow(value)).isCloseTo(below / 32, within(1e-12));
            assertThat(estimates.quantile(below / 32)).isCloseTo(value, within(1e-12));
        }
    }
}
