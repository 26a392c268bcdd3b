package io.granary.modules.vector;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.granary.modules.WithModules;
import io.granary.slots.transcript.InProcess;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The scores of VSIM follow from the angle between two vectors, for every number of components and every quantisation. */
@Tag("system")
class VectorDistanceTest {

    private static final double ACCURACY = 1e-4;

    /** A vector whose components are 1 and -1, so that a byte or a bit stores them exactly. */
    private static byte[] signs(Random random, int dimension, int share) {
        ByteBuffer bytes = ByteBuffer.allocate(dimension * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        for (int i = 0; i < dimension; i++) {
            bytes.putFloat(random.nextInt(100) < share ? 1 : -1);
        }
        return bytes.array();
    }

    @ParameterizedTest
    @CsvSource({"1, 50", "7, 50", "8, 50", "9, 20", "15, 80", "128, 50", "1001, 50", "65536, 100", "65536, 0", "65536, 50"})
    void aScoreIsOneForTheSameDirectionAndZeroForTheOpposite(int dimension, int share) {
        Random random = new Random(dimension);
        byte[] one = signs(random, dimension, 100 - share / 2);
        byte[] other = signs(random, dimension, share);
        double sum = 0;
        for (int i = 0; i < one.length; i += Float.BYTES) {
            sum += one[i + 3] == other[i + 3] ? 1 : -1;
        }
        double score = (1 + sum / dimension) / 2;
        for (String quantization : List.of("NOQUANT", "Q8", "BIN")) {
            try (InProcess server = WithModules.server(false, 0)) {
                server.ask(List.of(SampleVectors.ascii("VADD"), SampleVectors.ascii("v"), SampleVectors.ascii("FP32"), one,
                        SampleVectors.ascii("a"), SampleVectors.ascii(quantization)));
                List<String> found = SampleVectors.search(server, other, "WITHSCORES");
                assertThat(Double.parseDouble(found.getLast())).as(quantization).isEqualTo(score, within(ACCURACY));
            }
        }
    }
}
