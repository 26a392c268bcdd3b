package io.granary.persistence.rdb;

import io.granary.persistence.codec.Envelope;
import org.jspecify.annotations.Nullable;

/**
 * The two variants of the RDB format. Since Redis and Valkey have separated, they have used the same numbers for different
 * types and opcodes. The magic and the version at the beginning identify the variant.
 */
public enum RdbDialect {
    /** Magic {@code REDIS}: Redis, and Valkey before version 9, which writes RDB versions that both support. */
    REDIS("REDIS", 4, 1),
    /** Magic {@code VALKEY}: Valkey 9 and later. */
    VALKEY("VALKEY", 3, 80);

    /** The length in bytes of the magic and the version together. */
    public static final int HEADER_BYTES = 9;

    private static final String GZIP = "\037\213";

    private final String magic;
    private final int digits;
    private final int oldest;

    RdbDialect(String magic, int digits, int oldest) {
        this.magic = magic;
        this.digits = digits;
        this.oldest = oldest;
    }

    /** The first bytes of a file: the magic and the version. */
    String header(int version) {
        String number = Integer.toString(version);
        return magic + "0".repeat(digits - number.length()) + number;
    }

    /**
     * Whether this version belongs to the dialect. Future versions count as well, because a new version only adds types and
     * opcodes, and does not change the others.
     */
    boolean has(int version) {
        return version >= oldest;
    }

    /** The dialect of a version. A payload has no magic. */
    static RdbDialect ofVersion(int version) {
        return VALKEY.has(version) ? VALKEY : REDIS;
    }

    /** Whether a file is an RDB that begins with these characters: the first {@link #HEADER_BYTES}, or all if there are fewer. */
    public static boolean isHeader(String beginning) {
        return ofHeader(beginning) != null || beginning.startsWith(Envelope.MAGIC);
    }

    /** The name of a compression that no RDB has, and how to get a plain RDB; null if the file does not begin with one. */
    public static @Nullable String compression(String beginning) {
        return beginning.startsWith(GZIP) ? "this is no RDB, but a file of gzip. Unpack it with gunzip" : null;
    }

    /** The dialect whose magic is at the beginning of the header, or null. */
    static @Nullable RdbDialect ofHeader(String header) {
        for (RdbDialect dialect : values()) {
            if (header.startsWith(dialect.magic)) {
                return dialect;
            }
        }
        return null;
    }

    /** The version in a header of this dialect, or -1. */
    int version(String header) {
        int version = 0;
        for (int i = magic.length(); i < HEADER_BYTES; i++) {
            int digit = header.charAt(i) - '0';
            if (digit < 0 || digit > 9) {
                return -1;
            }
            version = version * 10 + digit;
        }
        return version;
    }

    /** A description of the data after an opcode that this class does not support, or null if the dialect has no such opcode. */
    @Nullable String unreadable(int opcode) {
        return switch (opcode) {
            case 242 -> this == VALKEY ? "commands of a save without fork" : null;
            case 243 -> this == VALKEY ? "slots that were being imported" : null;
            case 246 -> "functions of a preview of Redis 7";
            default -> null;
        };
    }

    /** The name of a value type, or null if the dialect has no such type. */
    @Nullable String typeName(int type) {
        return switch (type) {
            case RdbFormat.TYPE_STRING -> "string";
            case 1, 10, 14, 18 -> "list";
            case 2, 11, 20 -> "set";
            case 3, 5, 12, 17 -> "sorted set";
            case 4, 9, 13, 16 -> "hash";
            case 6, 7 -> "value of a module";
            case 15, 19, 21 -> "stream";
            case 22 -> "hash whose fields expire";
            case 23 -> this == REDIS ? "hash whose fields expire" : "hash of paths";
            case 24, 25 -> this == REDIS ? "hash whose fields expire" : null;
            case 26, 27 -> this == REDIS ? "stream" : null;
            case 28 -> this == REDIS ? "array" : null;
            case 29, 30, 31, 32 -> this == REDIS ? "hash with a template" : null;
            case 33 -> this == REDIS ? "compressed bitmap" : null;
            case 34, 35 -> this == REDIS ? "set whose members expire" : null;
            default -> null;
        };
    }
}
