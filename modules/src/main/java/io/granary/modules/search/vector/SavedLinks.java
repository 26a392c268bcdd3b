package io.granary.modules.search.vector;

import static io.granary.slots.memory.Layouts.BYTE;
import static io.granary.slots.memory.Layouts.INT;
import static io.granary.slots.memory.Layouts.LONG;
import static io.granary.slots.memory.Layouts.SHORT;

import io.granary.modules.vector.graph.Element;
import io.granary.slots.memory.Layouts;
import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A file with the links of vector graphs, from which a restarted node takes them. It is only a hint: a vector whose key is missing or whose
 * hash differs gets new links. So the file may be older than the data.
 *
 * <pre>
 * file      "granlnk1" | graphs | 0 1 | checksum (CRC-32C) of all bytes before 4
 * graph     1 1 | length of the name 4 | name | vectors
 * vector    2 1 | number 4 | hash 8 | place among the vectors of the key 4 | length of the key 4 | key | highest layer 1
 *               | for each layer: number of links 2 | numbers of the linked vectors, 4 each
 * </pre>
 */
public final class SavedLinks {

    private static final long MAGIC = 0x316B6E6C6E617267L;
    private static final byte END = 0;
    private static final byte GRAPH = 1;
    private static final byte VECTOR = 2;

    private static final int HASH = 1 + Integer.BYTES;
    private static final int PLACE = HASH + Long.BYTES;
    private static final int KEY_LENGTH = PLACE + Integer.BYTES;
    private static final int KEY = KEY_LENGTH + Integer.BYTES;
    private static final int CHECKED_BYTES = 1 << 20;

    /** The vectors of one graph: a part of the file. */
    record Part(MemorySegment file, long from, long end) {}

    private final MemorySegment file;
    private final Map<String, Part> graphs = new HashMap<>();

    private SavedLinks(MemorySegment file) {
        this.file = file;
    }

    // -- writing

    public static void begin(NativeBytes into) {
        long at = into.length();
        into.resize(at + Long.BYTES).set(LONG, at, MAGIC);
    }

    /** Begins the vectors of a graph. */
    public static void graph(String name, NativeBytes into) {
        byte[] bytes = name.getBytes(StandardCharsets.UTF_8);
        long at = into.length();
        MemorySegment made = into.resize(at + 1 + Integer.BYTES + bytes.length);
        made.set(BYTE, at, GRAPH);
        made.set(INT, at + 1, bytes.length);
        MemorySegment.copy(bytes, 0, made, BYTE, at + 1 + Integer.BYTES, bytes.length);
    }

    /** @param links the address of the element's links in layer 0 */
    static void vector(int number, long hash, int place, String key, MemorySegment memory, long element, long links, NativeBytes into) {
        byte[] name = key.getBytes(StandardCharsets.ISO_8859_1);
        int layers = Element.layer(memory, element) + 1;
        long bytes = KEY + (long) name.length + 1;
        long layer = links;
        for (int i = 0; i < layers; i++) {
            bytes += Short.BYTES + (long) Element.links(memory, layer) * Integer.BYTES;
            layer += Element.linksBytes(Element.room(memory, layer));
        }
        long at = into.length();
        MemorySegment made = into.resize(at + bytes);
        made.set(BYTE, at, VECTOR);
        made.set(INT, at + 1, number);
        made.set(LONG, at + HASH, hash);
        made.set(INT, at + PLACE, place);
        made.set(INT, at + KEY_LENGTH, name.length);
        MemorySegment.copy(name, 0, made, BYTE, at + KEY, name.length);
        at += KEY + (long) name.length;
        made.set(BYTE, at++, (byte) (layers - 1));
        layer = links;
        for (int i = 0; i < layers; i++) {
            int count = Element.links(memory, layer);
            made.set(SHORT, at, (short) count);
            Layouts.copy(memory, layer + Element.LINKS_HEADER, made, at + Short.BYTES, (long) count * Integer.BYTES);
            at += Short.BYTES + (long) count * Integer.BYTES;
            layer += Element.linksBytes(Element.room(memory, layer));
        }
    }

    /** The checksum at the end of a file. */
    public static final class Checksum {

        private final CRC32C sum = new CRC32C();

        /** Adds bytes of the file. */
        public void add(ByteBuffer bytes) {
            sum.update(bytes);
        }

        /** Appends the end of the file to a buffer whose other bytes were added. */
        public void end(NativeBytes into) {
            long at = into.length();
            MemorySegment made = into.resize(at + 1 + Integer.BYTES);
            made.set(BYTE, at, END);
            sum.update(END);
            made.set(INT, at + 1, (int) sum.getValue());
        }
    }

