package io.granary.modules.vector.graph;

import static io.granary.slots.memory.Layouts.BYTE;
import static io.granary.slots.memory.Layouts.INT;
import static io.granary.slots.memory.Layouts.LONG;

import java.lang.foreign.MemorySegment;

/** Turns stored vectors into floats again. */
final class StoredVector {

    private static final int GREATEST_BYTE = 127;

    private StoredVector() {}

    /** The vector of the element at an address, with its length from before it was stored. With bits, the components are 1 and -1. */
    static float[] read(MemorySegment memory, long element, GraphHeader header) {
        float[] vector = unit(memory, element, header);
        if (header.form().quantization() != Quantization.BIN) {
            float norm = Element.norm(memory, element);
            for (int i = 0; i < vector.length; i++) {
                vector[i] *= norm;
            }
        }
        return vector;
    }

    /** The vector as it is stored. */
    static float[] unit(MemorySegment memory, long element, GraphHeader header) {
        float[] vector = new float[header.form().dimension()];
        long at = element + Element.VECTOR;
        float range = Element.range(memory, element);
        for (int i = 0; i < vector.length; i++) {
            vector[i] = switch (header.form().quantization()) {
                case NONE -> Float.intBitsToFloat(memory.get(INT, at + (long) i * Float.BYTES));
                case Q8 -> memory.get(BYTE, at + i) * range / GREATEST_BYTE;
                case BIN -> (memory.get(LONG, at + (i / Long.SIZE) * (long) Long.BYTES) >>> i & 1) == 0 ? -1 : 1;
            };
        }
        return vector;
    }
}
