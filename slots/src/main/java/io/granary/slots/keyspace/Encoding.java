package io.granary.slots.keyspace;

/** The encoding of a value, as OBJECT ENCODING names it. */
public enum Encoding {
    RAW(0, "raw"),
    INT(1, "int"),
    EMBSTR(2, "embstr"),
    /** A listpack. */
    LISTPACK(3, "listpack"),
    /** An intset. */
    INTSET(4, "intset"),
    /** A set or hash beyond the limits of Redis's packed encodings. Granary still stores it as a listpack while it is small. */
    HASHTABLE(5, "hashtable"),
    /** A sorted set beyond these limits, stored in the same way. */
    SKIPLIST(6, "skiplist"),
    /** A list beyond these limits, stored in the same way. */
    QUICKLIST(7, "quicklist"),
    STREAM(8, "stream"),
    /**
     * A listpack with fields, values and expiries, with members and expiries, or with members and scores of which some have an expiry.
     * At least one element expires.
     */
    LISTPACK_EXPIRING(9, "listpackex"),
    /** A hash, set or sorted set with expiring elements beyond the limits of Redis's packed encodings. */
    HASHTABLE_EXPIRING(10, "hashtable"),
    /** As {@link #LISTPACK_EXPIRING}, but no element expires any more. */
    LISTPACK_PERSISTED(11, "listpackex"),
    /** As {@link #HASHTABLE_EXPIRING}, but no element expires any more. */
    HASHTABLE_PERSISTED(12, "hashtable"),
    /** A stream that knows producers with idempotent IDs. */
    STREAM_IDEMPOTENT(13, "stream");

    private static final Encoding[] BY_CODE = values();

    /** The number of the encoding in a record; it has four bits. */
    public final int code;

    private final String text;

    Encoding(int code, String text) {
        this.code = code;
        this.text = text;
    }

    public static Encoding of(int code) {
        return BY_CODE[code];
    }

    /** The encoding in a number from {@link #kind}. */
    public static Encoding ofKind(int kind) {
        return BY_CODE[KindByte.encoding(kind)];
    }

    /** Whether a byte from a peer names a type and an encoding of this version. */
    public static boolean isKind(int kind) {
        return KindByte.encoding(kind) < BY_CODE.length && KindByte.type(kind) < ValueType.COUNT;
    }

    /** Combines this encoding and a type into one byte, for {@link SlotStore#put}. A type with a code from 16 on is always {@link #RAW}. */
    public int kind(ValueType type) {
        return KindByte.of(type.code, code);
    }

    /** The encoding of a set or hash that has become too large for this one. */
    public Encoding hashtable() {
        return switch (this) {
            case LISTPACK, INTSET -> HASHTABLE;
            case LISTPACK_EXPIRING -> HASHTABLE_EXPIRING;
            case LISTPACK_PERSISTED -> HASHTABLE_PERSISTED;
            default -> this;
        };
    }

    /** Whether Redis would store the value as a listpack or an intset. Then its elements have an order, and one scan returns them all. */
    public boolean isCompact() {
        return hashtable() != this;
    }

    /** The variant of this encoding with room for expiries, for a set or hash of which an element expires, or none. */
    public Encoding expiring(boolean any) {
        return switch (this) {
            case LISTPACK, LISTPACK_EXPIRING, LISTPACK_PERSISTED -> any ? LISTPACK_EXPIRING : LISTPACK_PERSISTED;
            default -> any ? HASHTABLE_EXPIRING : HASHTABLE_PERSISTED;
        };
    }

    /** Whether the value is a set, sorted set or hash with expiring elements. */
    public boolean expires() {
        return this == LISTPACK_EXPIRING || this == HASHTABLE_EXPIRING;
    }

    /** Whether the value is a set or hash whose elements all have room for an expiry, or a sorted set with expiring members. */
    public boolean hasExpiries() {
        return code >= LISTPACK_EXPIRING.code && code <= HASHTABLE_PERSISTED.code;
    }

    /** The variant for a sorted set of which a member expires, or none. */
    public Encoding scored(boolean expiring) {
        return switch (this) {
            case LISTPACK, LISTPACK_EXPIRING -> expiring ? LISTPACK_EXPIRING : LISTPACK;
            default -> expiring ? HASHTABLE_EXPIRING : SKIPLIST;
        };
    }

    /** The name that OBJECT ENCODING returns, unless {@link ValueType#textOf} says otherwise. */
    public String text() {
        return text;
    }
}
