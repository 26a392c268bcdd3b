package io.granary.persistence.rdb;

/** The constants of the RDB format for the reader and the writer. Sources: rdb.h of Redis 8.10 and of Valkey 9. */
final class RdbFormat {

    static final int TYPE_STRING = 0;
    static final int TYPE_LIST = 1;
    static final int TYPE_HASH = 4;
    static final int TYPE_HASH_ZIPMAP = 9;
    static final int TYPE_HASH_ZIPLIST = 13;
    static final int TYPE_HASH_LISTPACK = 16;
    static final int TYPE_HASH_EXPIRING = 24;
    static final int TYPE_HASH_LISTPACK_EXPIRING = 25;
    static final int TYPE_LIST_ZIPLIST = 10;
    static final int TYPE_LIST_QUICKLIST = 14;
    static final int TYPE_LIST_QUICKLIST_2 = 18;
    static final int TYPE_SET = 2;
    static final int TYPE_SET_INTSET = 11;
    static final int TYPE_SET_LISTPACK = 20;
    /** Sets whose members expire, since Redis 8.12. */
    static final int TYPE_SET_LISTPACK_EXPIRING = 34;
    static final int TYPE_SET_EXPIRING = 35;
    static final int TYPE_SORTED_SET_TEXT = 3;
    static final int TYPE_SORTED_SET = 5;
    static final int TYPE_SORTED_SET_ZIPLIST = 12;
    static final int TYPE_SORTED_SET_LISTPACK = 17;
    /** A value of a module. The ID of its type follows the key. */
    static final int TYPE_MODULE = 7;
    static final int TYPE_STREAM = 15;
    static final int TYPE_STREAM_2 = 19;
    static final int TYPE_STREAM_3 = 21;
    /** With producers and their idempotent IDs, since Redis 8.6. */
    static final int TYPE_STREAM_4 = 26;
    /** With the list of released entries in each group, since Redis 8.8. */
    static final int TYPE_STREAM_5 = 27;
    /** Since Redis 8.8. */
    static final int TYPE_ARRAY = 28;

    /**
     * Hashes that have the names of their fields in common, since Redis 8.10. The values are a listpack, or follow one by one. Payloads
     * contain the names, and files refer to them.
     */
    static final int TYPE_HASH_OWN_TEMPLATE = 29;
    static final int TYPE_HASH_TEMPLATE = 30;
    static final int TYPE_HASH_VALUES_OWN_TEMPLATE = 31;
    static final int TYPE_HASH_VALUES_TEMPLATE = 32;

    /** Hashes whose fields expire, since Valkey 9.0. */
    static final int TYPE_HASH_EXPIRING_VALKEY = 22;
    /** Since Valkey 9.2. */
    static final int TYPE_PATH_HASH = 23;

    /** A compressed bitmap, since Redis 8.12. */
    static final int TYPE_BITMAP = 33;

    /** The first RDB version in which Redis wrote idempotent IDs. Two counts follow the producers of each stream. */
    static final int VERSION_OF_PRODUCER_COUNTS = 13;

    /**
     * The auxiliary field in front of the first stream with producers. Granary's RDBs have lower versions, and its third release wrote no
     * counts.
     */
    static final String PRODUCER_COUNTS = "producer-counts";
    /** The name of an auxiliary field in place of a key whose value was damaged. It names the key for people. */
    static final String LEFT_OUT = "granary-left-out";

    /** The first RDB version with a checksum at the end. */
    static final int VERSION_OF_CHECKSUMS = 5;

    /** The first opcode. Smaller numbers are value types. */
    static final int OPCODES = 200;
    /** The next key has the flag NO-EVICT, since Redis 8.12. */
    static final int BLESSED = 241;
    /** The names of fields of hashes, since Redis 8.10. Valkey uses this number for something else. */
    static final int HASH_TEMPLATE = 242;
    /** Metadata of modules for the next key, since Redis 8.6. Valkey uses this number for something else. */
    static final int KEY_METADATA = 243;
    static final int SLOT_INFO = 244;
    static final int FUNCTION = 245;
    /** The format of functions in the release candidates of Redis 7.0. */
    static final int FUNCTION_EARLY = 246;
    static final int MODULE_AUX = 247;
    static final int IDLE = 248;
    static final int FREQ = 249;
    static final int AUX = 250;
    static final int RESIZE_DB = 251;
    static final int EXPIRE_TIME_MS = 252;
    static final int EXPIRE_TIME = 253;
    static final int SELECT_DB = 254;
    static final int EOF = 255;

    /** The encodings of a length that the upper two bits of its first byte identify. */
    static final int LENGTH_6_BITS = 0;
    static final int LENGTH_14_BITS = 1;
    static final int SPECIAL = 3;
    /** The encodings of a length that the whole first byte identifies. */
    static final int LENGTH_32_BITS = 0x80;
    static final int LENGTH_64_BITS = 0x81;

    /** The special encodings of a string: an integer, or compressed data. */
    static final int INT_8 = 0;
    static final int INT_16 = 1;
    static final int INT_32 = 2;
    static final int LZF = 3;

    static final int CHECKSUM_BYTES = 8;

    /** The maximum length of a string that this version reads or writes. */
    static final long STRING_BYTES_MAX = Integer.MAX_VALUE;

    private RdbFormat() {}

    /** The first RDB version with this value type. It is at least 6, because older versions had no DUMP payloads. */
    static int versionOf(int rdbType) {
        return switch (rdbType) {
            case 5, 7 -> 8;
            case 15 -> 9;
            case 16, 17, 18, 19 -> 10;
            case 20, 21 -> 11;
            case 24, 25 -> 12;
            case 26 -> 13;
            case 28 -> 14;
            case 33, 34, 35 -> 17;
            default -> 6;
        };
    }
}
