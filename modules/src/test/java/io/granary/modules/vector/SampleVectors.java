package io.granary.modules.vector;

import io.granary.resp.Frame;
import io.granary.slots.transcript.InProcess;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * Vectors that look like those of texts: they have many components, but these follow from a few hidden dimensions. A random matrix
 * makes the components from the hidden values.
 */
final class SampleVectors {

    private static final int HIDDEN = 16;

    private final Random random;
    private final float[][] matrix;

    SampleVectors(long seed, int dimension) {
        random = new Random(seed);
        matrix = new float[dimension][];
        for (int i = 0; i < dimension; i++) {
            matrix[i] = hidden();
        }
    }

    private float[] hidden() {
        float[] values = new float[HIDDEN];
        for (int i = 0; i < HIDDEN; i++) {
            values[i] = (float) random.nextGaussian();
        }
        return values;
    }

    /** The next vector, as FP32 expects it. */
    byte[] next() {
        float[] hidden = hidden();
        ByteBuffer bytes = ByteBuffer.allocate(matrix.length * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        for (float[] row : matrix) {
            float sum = 0;
            for (int i = 0; i < HIDDEN; i++) {
                sum += row[i] * hidden[i];
            }
            bytes.putFloat(sum);
        }
        return bytes.array();
    }

    static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    /** Adds vectors under the names 0, 1, 2 and so on. */
    void add(InProcess server, int from, int count, String... options) {
        for (int i = from; i < from + count; i++) {
            List<byte[]> request = new ArrayList<>(
                    List.of(ascii("VADD"), ascii("v"), ascii("FP32"), next(), ascii(Integer.toString(i))));
            for (String option : options) {
                request.add(ascii(option));
            }
            Frame reply = server.ask(request);
            if (reply.isError()) {
                throw new AssertionError(reply.text());
            }
        }
    }

    /** The share of the nearest elements that VSIM finds with default options, for some new vectors. */
    double recall(InProcess server, int searches) {
        int found = 0;
        int wanted = 0;
        for (int i = 0; i < searches; i++) {
            byte[] vector = next();
            List<String> truth = search(server, vector, "TRUTH");
            wanted += truth.size();
            found += (int) search(server, vector).stream().filter(truth::contains).count();
        }
        return (double) found / wanted;
    }

    static List<String> search(InProcess server, byte[] vector, String... options) {
        List<byte[]> request = new ArrayList<>(List.of(ascii("VSIM"), ascii("v"), ascii("FP32"), vector));
        for (String option : options) {
            request.add(ascii(option));
        }
        return server.ask(request).items().stream().map(Frame::text).toList();
    }
}
