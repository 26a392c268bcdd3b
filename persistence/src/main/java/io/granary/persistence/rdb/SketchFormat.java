package io.granary.persistence.rdb;

import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tree.ValueHead;
import java.io.IOException;
import java.lang.foreign.MemorySegment;

/**
 * The format of a type of Redis's module for probabilistic types. The module's name for the type is the one that TYPE returns.
 *
 * <p>A snapshot may contain a value that a slot move has not completed. It must be readable, so something else takes the place of the
 * missing bytes. The log brings the right ones later.
 */
abstract class SketchFormat extends ByteFormat {

    SketchFormat(ValueType type, int newestEncoding, String name) {
        super(type, type.text(), newestEncoding, name);
    }

    // -- writing

    /** Writes the fields that {@link #take} has not written. */
    abstract void finish(NativeBytes collected, RdbOutput out) throws IOException;

    @Override
    final void write(int rdbType, Encoding form, MemorySegment bytes, long offset, long length, RdbOutput out) throws IOException {
        begin(out);
        take(bytes, offset, length, out);
        end(rdbType, out);
    }

    @Override
    final void begin(int rdbType, ValueHead value, RdbOutput out) throws IOException {
        begin(out);
    }

    final void begin(RdbOutput out) throws IOException {
        out.collected().clear();
        writeId(out);
    }

    /** Writes the name of the type with the newest encoding. A type whose encoding depends on the value does so later. */
    void writeId(RdbOutput out) throws IOException {
        out.length(ModuleData.id(module(), newestEncoding));
    }

    @Override
    final void end(int rdbType, RdbOutput out) throws IOException {
        finish(out.collected(), out);
        out.length(ModuleData.END);
        out.collected().clear();
    }

    // -- reading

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
