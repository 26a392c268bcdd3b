package io.granary.slots.roster;

import java.util.AbstractList;
import java.util.Arrays;
import java.util.List;
import java.util.RandomAccess;
import java.util.function.IntFunction;
import java.util.function.IntUnaryOperator;

/** An immutable list of names in two arrays on the heap, so that their number does not lengthen GC pauses. It returns copies. */
public final class PackedNames extends AbstractList<byte[]> implements RandomAccess {

    public static final PackedNames EMPTY = of(List.of());

    private final byte[] bytes;
    private final int[] starts;

    /** Asks for the names one at a time, so they need not all be on the heap twice. */
    public PackedNames(int count, IntUnaryOperator lengths, IntFunction<byte[]> names) {
        starts = new int[count + 1];
        for (int i = 0; i < count; i++) {
            starts[i + 1] = Math.addExact(starts[i], lengths.applyAsInt(i));
        }
        bytes = new byte[starts[count]];
        for (int i = 0; i < count; i++) {
            System.arraycopy(names.apply(i), 0, bytes, starts[i], starts[i + 1] - starts[i]);
        }
    }

    public static PackedNames of(List<byte[]> names) {
        return new PackedNames(names.size(), i -> names.get(i).length, names::get);
    }

    @Override
    public byte[] get(int index) {
        return Arrays.copyOfRange(bytes, starts[index], starts[index + 1]);
    }

    @Override
    public int size() {
        return starts.length - 1;
    }

    /** The length of all names together. */
    public int length() {
        return bytes.length;
    }

    /** Unlike other lists of arrays, it compares their content. */
    @Override
    public boolean equals(Object other) {
        return other instanceof PackedNames names && Arrays.equals(starts, names.starts) && Arrays.equals(bytes, names.bytes);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bytes);
    }
}
