package io.granary.persistence.rdb;

import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.stream.StreamSection;
import io.granary.slots.tree.IdTree;
import io.granary.slots.tree.ValueHead;
import java.io.IOException;
import java.lang.foreign.MemorySegment;

/**
 * The formats of streams in an RDB: the nodes, then the facts about the stream, then its groups with their pending entries and
 * consumers. The {@link StreamSection}s have the same order. Type 19 lacks the time when a consumer was active; type 15, which
 * is only read, lacks more.
 */
final class StreamFormat extends ValueFormat {

    private static final int ID_BYTES = 2 * Long.BYTES;
    private static final String DAMAGED_NODE = "a listpack is damaged";

    /** The duration and the maximum in streams of Redis without other settings. */
    private static final long DEFAULT_SETTING = 100;

    /** The first RDB version with type 21, which contains the times when consumers were active. */
    private static final int VERSION_OF_ACTIVE_TIMES = 11;

    StreamFormat() {
        super(ValueType.STREAM, RdbFormat.TYPE_STREAM_3, RdbFormat.TYPE_STREAM, RdbFormat.TYPE_STREAM_2, RdbFormat.TYPE_STREAM_4,
                RdbFormat.TYPE_STREAM_5);
    }

    // -- write

    @Override
    int rdbType(Encoding encoding, int version) {
        if (encoding == Encoding.STREAM_IDEMPOTENT) {
            return RdbFormat.TYPE_STREAM_4;
        }
        return version >= VERSION_OF_ACTIVE_TIMES ? RdbFormat.TYPE_STREAM_3 : RdbFormat.TYPE_STREAM_2;
    }

    /** Writes a stream that was read from another RDB. */
    @Override
    void write(int rdbType, Encoding encoding, MemorySegment bytes, long offset, long length, RdbOutput out)
            throws IOException {
        MemorySegment sections = bytes.asSlice(offset, length);
        long nodes = 0;
        for (long at = Listpack.first(0); isNode(sections, at); at = Listpack.skip(sections, at, 1 + StreamSection.NODE.elements)) {
            nodes++;
        }
        out.length(nodes);
        part(rdbType, sections, out);
        end(rdbType, out);
    }

    static boolean isNode(MemorySegment sections, long at) {
        return !Listpack.isEnd(sections, at) && StreamSection.of(Listpack.integer(sections, at)) == StreamSection.NODE;
    }

    @Override
    int rdbType(ValueHead value, int version) {
        return rdbType(IdTree.isIdempotent(value) ? Encoding.STREAM_IDEMPOTENT : Encoding.STREAM, version);
    }

    /** Writes the number of nodes. An empty stream has none. */
    @Override
    void begin(int rdbType, ValueHead value, RdbOutput out) throws IOException {
        out.length(value.elements() == 0 ? 0 : value.leaves());
    }

    @Override
    void part(int rdbType, MemorySegment bytes, RdbOutput out) throws IOException {
        Elements elements = new Elements(bytes);
        while (elements.hasNext()) {
            write(rdbType, StreamSection.of(elements.integer()), elements, out);
        }
    }

    /** Writes the counts behind the producers. Granary does not save its own counts. */
    @Override
    void end(int rdbType, RdbOutput out) throws IOException {
        if (rdbType == RdbFormat.TYPE_STREAM_4 && out.writesProducerCounts()) {
            out.length(0);
            out.length(0);
        }
    }

    private static void write(int rdbType, StreamSection section, Elements elements, RdbOutput out) throws IOException {
        switch (section) {
            case NODE -> {
                out.length(ID_BYTES);
                elements.writeId(out);
                elements.writeListpack(out);
            }
            case FACTS -> elements.writeLengths(section.elements, out);
            case GROUP -> {
                elements.writeString(out);
                elements.writeLengths(section.elements - 1, out);
            }
            case PENDING -> {
                elements.writeId(out);
                out.littleEndianLong(elements.integer());
                elements.writeLengths(1, out);
            }
            case CONSUMERS -> elements.writeLengths(1, out);
            case CONSUMER -> {
                elements.writeString(out);
                out.littleEndianLong(elements.integer());
                long activeMs = elements.integer();
                if (rdbType >= RdbFormat.TYPE_STREAM_3) {
                    out.littleEndianLong(activeMs);
                }
                elements.writeLengths(1, out);
            }
            case OWNED -> elements.writeId(out);
            case IN_GROUP, IN_CONSUMER, IN_PRODUCER -> elements.skip();
            case IDEMPOTENCE -> elements.writeLengths(section.elements, out);
            case PRODUCER, IDEMPOTENT_ID -> {
                elements.writeString(out);
                elements.writeLengths(section.elements - 1, out);
            }
        }
    }

