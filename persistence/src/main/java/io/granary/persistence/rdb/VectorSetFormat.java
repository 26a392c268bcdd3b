package io.granary.persistence.rdb;

import static io.granary.slots.memory.Layouts.INT;
import static io.granary.slots.memory.Layouts.LONG;

import io.granary.modules.vector.graph.Element;
import io.granary.modules.vector.graph.GraphHeader;
import io.granary.modules.vector.graph.GraphIntake;
import io.granary.modules.vector.graph.Projection;
import io.granary.modules.vector.graph.Quantization;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.ValueHead;
import java.io.IOException;
import java.lang.foreign.MemorySegment;

/**
 * The format of vector sets in an RDB: values of Redis's module type {@value #MODULE}. The header comes first, then each element with
 * its vector and the IDs of its neighbours. {@link VectorSetReader} reads it.
 *
 * <p>This class writes the number of an element as its ID.
 */
final class VectorSetFormat extends ValueFormat {

    static final String MODULE = "vectorset";

    /** Bits in a field of the header. */
    static final int HAS_PROJECTION = 1;

    static final int HAS_ATTRIBUTES = 2;

    static final int LINKS_SHIFT = 8;

    private static final GraphHeader.Form OF_EMPTY = new GraphHeader.Form(Quantization.Q8, GraphHeader.LINKS_DEFAULT, 1, 0);

    // While a value is written, the output's buffer contains these fields, and then the header.
    private static final int COUNT = 0;
    private static final int WRITTEN = 8;
    private static final int IDS = 16;
    private static final int HEADER = 24;

    VectorSetFormat() {
        super(ValueType.VECTOR_SET, MODULE);
    }

    // -- reading

    @Override
    RdbEntries entries(int rdbType, RdbInput in) throws IOException {
        return VectorSetReader.begin(ModuleData.encoding(rdbType), in);
    }

    @Override
    Encoding whole(int rdbType, RdbInput in, NativeBytes entries) {
        return Encoding.RAW;
    }

    // -- writing

    /** Writes a vector set that was read from another RDB, or an empty one that a slot migration has just begun. */
    @Override
    void write(int rdbType, Encoding encoding, MemorySegment bytes, long offset, long length, RdbOutput out)
            throws IOException {
        PackedElement record = new PackedElement();
        long ids = 0;
        long records = 0;
        for (long at = Listpack.first(offset); !Listpack.isEnd(bytes, at); at = Listpack.next(bytes, at)) {
            record.read(bytes, at);
            if (record.bytes().get(INT, record.offset()) == GraphIntake.IDS) {
                ids = record.offset() + Integer.BYTES;
            } else {
                records++;
            }
        }
        begin(records, ids, out);
        records(bytes, offset, out);
        end(rdbType, out);
    }

    @Override
    void begin(int rdbType, ValueHead value, RdbOutput out) {
        begin(value.elements(), 0, out);
    }

    /** @param ids the address of the IDs that the elements had in another RDB; 0 if the links are numbers */
    private static void begin(long records, long ids, RdbOutput out) {
        out.collected().clear();
        MemorySegment state = out.collected().resize(HEADER);
        state.set(LONG, COUNT, Math.max(0, records - 1));
        state.set(LONG, WRITTEN, 0);
        state.set(LONG, IDS, ids);
    }

    @Override
    void part(int rdbType, MemorySegment bytes, RdbOutput out) throws IOException {
        records(bytes, 0, out);
    }

    private static void records(MemorySegment bytes, long listpack, RdbOutput out) throws IOException {
        PackedElement record = new PackedElement();
        for (long at = Listpack.first(listpack); !Listpack.isEnd(bytes, at); at = Listpack.next(bytes, at)) {
            record.read(bytes, at);
            NativeBytes state = out.collected();
            if (state.length() == HEADER) {
                state.append(record.bytes(), record.offset(), record.length());
                header(GraphHeader.form(state.segment(), HEADER), out);
            } else if (record.bytes().get(INT, record.offset()) != GraphIntake.IDS) {
                element(record, state.segment(), out);
            }
        }
    }

    @Override
    void end(int rdbType, RdbOutput out) throws IOException {
        if (out.collected().length() == HEADER) {
            header(OF_EMPTY, out);
        }
        out.length(ModuleData.END);
        out.collected().clear();
    }

