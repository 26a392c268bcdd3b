package io.granary.modules.search.vector;

import static io.granary.slots.memory.Layouts.FLOAT;
import static io.granary.slots.memory.Layouts.INT;

import io.granary.modules.search.schema.VectorForm;
import io.granary.modules.search.schema.VectorForm.Component;
import io.granary.modules.search.storage.Column;
import io.granary.modules.search.storage.DocumentColumn;
import io.granary.modules.search.storage.IndexMemory;
import io.granary.modules.search.storage.Sweep;
import io.granary.modules.vector.graph.FloatProduct;
import io.granary.modules.vector.graph.Metric;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;
import java.util.List;

/**
 * The vectors of a field without a graph. A search measures all that the filter selects. A sweep frees the places of removed ones for
 * others.
 *
 * <p>For COSINE the vectors have the length 1, so that a distance takes one sum of products.
 *
 * <pre>
 * entry   next vector of the same document + 1, or next free place + 1 4 | components, 4 bytes each, or 8 if the field has FLOAT64
 * </pre>
 */
public final class FlatVectors implements Vectors {

    private static final ValueLayout.OfDouble DOUBLE = ValueLayout.JAVA_DOUBLE_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);

    private final VectorForm form;
    private final boolean exact;
    private final MemorySegment segment;
    private final Column vectors;
    /** For each document, the number of its first vector + 1, or 0. */
    private final DocumentColumn firsts;
    private int end;
    /** The first free place + 1, or 0. */
    private int free;

    public FlatVectors(VectorForm form, IndexMemory memory) {
        this.form = form;
        exact = form.component() == Component.FLOAT64;
        segment = memory.segment();
        vectors = new Column(memory, Integer.BYTES + form.dimension() * (exact ? Double.BYTES : Float.BYTES));
        firsts = new DocumentColumn(memory, Integer.BYTES);
    }

    @Override
    public void add(int document, List<double[]> value) {
        for (double[] vector : value) {
            long first = firsts.make(document);
            int place = free == 0 ? end : free - 1;
            long at = vectors.make(place);
            if (free == 0) {
                end++;
            } else {
                free = segment.get(INT, at);
            }
            segment.set(INT, at, segment.get(INT, first));
            segment.set(INT, first, place + 1);
            store(ExactDistance.measured(form, vector), at + Integer.BYTES);
        }
    }

    private void store(double[] vector, long at) {
        for (int i = 0; i < vector.length; i++) {
            if (exact) {
                segment.set(DOUBLE, at + (long) i * Double.BYTES, vector[i]);
            } else {
                segment.set(FLOAT, at + (long) i * Float.BYTES, (float) vector[i]);
            }
        }
    }

    @Override
    public void sweep(Sweep sweep) {
        firsts.sweep(sweep, first -> {
            int vector = segment.get(INT, first);
            while (vector != 0) {
                long at = vectors.at(vector - 1);
                int next = segment.get(INT, at);
                segment.set(INT, at, free);
                free = vector;
                vector = next;
            }
            segment.set(INT, first, 0);
        });
    }

    private final class Probe implements Target {

        private final double[] vector;
        private final float[] floats;

        private Probe(double[] vector) {
            this.vector = vector;
            floats = new float[vector.length];
            for (int i = 0; i < floats.length; i++) {
                floats[i] = (float) vector[i];
            }
        }

        @Override
        public double error(int document) {
            return 0;
        }

        @Override
        public double distance(int document) {
            double nearest = Double.NaN;
            for (int vector = firsts.has(document) ? segment.get(INT, firsts.at(document)) : 0; vector != 0;
                    vector = segment.get(INT, vectors.at(vector - 1))) {
                long at = vectors.at(vector - 1) + Integer.BYTES;
                double distance = form.metric() == Metric.L2 ? squares(at) : ExactDistance.rounded(form, 1 - products(at));
                nearest = distance >= nearest ? nearest : distance;
            }
            return nearest;
        }

        private double products(long at) {
            if (exact) {
                double sum = 0;
                for (int i = 0; i < vector.length; i++) {
                    sum += vector[i] * segment.get(DOUBLE, at + (long) i * Double.BYTES);
                }
                return sum;
            }
            return FloatProduct.of(floats, segment, at);
        }

        private double squares(long at) {
            if (exact) {
                double sum = 0;
                for (int i = 0; i < vector.length; i++) {
                    double difference = vector[i] - segment.get(DOUBLE, at + (long) i * Double.BYTES);
                    sum += difference * difference;
                }
                return sum;
            }
            MemorySegment m = segment;
            float[] v = floats;
            float a = 0;
            float b = 0;
            float c = 0;
            float d = 0;
            int i = 0;
            for (; i < v.length - 3; i += 4) {
                long from = at + (long) i * Float.BYTES;
                a += square(v[i] - m.get(FLOAT, from));
                b += square(v[i + 1] - m.get(FLOAT, from + 4));
                c += square(v[i + 2] - m.get(FLOAT, from + 8));
                d += square(v[i + 3] - m.get(FLOAT, from + 12));
            }
            float sum = a + b + c + d;
            for (; i < v.length; i++) {
                sum += square(v[i] - m.get(FLOAT, at + (long) i * Float.BYTES));
            }
            return sum;
        }

        private static float square(float number) {
            return number * number;
        }
    }

    @Override
    public Target target(double[] vector) {
        return new Probe(ExactDistance.measured(form, vector));
    }
}
