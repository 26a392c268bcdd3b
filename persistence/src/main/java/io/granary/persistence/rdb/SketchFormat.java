package io.granary.persistence.rdb;

import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.ValueHead;
import java.io.IOException;
import java.lang.foreign.MemorySegment;

/**
 * The format of a type of Redis's module for probabilistic types. The module's name for the type is the one that TYPE returns.
 *
 * <p>A snapshot may contain a value that a slot move has not completed. It must be readable, so something else takes the place of the
 * missing bytes. The log brings the right ones later.
 */
abstract class SketchFormat implements ModuleFormat {

    private final ValueType type;
    private final int encoding;
    private final String name;

    /**
     * @param encoding the newest encoding
     * @param name of the type in messages
     */
    SketchFormat(ValueType type, int encoding, String name) {
        this.type = type;
        this.encoding = encoding;
        this.name = name;
    }

    @Override
    public final ValueType type() {
        return type;
    }

    @Override
    public final String module() {
        return type.text();
    }

    // -- writing

    /** Takes the next bytes of the value. By default, the output's buffer collects them. */
    void take(MemorySegment bytes, long offset, long length, RdbOutput out) throws IOException {
        out.collected().append(bytes, offset, length);
    }

    /** Writes the fields that {@link #take} has not written. */
    abstract void finish(NativeBytes collected, RdbOutput out) throws IOException;

    @Override
    public final void write(int rdbType, Encoding form, MemorySegment bytes, long offset, long length, RdbOutput out) throws IOException {
        begin(out);
        take(bytes, offset, length, out);
        end(rdbType, out);
    }

    @Override
    public final void begin(int rdbType, ValueHead value, RdbOutput out) throws IOException {
        begin(out);
    }

    final void begin(RdbOutput out) throws IOException {
        out.collected().clear();
        writeId(out);
    }

    /** Writes the name of the type with the newest encoding. A type whose encoding depends on the value does so later. */
    void writeId(RdbOutput out) throws IOException {
        out.length(ModuleData.id(module(), encoding));
    }

    @Override
    public final void part(int rdbType, MemorySegment bytes, RdbOutput out) throws IOException {
        PackedElement element = new PackedElement();
        for (long at = Listpack.first(0); !Listpack.isEnd(bytes, at); at = Listpack.next(bytes, at)) {
            element.read(bytes, at);
            take(element.bytes(), element.offset(), element.length(), out);
        }
    }

    @Override
    public final void end(int rdbType, RdbOutput out) throws IOException {
        finish(out.collected(), out);
        out.length(ModuleData.END);
        out.collected().clear();
    }

    // -- reading

    /** Reads and checks the fields of a value. */
    abstract void readFields(int fieldsEncoding, RdbInput in, NativeBytes into) throws IOException;

    @Override
    public final Encoding read(int rdbType, RdbInput in, NativeBytes into) throws IOException {
        if (ModuleData.encoding(rdbType) > encoding) {
            throw ModuleData.newer(name, ModuleData.encoding(rdbType), encoding, in);
        }
        readFields(ModuleData.encoding(rdbType), in, into);
        if (in.length() != ModuleData.END) {
            throw in.refusal("there is more after a " + name);
        }
        return Encoding.RAW;
    }

    final void require(boolean valid, RdbInput in) throws IOException {
        if (!valid) {
            throw ModuleData.damage("a " + name + " is damaged", in);
        }
    }

    /** Reads a string that must have this length, and appends it. */
    final void append(long length, RdbInput in, NativeBytes into) throws IOException {
        long before = into.length();
        ModuleData.appendString(in, into);
        require(into.length() - before == length, in);
    }
}
