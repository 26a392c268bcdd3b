package io.granary.modules.search.vector;

import static io.granary.slots.memory.Layouts.BYTE;
import static io.granary.slots.memory.Layouts.INT;
import static io.granary.slots.memory.Layouts.LONG;
import static io.granary.slots.memory.Layouts.SHORT;

import io.granary.modules.search.schema.VectorForm;
import java.lang.foreign.MemorySegment;

/** The bytes of vectors in hashes and queries. */
public final class VectorCoding {

    private static final int BFLOAT16_SHIFT = 16;

    private VectorCoding() {}

    /** The components of a vector that begins at an offset. All its bytes must be there. */
    public static double[] decode(VectorForm form, MemorySegment bytes, long offset) {
        double[] components = new double[form.dimension()];
        switch (form.component()) {
            case FLOAT32 -> {
                for (int i = 0; i < components.length; i++) {
                    components[i] = Float.intBitsToFloat(bytes.get(INT, offset + (long) i * Float.BYTES));
                }
            }
            case FLOAT64 -> {
                for (int i = 0; i < components.length; i++) {
                    components[i] = Double.longBitsToDouble(bytes.get(LONG, offset + (long) i * Double.BYTES));
                }
            }
            case FLOAT16 -> {
                for (int i = 0; i < components.length; i++) {
                    components[i] = Float.float16ToFloat(bytes.get(SHORT, offset + (long) i * Short.BYTES));
                }
            }
            case BFLOAT16 -> {
                for (int i = 0; i < components.length; i++) {
                    components[i] = Float.intBitsToFloat(bytes.get(SHORT, offset + (long) i * Short.BYTES) << BFLOAT16_SHIFT);
                }
            }
            case INT8 -> {
                for (int i = 0; i < components.length; i++) {
                    components[i] = bytes.get(BYTE, offset + i);
                }
            }
            case UINT8 -> {
                for (int i = 0; i < components.length; i++) {
                    components[i] = bytes.get(BYTE, offset + i) & 0xFF;
                }
            }
        }
        return components;
    }
}
