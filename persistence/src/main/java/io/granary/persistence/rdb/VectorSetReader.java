package io.granary.persistence.rdb;

import static io.granary.slots.memory.Layouts.BYTE;
import static io.granary.slots.memory.Layouts.INT;

import io.granary.modules.vector.graph.Element;
import io.granary.modules.vector.graph.GraphHeader;
import io.granary.modules.vector.graph.GraphIntake;
import io.granary.modules.vector.graph.Projection;
import io.granary.modules.vector.graph.Quantization;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;

/**
 * Reads a vector set from an RDB as records for a {@link GraphIntake}: the header, and then the elements.
 *
 * <p>Redis refuses a vector set in which a link goes only one way, and so does this class. It combines a hash of each link with an
 * exclusive or. Every link appears twice, once at each end, so the result is 0 if all links go both ways.
 */
final class VectorSetReader {

    /** The encoding of a node since which the farthest neighbour of each layer follows its links. */
    private static final int WITH_FARTHEST = 1;

    private static final int VERSION_SHIFT = 24;

    /** The most room for links that Redis gives an element. */
    private static final int ROOM_MAX = 4 * GraphHeader.LINKS_MAX;

    /** The most fields with the links of an element. */
    private static final int FIELDS_MAX = 3 + (Element.LAYER_MAX + 1) * (3 + ROOM_MAX);

    private static final int FIELDS_AT_FIRST = 64;

    /** The most bytes of an element. */
    private static final long ELEMENT_BYTES_MAX = Integer.MAX_VALUE - 64;

    private static final long MIX_1 = 0xFF51AFD7ED558CCDL;
    private static final long MIX_2 = 0xC4CEB9FE1A85EC53L;

    private final RdbInput in;
    private final GraphHeader.Form form;
    private final boolean hasAttributes;
    private final NativeBytes header;
    private long left;

    /** The ID of each element, behind a mark. */
    private final NativeBytes ids = NativeBytes.lasting();

    /** Whether the IDs are the numbers of the elements. */
    private boolean numbered = true;

    /** The name and the attributes of the present element, and its record. */
    private final NativeBytes text = NativeBytes.lasting();

    private final NativeBytes record = NativeBytes.lasting();

    /** The fields with the links of the present element. */
    private long[] fields = new long[FIELDS_AT_FIRST];

    private int fieldCount;
    private int nextField;

    private long links;
    private boolean begun;

    private VectorSetReader(RdbInput in, GraphHeader.Form form, boolean hasAttributes, NativeBytes header, long count) {
        this.in = in;
        this.form = form;
        this.hasAttributes = hasAttributes;
        this.header = header;
        this.left = count;
        ids.resize(Integer.BYTES).set(INT, 0, GraphIntake.IDS);
    }

    static RdbEntries begin(int encoding, RdbInput in) throws IOException {
        if (encoding != 0) {
            throw ModuleData.newer("vector set", encoding, 0, in);
        }
        int dimension = (int) number(in, 1, GraphHeader.DIMENSION_MAX, "the dimension of a vector set");
        long count = number(in, 0, Integer.MAX_VALUE - 1, "the number of elements of a vector set");
        int settings = (int) number(in, 0, Integer.MAX_VALUE, "the settings of a vector set");
        int flags = (int) number(in, 0, Integer.MAX_VALUE, "the flags of a vector set");
        Quantization quantization = Quantization.of(settings & 0xFF);
        int links = settings >>> VectorSetFormat.LINKS_SHIFT & 0xFFFF;
        if (quantization == null || links > GraphHeader.LINKS_MAX) {
            throw in.refusal("no vector set has the settings " + settings);
        }
        boolean projected = (flags & VectorSetFormat.HAS_PROJECTION) != 0;
        int input = projected ? (int) number(in, dimension, GraphHeader.DIMENSION_MAX, "the dimension before a projection") : 0;
        GraphHeader.Form form = new GraphHeader.Form(
                quantization, links == 0 ? GraphHeader.LINKS_DEFAULT : links, dimension, input);
        NativeBytes header = NativeBytes.lasting();
        GraphHeader.write(header, form);
        if (projected) {
            projection(in, form, header);
        }
        boolean hasAttributes = (flags & VectorSetFormat.HAS_ATTRIBUTES) != 0;
        GraphHeader.attributes(header.segment(), 0, hasAttributes ? 1 : 0);
        VectorSetReader reader = new VectorSetReader(in, form, hasAttributes, header, count);
        return new RdbEntries(count + 1, reader::next);
    }

    private static long number(RdbInput in, long least, long greatest, String what) throws IOException {
        long number = ModuleData.unsigned(in);
        if (number < least || number > greatest) {
            throw in.refusal(Long.toUnsignedString(number) + " cannot be " + what);
        }
        return number;
    }

    /** Reads the factors of a projection, and keeps them if they are not the usual ones. */
    private static void projection(RdbInput in, GraphHeader.Form form, NativeBytes header) throws IOException {
        ModuleData.appendString(in, header);
        long factors = (long) form.inputDimension() * form.dimension();
        if (header.length() != GraphHeader.BYTES + factors * Float.BYTES) {
            throw in.refusal("the projection of a vector set has a wrong length");
        }
        MemorySegment bytes = header.segment();
        for (long i = 0; i < factors; i++) {
            float usual = Projection.factor(form.inputDimension(), (int) (i / form.inputDimension()), (int) (i % form.inputDimension()));
            if (Math.abs(Float.intBitsToFloat(bytes.get(INT, GraphHeader.BYTES + i * Float.BYTES)) - usual) > Math.ulp(usual)) {
                return;
            }
        }
        header.resize(GraphHeader.BYTES);
    }