    /** Reads the elements of a listpack, one after the other. */
    private static final class Elements {

        private final MemorySegment bytes;
        private final PackedElement text = new PackedElement();
        private long at = Listpack.first(0);

        Elements(MemorySegment bytes) {
            this.bytes = bytes;
        }

        boolean hasNext() {
            return !Listpack.isEnd(bytes, at);
        }

        long integer() {
            long value = Listpack.integer(bytes, at);
            at = Listpack.next(bytes, at);
            return value;
        }

        void skip() {
            at = Listpack.next(bytes, at);
        }

        void writeLengths(int count, RdbOutput out) throws IOException {
            for (int i = 0; i < count; i++) {
                out.length(integer());
            }
        }

        void writeString(RdbOutput out) throws IOException {
            out.string(text.read(bytes, at));
            at = Listpack.next(bytes, at);
        }

        void writeListpack(RdbOutput out) throws IOException {
            out.listpack(bytes, Listpack.stringOffset(bytes, at), Listpack.stringLength(bytes, at));
            skip();
        }

        /** Writes the bytes of an ID, the highest first. */
        void writeId(RdbOutput out) throws IOException {
            out.littleEndianLong(Long.reverseBytes(integer()));
            out.littleEndianLong(Long.reverseBytes(integer()));
        }
    }

    // -- read

    @Override
    Encoding read(int rdbType, RdbInput in, NativeBytes into) throws IOException {
        try (NativeBytes string = new NativeBytes()) {
            return new Reading(rdbType, in, new ListpackBuilder(into), string).run();
        }
    }

    /** Begins to read a stream in parts. Each node is an entry, and all that follows the nodes is the last entry. */
    RdbEntries nodes(int rdbType, RdbInput in) throws IOException {
        long[] left = {in.length(Long.MAX_VALUE - 1, "a number of nodes")};
        return new RdbEntries(left[0] + 1, into -> {
            try (NativeBytes string = new NativeBytes()) {
                Reading reading = new Reading(rdbType, in, into, string);
                if (left[0]-- == 0) {
                    reading.rest();
                } else if (!reading.node()) {
                    throw in.damage(DAMAGED_NODE);
                }
            }
        });
    }

    @Override
    Encoding partForm(int rdbType) {
        return Encoding.STREAM;
    }

    /** The last part of a stream is enough to tell its encoding. */
    @Override
    Encoding whole(int rdbType, RdbInput in, NativeBytes entries) {
        MemorySegment sections = entries.segment();
        long at = Listpack.first(0);
        while (!Listpack.isEnd(sections, at)) {
            StreamSection section = StreamSection.of(Listpack.integer(sections, at));
            if (section == StreamSection.IDEMPOTENCE) {
                return Encoding.STREAM_IDEMPOTENT;
            }
            at = Listpack.skip(sections, at, 1 + section.elements);
        }
        return Encoding.STREAM;
    }

    /** Converts a stream into sections. Their content is checked later, when they are added to a stream. */
    private record Reading(int rdbType, RdbInput in, ListpackBuilder sections, NativeBytes string) {

        Encoding run() throws IOException {
            long nodes = in.length(Long.MAX_VALUE, "a number of nodes");
            boolean valid = true;
            for (long i = 0; i < nodes; i++) {
                valid &= node();
            }
            Encoding encoding = rest();
            if (!valid) {
                throw in.damage(DAMAGED_NODE);
            }
            sections.end();
            return encoding;
        }

        /** Returns false if the listpack of the node is damaged. */
        boolean node() throws IOException {
            section(StreamSection.NODE);
            if (in.length() != ID_BYTES) {
                throw in.refusal("the node of a stream has no ID");
            }
            id();
            boolean valid = in.readsListpack(string);
            sections.add(string.segment(), 0, (int) string.length());
            return valid;
        }

