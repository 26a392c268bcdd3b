package io.granary.modules.vector.graph;

import static io.granary.slots.memory.Layouts.FLOAT;
import static io.granary.slots.memory.Layouts.INT;

import java.lang.foreign.MemorySegment;

/** A vector of floats. */
final class FloatProbe extends Probe {

    private static final float ERROR = 1e-5f;

    private final float[] vector;

    FloatProbe(MemorySegment memory, int dimension, Metric metric) {
        super(memory, dimension, metric);
        vector = new float[dimension];
    }

    @Override
    void read(float[] components) {
        System.arraycopy(components, 0, vector, 0, dimension);
    }

    @Override
    void read(long element) {
        MemorySegment.copy(memory, FLOAT, element + Element.VECTOR, vector, 0, dimension);
    }

    @Override
    public float distance(long element) {
        return distance(FloatProduct.of(vector, memory, element + Element.VECTOR), element);
    }

    @Override
    float cosineError(long element) {
        return ERROR;
    }

    @Override
    public void store(MemorySegment into, long element) {
        into.set(INT, element + Element.RANGE, 0);
        MemorySegment.copy(vector, 0, into, FLOAT, element + Element.VECTOR, dimension);
    }
}