    // -- records

    private void next(ListpackBuilder into) throws IOException {
        if (begun) {
            element(into);
        } else {
            into.add(header.segment(), 0, (int) header.length());
            begun = true;
        }
        if (left == 0) {
            end(into);
        }
    }

    private void end(ListpackBuilder into) throws IOException {
        if (links != 0) {
            throw ModuleData.damage("the links between the elements of a vector set are damaged", in);
        }
        if (in.length() != ModuleData.END) {
            throw in.refusal("there is more after a vector set");
        }
        if (!numbered) {
            into.add(ids.segment(), 0, Math.toIntExact(ids.length()));
        }
    }

    private void element(ListpackBuilder into) throws IOException {
        text.clear();
        ModuleData.appendString(in, text);
        int nameLength = (int) text.length();
        if (hasAttributes) {
            ModuleData.appendString(in, text);
        }
        record.clear();
        record.resize(Element.VECTOR).asSlice(0, Element.VECTOR).fill((byte) 0);
        ModuleData.appendString(in, record);
        if (record.length() != Element.VECTOR + form.vectorBytes()) {
            throw in.refusal("a vector of a vector set has a wrong length");
        }
        parameters();
        if (record.length() + text.length() > ELEMENT_BYTES_MAX) {
            throw in.refusal("an element of a vector set is too long");
        }
        long at = record.length();
        record.resize(at + Integer.BYTES).set(INT, at, nameLength);
        record.append(text.segment(), 0, text.length());
        record.segment().set(INT, Element.NAME, Math.toIntExact(at));
        into.add(record.segment(), 0, Math.toIntExact(record.length()));
        left--;
    }

    /** Reads the ID, the links, and the length that the vector had. */
    private void parameters() throws IOException {
        readFields();
        long id = field();
        long version = field();
        int highest = (int) version & 0xFF;
        if (version >>> VERSION_SHIFT > WITH_FARTHEST || highest > Element.LAYER_MAX) {
            throw in.refusal("no element of a vector set has the encoding " + Long.toUnsignedString(version));
        }
        record.segment().set(BYTE, Element.LAYER, (byte) highest);
        addId(id);
        for (int layer = 0; layer <= highest; layer++) {
            layer(id, layer);
            if (version >>> VERSION_SHIFT == WITH_FARTHEST) {
                field();
            }
        }
        long lengths = field();
        if (nextField != fieldCount) {
            throw in.refusal("an element of a vector set has " + fieldCount + " fields instead of " + nextField);
        }
        Element.norm(record.segment(), 0, Float.intBitsToFloat((int) lengths));
        Element.range(record.segment(), 0, Float.intBitsToFloat((int) (lengths >>> Integer.SIZE)));
    }

    /** Reads all fields of an element at once. The array grows with the fields that have arrived. */
    private void readFields() throws IOException {
        fieldCount = (int) number(in, 0, FIELDS_MAX, "the number of fields of an element");
        nextField = 0;
        for (int read = 0; read < fieldCount;) {
            if (read == fields.length) {
                fields = Arrays.copyOf(fields, 2 * read);
            }
            int end = Math.min(fieldCount, fields.length);
            ModuleData.unsigned(in, fields, read, end);
            read = end;
        }
    }

    private long field() throws RdbException {
        if (nextField == fieldCount) {
            throw in.refusal("an element of a vector set has only " + fieldCount + " fields");
        }
        return fields[nextField++];
    }

    private void addId(long id) {
        long at = ids.length();
        ids.resize(at + Integer.BYTES).set(INT, at, (int) id);
        numbered &= id == at / Integer.BYTES;
    }

    private void layer(long id, int layer) throws RdbException {
        long count = field();
        long room = field();
        if (count < 0 || count > Math.min(ROOM_MAX, fieldCount - nextField)) {
            throw in.refusal(Long.toUnsignedString(count) + " cannot be the number of links of an element");
        }
        if (room < count || room > ROOM_MAX) {
            throw in.refusal(Long.toUnsignedString(room) + " cannot be the room for links of an element");
        }
        int[] linked = new int[(int) count];
        for (int i = 0; i < linked.length; i++) {
            long other = fields[nextField++];
            if (other == id) {
                throw in.refusal("an element of a vector set has a link to itself");
            }
            linked[i] = (int) other;
            links ^= mixed(Math.min(id, other), Math.max(id, other), layer);
        }
        long at = record.length();
        int ownRoom = Math.max(linked.length, form.linksMax(layer));
        record.resize(at + Element.linksBytes(ownRoom)).asSlice(at, Element.linksBytes(ownRoom)).fill((byte) 0);
        Element.room(record.segment(), at, ownRoom);
        Element.links(record.segment(), at, linked);
    }

    private static long mixed(long one, long other, int layer) {
        long hash = ((one * MIX_1) ^ one >>> 32) + layer;
        hash = ((hash ^ hash >>> 33) * MIX_2) ^ other;
        hash = (hash ^ hash >>> 33) * MIX_1;
        return hash ^ hash >>> 33;
    }
}