    // -- reading

    /** The links in a file; null if it is damaged. The file must not change. */
    public static @Nullable SavedLinks read(MemorySegment file) {
        long end = file.byteSize() - 1 - Integer.BYTES;
        if (end < Long.BYTES || file.get(LONG, 0) != MAGIC || file.get(BYTE, end) != END
                || file.get(INT, end + 1) != checksum(file, end + 1)) {
            return null;
        }
        SavedLinks read = new SavedLinks(file);
        return read.findGraphs(end) ? read : null;
    }

    private static int checksum(MemorySegment file, long end) {
        CRC32C checksum = new CRC32C();
        for (long at = 0; at < end; at += CHECKED_BYTES) {
            checksum.update(file.asSlice(at, Math.min(CHECKED_BYTES, end - at)).asByteBuffer());
        }
        return (int) checksum.getValue();
    }

    /** Finds the graphs, and checks all lengths, so that later readers need not do it. */
    private boolean findGraphs(long end) {
        String name = "";
        long from = Long.BYTES;
        long at = from;
        while (at < end) {
            if (file.get(BYTE, at) == GRAPH) {
                graphs.put(name, new Part(file, from, at));
                int length = end - at > Integer.BYTES ? file.get(INT, at + 1) : -1;
                from = at + 1 + Integer.BYTES + length;
                if (length < 0 || from > end) {
                    return false;
                }
                name = new String(file.asSlice(at + 1 + Integer.BYTES, length).toArray(BYTE), StandardCharsets.UTF_8);
                at = from;
            } else {
                at = checkedEnd(at, end);
                if (at < 0) {
                    return false;
                }
            }
        }
        graphs.put(name, new Part(file, from, end));
        return at == end;
    }

    /** The position after a vector, or -1 if it is invalid. */
    private long checkedEnd(long vector, long end) {
        if (file.get(BYTE, vector) != VECTOR || end - vector < KEY || file.get(INT, vector + 1) <= 0) {
            return -1;
        }
        int length = file.get(INT, vector + KEY_LENGTH);
        long at = vector + KEY + length;
        if (length < 0 || at >= end) {
            return -1;
        }
        int layers = file.get(BYTE, at++) + 1;
        if (layers < 1 || layers > Element.LAYER_MAX + 1) {
            return -1;
        }
        for (int i = 0; i < layers; i++) {
            if (end - at < Short.BYTES) {
                return -1;
            }
            at += Short.BYTES + (file.get(SHORT, at) & 0xFFFFL) * Integer.BYTES;
        }
        return at <= end ? at : -1;
    }

    /** The vectors of a graph; null if the file does not have it. */
    @Nullable Part graph(String name) {
        return graphs.get(name);
    }

    /** Reads one vector after another. */
    static final class Reader {

        private final MemorySegment file;
        private final long from;
        private final long end;
        private long next;
        private long at;
        /** The position of the highest layer. */
        private long layers;

        Reader(Part part) {
            file = part.file;
            from = part.from;
            end = part.end;
            next = from;
        }

        void rewind() {
            next = from;
        }

        /** Moves to the next vector. Returns false after the last one. */
        boolean next() {
            if (next == end) {
                return false;
            }
            at = next;
            layers = at + KEY + file.get(INT, at + KEY_LENGTH);
            next = links(layer() + 1);
            return true;
        }

        int number() {
            return file.get(INT, at + 1);
        }

        long hash() {
            return file.get(LONG, at + HASH);
        }

        int place() {
            return file.get(INT, at + PLACE);
        }

        String key() {
            return Layouts.text(file, at + KEY, file.get(INT, at + KEY_LENGTH));
        }

        int layer() {
            return file.get(BYTE, layers);
        }

        /** The position of the links of a layer, or after them for the layer above the highest one. */
        private long links(int layer) {
            long position = layers + 1;
            for (int i = 0; i < layer; i++) {
                position += Short.BYTES + (file.get(SHORT, position) & 0xFFFFL) * Integer.BYTES;
            }
            return position;
        }

        /** The numbers of the vectors that this one has links to in a layer. */
        int[] linked(int layer) {
            long position = links(layer);
            int[] numbers = new int[file.get(SHORT, position) & 0xFFFF];
            MemorySegment.copy(file, INT, position + Short.BYTES, numbers, 0, numbers.length);
            return numbers;
        }
    }
}
