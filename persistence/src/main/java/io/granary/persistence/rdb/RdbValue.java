package io.granary.persistence.rdb;

import io.granary.slots.command.FeatureLevel;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A value that is read from an RDB or a payload. A small value has the format of a key's record. A large value is read in
 * parts, so that it is never in memory as a whole. The first part is available at once, and {@link #nextPart} reads the others.
 * For one thread.
 */
public final class RdbValue implements AutoCloseable {

    /** Values with more entries than fit this number of bytes are read in parts of about this size. */
    private static final long PART_BYTES = 64 << 10;

    private final NativeBytes bytes = new NativeBytes();
    private ValueType type = ValueType.STRING;
    private Encoding form = Encoding.RAW;

    /** The input from which the remaining parts are read. */
    private @Nullable RdbInput in;

    /** The input that is closed together with the value. It is set if no other data follow the value there. */
    private @Nullable RdbInput own;

    private ValueFormat format = ValueFormats.of(ValueType.STRING);
    private int rdbType;
    private @Nullable RdbEntries entries;
    private long left;
    private boolean streamsInParts;

    RdbValue() {}

    /** Makes the value close its input. No other data may follow the value there. */
    void own(RdbInput input) {
        own = input;
    }

    void readStreamsInParts() {
        streamsInParts = true;
    }

    /** Reads a small value, or the first part of a large one. */
    void read(ValueFormat of, int typeInRdb, RdbInput input) throws IOException {
        in = input;
        format = of;
        rdbType = typeInRdb;
        type = of.type();
        entries = streamsInParts && of instanceof StreamFormat stream ? stream.nodes(typeInRdb, input) : of.entries(typeInRdb, input);
        if (entries == null) {
            bytes.clear();
            form = of.read(typeInRdb, input, bytes);
        } else {
            left = entries.count();
            form = of.partForm(typeInRdb);
            readPart(entries, input);
            if (left == 0) {
                form = of.whole(typeInRdb, input, bytes);
                entries = null;
            }
        }
        requireEnd(input);
    }

    private void readPart(RdbEntries from, RdbInput input) throws IOException {
        bytes.clear();
        ListpackBuilder part = new ListpackBuilder(bytes);
        while (left > 0 && bytes.length() < PART_BYTES) {
            left--;
            from.reader().next(part);
        }
        part.end();
        requireEnd(input);
    }

    private void requireEnd(RdbInput input) throws RdbException {
        if (left == 0 && input == own && input.left() != 0) {
            throw input.refusal("there are bytes after the value");
        }
    }

    /**
     * Whether the value is a large one that is read in parts. The parts are listpacks in the format of {@link
     * io.granary.slots.command.ValueKind#pack}.
     */
    public boolean isInParts() {
        return entries != null;
    }

    /** Whether another part follows. */
    public boolean hasNextPart() {
        return left > 0;
    }

    /** Reads the next part of a large value. Returns false after the last one. */
    public boolean nextPart() throws IOException {
        if (left == 0 || entries == null || in == null) {
            return false;
        }
        readPart(entries, in);
        if (left == 0 && type == ValueType.STREAM) {
            form = format.whole(rdbType, in, bytes);
        }
        return true;
    }

    /** Skips the remaining parts of a damaged value. */
    void skipDamaged() throws IOException {
        while (left > 0) {
            try {
                nextPart();
            } catch (RdbException refusal) {
                if (!refusal.isOfValue()) {
                    throw refusal;
                }
            }
        }
    }

    /** Combines all parts of a value, for receivers that need the whole value. */
    public void gather() throws IOException {
        gather(Long.MAX_VALUE);
    }

    /** Combines the first parts, until they exceed a length. Returns whether they are the whole value. */
    boolean gather(long bytesMax) throws IOException {
        if (entries == null || in == null) {
            return true;
        }
        try (NativeBytes all = new NativeBytes()) {
            ListpackBuilder builder = new ListpackBuilder(all);
            do {
                builder.addAll(bytes.segment());
            } while (all.length() <= bytesMax && nextPart());
            builder.end();
            bytes.clear();
            bytes.append(all.segment(), 0, all.length());
        }
        if (hasNextPart()) {
            return false;
        }
        form = format.whole(rdbType, in, bytes);
        entries = null;
        return true;
    }

    public ValueType type() {
        return type;
    }

    /** The feature level that a replica needs to read the same bytes, beyond that of the type. */
    public FeatureLevel level() {
        return format.since(rdbType);
    }

    /** The number of entries of a value that is read in parts, as the RDB states it. */
    public long entries() {
        return entries == null ? 0 : entries.count();
    }

    /** The format of the value's bytes, or of its parts: see {@link io.granary.slots.command.ValueKind#encodingOf}. */
    public Encoding form() {
        return form;
    }

    /** The value, or the last part that was read. */
    public NativeBytes bytes() {
        return bytes;
    }

    @Override
    public void close() {
        bytes.close();
        if (own != null) {
            own.close();
        }
    }
}
