package io.granary.persistence.rdb;

import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.ValueHead;
import java.io.IOException;
import java.lang.foreign.MemorySegment;

/** The format of a module's type whose values are sequences of bytes in memory. The parts of a large value are pieces of these bytes. */
abstract class ByteFormat extends ValueFormat {

    final int newestEncoding;

    /** The name of the type in messages. */
    final String name;

    ByteFormat(ValueType type, String module, int newestEncoding, String name) {
        super(type, module);
        this.newestEncoding = newestEncoding;
        this.name = name;
    }

    @Override
    void begin(int rdbType, ValueHead value, RdbOutput out) throws IOException {
        out.collected().clear();
    }

    @Override
    final void part(int rdbType, MemorySegment bytes, RdbOutput out) throws IOException {
        PackedElement element = new PackedElement();
        for (long at = Listpack.first(0); !Listpack.isEnd(bytes, at); at = Listpack.next(bytes, at)) {
            element.read(bytes, at);
            take(element.bytes(), element.offset(), element.length(), out);
        }
    }

    /** Takes the next bytes of the value. By default, the output's buffer collects them. */
    void take(MemorySegment bytes, long offset, long length, RdbOutput out) throws IOException {
        out.collected().append(bytes, offset, length);
    }

    /** Reads and checks the fields of a value. */
    abstract void readFields(int encoding, RdbInput in, NativeBytes into) throws IOException;

    @Override
    final Encoding read(int rdbType, RdbInput in, NativeBytes into) throws IOException {
        if (ModuleData.encoding(rdbType) > newestEncoding) {
            throw ModuleData.newer(name, ModuleData.encoding(rdbType), newestEncoding, in);
        }
        readFields(ModuleData.encoding(rdbType), in, into);
        if (in.length() != ModuleData.END) {
            throw in.refusal("there is more after a " + name);
        }
        return Encoding.RAW;
    }
}
