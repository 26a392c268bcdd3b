package io.granary.slots.keyspace;

/** The type of a record's value. Slot moves send the codes, so a code never changes. A new type takes the next one ({@link KindByte}). */
public enum ValueType {
    STRING(0, "string"),
    LIST(1, "list"),
    SET(2, "set"),
    SORTED_SET(3, "zset"),
    HASH(4, "hash"),
    /** In Redis, a value of a module. */
    JSON(5, "ReJSON-RL"),
    STREAM(6, "stream"),
    /** In Redis, a value of a module. */
    BLOOM(7, "MBbloom--"),
    ARRAY(8, "array"),
    /** In Redis, a value of a module that belongs to the server. */
    VECTOR_SET(9, "vectorset"),
    /** A type of Valkey 9.2. */
    PATH_HASH(10, "pathhash"),
    /** A compressed bitmap. Other bitmaps are strings. */
    BITMAP(11, "bitmap"),
    /** In Redis, these four are values of a module. */
    CUCKOO(12, "MBbloomCF"),
    COUNT_MIN(13, "CMSk-TYPE"),
    TOP_K(14, "TopK-TYPE"),
    T_DIGEST(15, "TDIS-TYPE"),
    /** In Redis, a value of a module. */
    TIME_SERIES(16, "TSDB-TYPE");

    private static final ValueType[] BY_CODE = values();

    static final int COUNT = BY_CODE.length;

    /** The number of the type, which is also its position in this enum. */
    public final int code;

    private final String text;

    ValueType(int code, String text) {
        this.code = code;
        this.text = text;
    }

    public static ValueType of(int code) {
        return BY_CODE[code];
    }

    /** The type in a number from {@link Encoding#kind}. */
    public static ValueType ofKind(int kind) {
        return BY_CODE[KindByte.type(kind)];
    }

    /** The name of an encoding of this type that OBJECT ENCODING returns. */
    public String textOf(Encoding encoding) {
        return switch (this) {
            case ARRAY -> "sliced-array";
            case PATH_HASH -> text;
            case BITMAP -> "bitmap-roaring";
            case SORTED_SET -> encoding == Encoding.HASHTABLE_EXPIRING ? Encoding.SKIPLIST.text() : encoding.text();
            default -> encoding.text();
        };
    }

    /** The name that TYPE returns. */
    public String text() {
        return text;
    }
}
