package io.granary.persistence.rdb;

import io.granary.slots.packed.ListpackDialect;

/** A value cannot be written, because its bytes depend on the {@link ListpackDialect} of the reader, which is not known. */
public final class UnknownDialectException extends RuntimeException {

    /** A clause that continues the name of the key. */
    public static final String REASON = "has an element of 16378, 2097146 or 268435450 bytes, whose format has changed in Redis 8.8 "
            + "and Valkey 9.1";

    private static final long serialVersionUID = 1;

    UnknownDialectException() {
        super("a value " + REASON, null, false, false);
    }

    /** The same exception with the name of the key. */
    public UnknownDialectException(String key) {
        super("the key " + key + " " + REASON, null, false, false);
    }
}