        /** Reads all that follows the nodes. */
        Encoding rest() throws IOException {
            section(StreamSection.FACTS);
            long length = number();
            numbers(2);
            if (rdbType == RdbFormat.TYPE_STREAM) {
                zeros(4);
                sections.add(length);
            } else {
                numbers(5);
            }
            long groups = number();
            for (long i = 0; i < groups; i++) {
                group();
            }
            boolean idempotent = rdbType >= RdbFormat.TYPE_STREAM_4 && producers();
            return idempotent ? Encoding.STREAM_IDEMPOTENT : Encoding.STREAM;
        }

        /** Reads the producers. Returns false if there are none, and the settings are those of Redis. */
        private boolean producers() throws IOException {
            boolean idempotent = producersAndIds();
            if (rdbType == RdbFormat.TYPE_STREAM_5 || in.hasProducerCounts()) {
                // how many idempotent entries were added, and how many were refused
                in.length();
                in.length();
            }
            return idempotent;
        }

        private boolean producersAndIds() throws IOException {
            long seconds = in.length();
            long maximum = in.length();
            long producers = in.length();
            if (producers == 0 && seconds == DEFAULT_SETTING && maximum == DEFAULT_SETTING) {
                return false;
            }
            section(StreamSection.IDEMPOTENCE);
            sections.add(seconds);
            sections.add(maximum);
            sections.add(producers);
            for (long i = 0; i < producers; i++) {
                section(StreamSection.PRODUCER);
                text();
                long ids = number();
                for (long j = 0; j < ids; j++) {
                    section(StreamSection.IDEMPOTENT_ID);
                    text();
                    numbers(2);
                }
            }
            return true;
        }

        private void group() throws IOException {
            section(StreamSection.GROUP);
            text();
            numbers(2);
            if (rdbType == RdbFormat.TYPE_STREAM) {
                sections.add(StreamSection.READ_DERIVED);
            } else {
                numbers(1);
            }
            long pending = number();
            for (long i = 0; i < pending; i++) {
                section(StreamSection.PENDING);
                id();
                sections.add(in.littleEndianLong());
                numbers(1);
            }
            section(StreamSection.CONSUMERS);
            long consumers = in.length();
            if (rdbType != RdbFormat.TYPE_STREAM_5) {
                sections.add(consumers);
                consumers(consumers);
                return;
            }
            // the count includes the list of released entries if there are any, but the RDB has them last
            try (NativeBytes buffer = new NativeBytes()) {
                ListpackBuilder named = new ListpackBuilder(buffer);
                new Reading(rdbType, in, named, string).consumers(consumers);
                named.end();
                long released = in.length();
                sections.add(released == 0 ? consumers : consumers + 1);
                sections.addAll(buffer.segment());
                if (released != 0) {
                    released(released);
                }
            }
        }

        private void consumers(long count) throws IOException {
            for (long i = 0; i < count; i++) {
                consumer();
            }
        }

        /** Reads the list of released entries. This node keeps them as those of a consumer without a name, which was never seen. */
        private void released(long entries) throws IOException {
            section(StreamSection.CONSUMER);
            sections.add(MemorySegment.NULL, 0, 0);
            sections.add(0);
            sections.add(entries);
            sections.add(entries);
            for (long i = 0; i < entries; i++) {
                section(StreamSection.OWNED);
                id();
            }
        }

        private void consumer() throws IOException {
            section(StreamSection.CONSUMER);
            text();
            long seenMs = in.littleEndianLong();
            sections.add(seenMs);
            sections.add(rdbType >= RdbFormat.TYPE_STREAM_3 ? in.littleEndianLong() : seenMs);
            long owned = number();
            for (long i = 0; i < owned; i++) {
                section(StreamSection.OWNED);
                id();
            }
        }

        private void section(StreamSection section) {
            sections.add(section.ordinal());
        }

        /** Reads a number and adds it to the sections. */
        private long number() throws IOException {
            long number = in.length();
            sections.add(number);
            return number;
        }

        private void numbers(int count) throws IOException {
            for (int i = 0; i < count; i++) {
                number();
            }
        }

        private void zeros(int count) {
            for (int i = 0; i < count; i++) {
                sections.add(0);
            }
        }

        private void id() throws IOException {
            sections.add(Long.reverseBytes(in.littleEndianLong()));
            sections.add(Long.reverseBytes(in.littleEndianLong()));
        }

        private void text() throws IOException {
            in.string(string);
            sections.add(string.segment(), 0, (int) string.length());
        }
    }
}
