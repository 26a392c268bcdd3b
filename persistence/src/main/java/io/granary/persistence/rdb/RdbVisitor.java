package io.granary.persistence.rdb;

import io.granary.slots.packed.NativeBytes;
import java.io.IOException;

/** Receives the content of an RDB in the order of the file. All arguments are only valid until the method returns. */
public interface RdbVisitor {

    /** Receives a key with its value. If this method throws an exception, the reader stops. */
    void value(RdbEntry entry) throws IOException;

    /**
     * Whether to go on after a key with a damaged value. Otherwise the reader stops. {@link #value} may have got the first parts of
     * the value.
     */
    default boolean skipsDamaged(RdbEntry entry, String reason) {
        return false;
    }

    /** Gets a clause that begins with "lacks" for each key that the writer has left out, because its value was damaged. */
    default void lacks(String clause) {}

    /** A fact about the file or the server that wrote it, such as {@code redis-ver} or {@code repl-id}. */
    default void auxiliary(String name, NativeBytes value) throws IOException {}

    /** The number of keys in a database, and of those with an expiry. Both are only hints. They come before the keys. */
    default void sizes(int database, long keys, long expiring) throws IOException {}

    /** The code of a function library. */
    default void function(NativeBytes code) throws IOException {}

    /** Whether to skip the values of a module's type, which this version does not have. Otherwise the reader stops. */
    default boolean leavesOut(String moduleType) {
        return false;
    }

    /** Reports data of a module that belong to no key. The reader has skipped them. */
    default void moduleData(ModuleNote note) throws IOException {}
}
