package io.granary.modules.search.index;

import static io.granary.slots.memory.Layouts.INT;
import static io.granary.slots.memory.Layouts.LONG;

import io.granary.modules.search.shape.Relation;
import io.granary.modules.search.shape.Shape;
import io.granary.modules.search.storage.DocumentColumn;
import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.storage.IndexMemory;
import io.granary.modules.search.storage.Sweep;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The shapes of a GEOSHAPE field. A search compares each of them with its own.
 *
 * <pre>
 * entry of a document   address of its shape 8
 * shape                 number of rings 4 | rings
 * ring                  number of coordinates 4 | coordinates 8 each
 * </pre>
 */
final class ShapeIndex implements FieldIndex<Shape> {

    private final Source source;
    private final boolean flat;
    private final IndexMemory memory;
    private final MemorySegment segment;
    private final DocumentColumn shapes;

    ShapeIndex(Source source, boolean flat, IndexMemory memory) {
        this.source = source;
        this.flat = flat;
        this.memory = memory;
        segment = memory.segment();
        shapes = new DocumentColumn(memory, Long.BYTES);
    }

    @Override
    public Source source() {
        return source;
    }

    @Override
    public @Nullable Shape read(KeyReader key) throws InvalidFieldException {
        List<String> texts = key.texts(source, false);
        if (texts == null) {
            return null;
        }
        Shape shape = texts.size() == 1 ? Shape.parse(texts.getFirst()) : null;
        if (shape == null) {
            throw new InvalidFieldException("Invalid shape: it must be a POINT or a POLYGON with at most " + Shape.POINTS_MAX + " points");
        }
        return shape;
    }

    @Override
    public void add(int document, Shape value) {
        long at = memory.allocate(bytes(value));
        segment.set(LONG, shapes.make(document), at);
        segment.set(INT, at, value.rings().size());
        at += Integer.BYTES;
        for (double[] ring : value.rings()) {
            segment.set(INT, at, ring.length);
            at += Integer.BYTES;
            for (double coordinate : ring) {
                segment.set(LONG, at, Double.doubleToRawLongBits(coordinate));
                at += Long.BYTES;
            }
        }
    }

    private static long bytes(Shape shape) {
        long bytes = Integer.BYTES;
        for (double[] ring : shape.rings()) {
            bytes += Integer.BYTES + (long) ring.length * Double.BYTES;
        }
        return bytes;
    }

    @Override
    public void sweep(Sweep sweep) {
        shapes.sweep(sweep, entry -> {
            long shape = segment.get(LONG, entry);
            if (shape != 0) {
                memory.free(shape, bytes(read(shape)));
                segment.set(LONG, entry, 0);
            }
        });
    }

    private @Nullable Shape shape(int document) {
        long at = shapes.has(document) ? segment.get(LONG, shapes.at(document)) : 0;
        return at == 0 ? null : read(at);
    }

    private Shape read(long shape) {
        long at = shape;
        List<double[]> rings = new ArrayList<>();
        int count = segment.get(INT, at);
        at += Integer.BYTES;
        for (int i = 0; i < count; i++) {
            double[] ring = new double[segment.get(INT, at)];
            at += Integer.BYTES;
            for (int j = 0; j < ring.length; j++) {
                ring[j] = Double.longBitsToDouble(segment.get(LONG, at));
                at += Long.BYTES;
            }
            rings.add(ring);
        }
        return new Shape(rings);
    }

    /** The documents of a set whose shape has a relation to another one. */
    DocumentSet find(Relation relation, Shape other, DocumentSet within) {
        DocumentSet found = new DocumentSet(0);
        Predicate<Shape> matches = relation.to(other, flat);
        for (int document = within.next(0); document != DocumentSet.END; document = within.next(document + 1)) {
            Shape shape = shape(document);
            if (shape != null && matches.test(shape)) {
                found.add(document);
            }
        }
        return found;
    }
}