    private static void header(GraphHeader.Form form, RdbOutput out) throws IOException {
        NativeBytes state = out.collected();
        boolean attributes = state.length() > HEADER && GraphHeader.attributes(state.segment(), HEADER) > 0;
        out.length(ModuleData.id(MODULE, 0));
        ModuleData.unsigned(form.dimension(), out);
        ModuleData.unsigned(state.segment().get(LONG, COUNT), out);
        ModuleData.unsigned(form.quantization().code() | form.links() << LINKS_SHIFT, out);
        ModuleData.unsigned((form.inputDimension() > 0 ? HAS_PROJECTION : 0) | (attributes ? HAS_ATTRIBUTES : 0), out);
        if (form.inputDimension() > 0) {
            ModuleData.unsigned(form.inputDimension(), out);
            projection(form, out);
        }
    }

    /** Writes the factors of the projection. Granary does not store the usual ones. */
    private static void projection(GraphHeader.Form form, RdbOutput out) throws IOException {
        NativeBytes state = out.collected();
        out.length(ModuleData.STRING);
        out.length((long) form.inputDimension() * form.dimension() * Float.BYTES);
        if (state.length() > HEADER + GraphHeader.BYTES) {
            out.bytes(state.segment(), HEADER + GraphHeader.BYTES, state.length() - HEADER - GraphHeader.BYTES);
            return;
        }
        for (int row = 0; row < form.dimension(); row++) {
            for (int column = 0; column < form.inputDimension(); column++) {
                out.littleEndianInt(Float.floatToRawIntBits(Projection.factor(form.inputDimension(), row, column)));
            }
        }
    }

    private static void element(PackedElement record, MemorySegment state, RdbOutput out) throws IOException {
        MemorySegment bytes = record.bytes();
        long element = record.offset();
        GraphHeader.Form form = GraphHeader.form(state, HEADER);
        long number = state.get(LONG, WRITTEN) + 1;
        state.set(LONG, WRITTEN, number);
        long name = element + bytes.get(INT, element) + Integer.BYTES;
        int nameLength = bytes.get(INT, name - Integer.BYTES);
        string(bytes, name, nameLength, out);
        if (GraphHeader.attributes(state, HEADER) > 0) {
            string(bytes, name + nameLength, element + record.length() - name - nameLength, out);
        }
        out.length(ModuleData.STRING);
        out.length(form.vectorBytes());
        out.bytes(bytes, element + Element.VECTOR, form.vectorBytes());
        parameters(bytes, element, form, number, state, out);
    }

    private static void string(MemorySegment bytes, long offset, long length, RdbOutput out) throws IOException {
        out.length(ModuleData.STRING);
        out.string(bytes, offset, length);
    }

    /** Writes the ID, the links, and the length of the vector. Redis finds out itself which neighbour is the farthest. */
    private static void parameters(
            MemorySegment bytes, long element, GraphHeader.Form form, long number, MemorySegment state, RdbOutput out)
            throws IOException {
        long ids = state.get(LONG, IDS);
        long count = ids == 0 ? state.get(LONG, COUNT) : Long.MAX_VALUE;
        int highest = Element.layer(bytes, element);
        long first = element + Element.VECTOR + form.vectorBytes();
        long fields = 3;
        long at = first;
        for (int layer = 0; layer <= highest; layer++) {
            fields += 2 + known(bytes, at, count);
            at += Element.linksBytes(Element.room(bytes, at));
        }
        ModuleData.unsigned(fields, out);
        ModuleData.unsigned(ids == 0 ? number : Integer.toUnsignedLong(bytes.get(INT, ids + (number - 1) * Integer.BYTES)), out);
        ModuleData.unsigned(highest, out);
        at = first;
        for (int layer = 0; layer <= highest; layer++) {
            ModuleData.unsigned(known(bytes, at, count), out);
            ModuleData.unsigned(Element.room(bytes, at), out);
            for (int i = 0; i < Element.links(bytes, at); i++) {
                if (isKnown(bytes, at, i, count)) {
                    ModuleData.unsigned(Integer.toUnsignedLong(Element.linked(bytes, at, i)), out);
                }
            }
            at += Element.linksBytes(Element.room(bytes, at));
        }
        ModuleData.unsigned((long) Float.floatToRawIntBits(Element.range(bytes, element)) << Integer.SIZE
                | Integer.toUnsignedLong(Float.floatToRawIntBits(Element.norm(bytes, element))), out);
    }

    /** The number of links to elements that the RDB contains. While a slot migration adds the elements, some are missing. */
    private static int known(MemorySegment bytes, long layer, long count) {
        int known = 0;
        for (int i = 0; i < Element.links(bytes, layer); i++) {
            known += isKnown(bytes, layer, i, count) ? 1 : 0;
        }
        return known;
    }

    private static boolean isKnown(MemorySegment bytes, long layer, int link, long count) {
        long linked = Integer.toUnsignedLong(Element.linked(bytes, layer, link));
        return linked <= count && (linked > 0 || count == Long.MAX_VALUE);
    }
}
