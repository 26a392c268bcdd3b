package io.granary.modules.vector.graph;

import static io.granary.slots.memory.Layouts.BYTE;
import static io.granary.slots.memory.Layouts.INT;

import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.ElementTree;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * Adds the elements of a vector set that come from a file or another node: first the header, then the elements in the order of their
 * numbers.
 *
 * <p>Files of Redis refer to elements by IDs with gaps, and to some before they appear. So a last record with the IDs of all elements may
 * follow. Its first bytes are {@link #IDS}; then the links are changed from IDs to numbers.
 */
public final class GraphIntake {

    /** Stands in place of the offset of a name. */
    public static final int IDS = -1;

    private static final int SCATTER = 0x9E3779B9;

    private final ElementTree tree;
    private @Nullable GraphHeader header;

    /** Whether the last record was added as an element. */
    private boolean added;

    /** @param tree has opened the vector set, which may be empty */
    public GraphIntake(ElementTree tree) {
        this.tree = tree;
    }

    /**
     * Adds all records of a valid listpack. An element whose name is already in the set is left out.
     *
     * @return false if a record is damaged; the records before it were added
     */
    public boolean addAll(MemorySegment bytes, long listpack) {
        PackedElement record = new PackedElement();
        for (long at = Listpack.first(listpack); !Listpack.isEnd(bytes, at); at = Listpack.next(bytes, at)) {
            record.read(bytes, at);
            if (!add(record.bytes(), record.offset(), record.length())) {
                return false;
            }
        }
        return true;
    }

    private boolean add(MemorySegment bytes, long offset, int length) {
        if (tree.size() == 0) {
            return GraphHeader.isValid(bytes, offset, length) && addHeader(bytes, offset, length);
        }
        if (header == null) {
            header = new GraphHeader(tree);
        }
        if (length >= Integer.BYTES && bytes.get(INT, offset) == IDS) {
            toNumbers(header, bytes, offset + Integer.BYTES, (length - Integer.BYTES) / Integer.BYTES);
            return true;
        }
        return isElement(header, bytes, offset, length) && addElement(header, bytes, offset, length);
    }

    /** The entry point and the number of elements with attributes follow from the elements that arrive. */
    private boolean addHeader(MemorySegment bytes, long offset, int length) {
        try (NativeBytes header = new NativeBytes()) {
            header.append(bytes, offset, length);
            header.segment().set(INT, GraphHeader.ENTRY, 0);
            GraphHeader.attributes(header.segment(), 0, 0);
            tree.add(header.segment(), 0, length);
        }
        return true;
    }

    private boolean addElement(GraphHeader header, MemorySegment bytes, long offset, int length) {
        long name = offset + bytes.get(INT, offset);
        int nameLength = bytes.get(INT, name);
        int found = added ? tree.names().findBesideAdded(bytes, name + Integer.BYTES, nameLength)
                : tree.names().find(bytes, name + Integer.BYTES, nameLength);
        added = false;
        if (found >= 0) {
            return true;
        }
        int number = tree.add(bytes, offset, length);
        added = true;
        int layer = bytes.get(BYTE, offset + Element.LAYER);
        if (header.entry() == 0 || layer > header.top()) {
            header.entry(number, layer);
        }
        if (name + Integer.BYTES + nameLength < offset + length) {
            header.attributes(header.attributes() + 1);
        }
        if (header.added() < number) {
            header.added(number);
        }
        return true;
    }

    /** Whether no length or offset points outside of the element. */
    private static boolean isElement(GraphHeader header, MemorySegment bytes, long offset, int length) {
        long links = (long) Element.VECTOR + header.form().vectorBytes();
        if (links + Element.LINKS_HEADER > length) {
            return false;
        }
        int name = bytes.get(INT, offset);
        int highest = bytes.get(BYTE, offset + Element.LAYER);
        if (highest < 0 || highest > Element.LAYER_MAX || name < links || name > length - Integer.BYTES) {
            return false;
        }
        for (int layer = 0; layer <= highest; layer++) {
            if (links + Element.LINKS_HEADER > name || Element.links(bytes, offset + links) > Element.room(bytes, offset + links)) {
                return false;
            }
            links += Element.linksBytes(Element.room(bytes, offset + links));
        }
        int nameLength = bytes.get(INT, offset + name);
        return links == name && nameLength >= 0 && nameLength <= length - name - Integer.BYTES;
    }

    // -- IDs of Redis

    /** Changes all links from IDs to numbers. A link to an unknown ID becomes 0, which no element has. */
    private void toNumbers(GraphHeader header, MemorySegment ids, long offset, int count) {
        int known = (int) Math.min(count, tree.size() - 1);
        int places = Integer.highestOneBit(Math.clamp(known, 1, 1 << 28)) * 4;
        try (NativeBytes table = new NativeBytes()) {
            MemorySegment numbers = table.resize((long) places * Integer.BYTES);
            numbers.asSlice(0, (long) places * Integer.BYTES).fill((byte) 0);
            for (int number = 1; number <= known; number++) {
                int id = ids.get(INT, offset + (number - 1L) * Integer.BYTES);
                numbers.set(INT, place(numbers, places, ids, offset, id), number);
            }
            Links links = new Links(tree, header.form().vectorBytes());
            MemorySegment memory = tree.memory();
            for (int number = 1; number < tree.size(); number++) {
                long element = tree.own(number);
                for (int layer = 0; layer <= Element.layer(memory, element); layer++) {
                    long at = links.at(element, layer);
                    int[] linked = new int[Element.links(memory, at)];
                    Element.linked(memory, at, linked, linked.length);
                    for (int i = 0; i < linked.length; i++) {
                        linked[i] = numbers.get(INT, place(numbers, places, ids, offset, linked[i]));
                    }
                    Element.links(memory, at, linked);
                }
            }
        }
    }

    /** The place of an ID in a hash table with numbers, or the free place where it belongs. */
    private static long place(MemorySegment numbers, int places, MemorySegment ids, long offset, int id) {
        int place = (id * SCATTER) >>> Integer.numberOfLeadingZeros(places - 1);
        while (true) {
            int number = numbers.get(INT, (long) place * Integer.BYTES);
            if (number == 0 || ids.get(INT, offset + (number - 1L) * Integer.BYTES) == id) {
                return (long) place * Integer.BYTES;
            }
            place = (place + 1) & (places - 1);
        }
    }
}
