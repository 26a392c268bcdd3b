package io.granary.modules.vector.graph;

import static io.granary.slots.memory.Layouts.FLOAT;
import static io.granary.slots.memory.Layouts.INT;

import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/** A vector of floats. */
final class FloatProbe extends Probe {

    private static final float ERROR = 1e-5f;

    private final float[] vector;
    /** Null until the first distance, and for a short vector. */
    private @Nullable WideProduct product;
    private boolean hasChanged;

    FloatProbe(MemorySegment memory, int dimension, Metric metric) {
        super(memory, dimension, metric);
        vector = new float[dimension];
    }

    @Override
    void read(float[] components) {
        System.arraycopy(components, 0, vector, 0, dimension);
        hasChanged = true;
    }

    @Override
    void read(long element) {
        MemorySegment.copy(memory, FLOAT, element + Element.VECTOR, vector, 0, dimension);
        hasChanged = true;
    }

    @Override
    public float distance(long element) {
        if (dimension < WideProduct.DIMENSION_MIN) {
            return checksumDistance(element);
        }
        if (product == null) {
            product = new WideProduct(vector);
        }
        if (hasChanged) {
            product.update();
            hasChanged = false;
        }
        return distance(product.with(memory, element + Element.VECTOR), element);
    }

    @Override
    float checksumDistance(long element) {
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
