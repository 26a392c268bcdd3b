package io.granary.persistence.rdb;

import io.granary.slots.command.FeatureLevel;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.ListpackDialect;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tree.Trees;
import io.granary.slots.tree.ValueHead;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/** The format of one value type in RDBs and in DUMP payloads. {@link ValueFormats} lists all types. */
abstract class ValueFormat {

    private final ValueType type;
    private final int usualRdbType;
    private final BitSet rdbTypes = new BitSet();
    private final String module;

    /**
     * @param usualRdbType the type number for writing, unless a subclass chooses one for each value
     * @param otherRdbTypes the other type numbers that this class reads
     */
    ValueFormat(ValueType type, int usualRdbType, int... otherRdbTypes) {
        this(type, "", usualRdbType, otherRdbTypes);
    }

    /** A format that writes values as those of the module's type with this name. */
    ValueFormat(ValueType type, String module, int... otherRdbTypes) {
        this(type, module, RdbFormat.TYPE_MODULE, otherRdbTypes);
    }

    private ValueFormat(ValueType type, String module, int usualRdbType, int[] otherRdbTypes) {
        this.type = type;
        this.module = module;
        this.usualRdbType = usualRdbType;
        rdbTypes.set(usualRdbType);
        for (int other : otherRdbTypes) {
            rdbTypes.set(other);
        }
    }

    final ValueType type() {
        return type;
    }

    /** Whether this class reads values with this type number. */
    final boolean reads(int rdbType) {
        return rdbTypes.get(rdbType);
    }

    /** The name of the module's type; empty for a type of Redis itself. A module's type numbers for reading are from {@link ModuleData}. */
    final String module() {
        return module;
    }

    /**
     * The type number for writing a value. It determines the format.
     *
     * @param encoding from the record
     * @param version the version of the RDB, or the latest version that the receiver supports; if it has no format for this
     *     value, the result is the type number from the first version that has one
     */
    int rdbType(Encoding encoding, int version) {
        return usualRdbType;
    }

    /** As the other method. A listpack that not all servers could read is written element by element. */
    int rdbType(Encoding encoding, int version, MemorySegment bytes, long offset, long length) {
        boolean listpack = encoding != Encoding.INTSET && encoding.isCompact();
        return rdbType(listpack && ListpackDialect.differFor(bytes, offset, length) ? encoding.hashtable() : encoding, version);
    }

    /** The feature level that a reader of this type number needs, beyond that of the value's type. */
    FeatureLevel since(int rdbType) {
        return FeatureLevel.REDIS;
    }

    /** Writes a value after its type and its key. */
    abstract void write(int rdbType, Encoding encoding, MemorySegment bytes, long offset, long length, RdbOutput out) throws IOException;

    /**
     * Begins to read a value that the RDB contains entry by entry. Returns null if the value is a single string, which {@link
     * #read} reads.
     *
     * @throws IOException if the value has no entries
     */
    @Nullable RdbEntries entries(int rdbType, RdbInput in) throws IOException {
        return null;
    }

    /** The format of the parts of a value with this type, as {@link #whole} returns it for small values. */
    Encoding partForm(int rdbType) {
        return Encoding.LISTPACK;
    }

    /**
     * Converts the entries of a small value into the format of a record, and checks them.
     *
     * @param entries the entries in the order of the RDB; receives the result
     * @return the encoding of the result
     */
    Encoding whole(int rdbType, RdbInput in, NativeBytes entries) throws IOException {
        throw new IllegalStateException("a " + type().text() + " has no entries");
    }

    /**
     * Reads a value that is a single string, and checks it.
     *
     * @param into an empty buffer that receives the value in the format of a record
     * @return the encoding of the value
     */
    Encoding read(int rdbType, RdbInput in, NativeBytes into) throws IOException {
        throw new IllegalStateException("a " + type().text() + " is read entry by entry");
    }

    // -- large values, which come in parts that are laid out as small values are: listpacks

    /**
     * The type number for writing a large value.
     *
     * @param value the facts about the value, either now or at the start of a snapshot
     * @param version as in the other method
     */
    int rdbType(ValueHead value, int version) {
        return usualRdbType;
    }

    /**
     * Writes a whole value from its tree, in place of {@link #begin}, {@link #part} and {@link #end}. Returns false if it writes nothing.
     * This is for formats that would have to collect all parts first.
     *
     * @param trees the tree of the value's type has opened the value
     */
    boolean writeTree(Trees trees, RdbOutput out) throws IOException {
        return false;
    }

    /** Writes the data before the first part. By default, this is the number of elements. */
    void begin(int rdbType, ValueHead value, RdbOutput out) throws IOException {
        out.length(value.elements());
    }

    /** Writes a part, which is a listpack that begins at offset 0. By default, each element is written as a string. */
    void part(int rdbType, MemorySegment bytes, RdbOutput out) throws IOException {
        out.elements(bytes, 0);
    }

    /** Writes the data behind the last part. By default, there are none. */
    void end(int rdbType, RdbOutput out) throws IOException {}
}
