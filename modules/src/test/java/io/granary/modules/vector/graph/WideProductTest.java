package io.granary.modules.vector.graph;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.lang.foreign.MemorySegment;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WideProductTest {

    @ParameterizedTest
    @ValueSource(ints = {256, 257, 259, 260, 300, 319, 768, 1537})
    void eachComponentCountsOnceAlsoAfterOtherVectors(int dimension) {
        Random random = new Random(dimension);
        float[] vector = new float[dimension];
        float[] other = new float[dimension + 1];
        WideProduct product = new WideProduct(vector);
        for (int round = 0; round < 3; round++) {
            double exact = 0;
            for (int i = 0; i < dimension; i++) {
                vector[i] = random.nextFloat(1, 2);
                other[i + 1] = random.nextFloat(1, 2);
                exact += (double) vector[i] * other[i + 1];
            }
            product.update();
            assertThat((double) product.with(MemorySegment.ofArray(other), Float.BYTES)).isCloseTo(exact, within(exact * 1e-6));
        }
    }
}
