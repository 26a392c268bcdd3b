package io.granary.persistence.rdb;

import java.io.IOException;

/** Reports bytes that are not an RDB, a damaged RDB, or data that this version cannot store. */
public final class RdbException extends IOException {

    private static final long serialVersionUID = 1;

    private final String reason;
    private final long offset;
    private final boolean ofMissingType;
    private boolean ofValue;

    /** @param offset the number of bytes before the position of the error */
    public RdbException(String reason, long offset) {
        this(reason, offset, false);
    }

    private RdbException(String reason, long offset, boolean ofMissingType) {
        super(reason + ", at byte " + offset);
        this.reason = reason;
        this.offset = offset;
        this.ofMissingType = ofMissingType;
    }

    /** Reports a valid value whose type this version does not support. {@code what} describes the value. */
    static RdbException ofMissingType(String what, long offset) {
        return new RdbException(what + ", a type that this version does not have", offset, true);
    }

    /** Reports a damaged value, after which the reader can still find the next key. */
    public static RdbException ofValue(String reason, long offset) {
        RdbException damage = new RdbException(reason, offset);
        damage.ofValue = true;
        return damage;
    }

    /** Whether the damage is limited to one value. */
    public boolean isOfValue() {
        return ofValue;
    }

    /** A description of the error for the operator. */
    public String reason() {
        return reason;
    }

    /** Whether the bytes are valid, but contain a value whose type this version does not support. */
    public boolean isOfMissingType() {
        return ofMissingType;
    }

    /** The number of bytes before the place where the reader found the error. */
    public long offset() {
        return offset;
    }
}
