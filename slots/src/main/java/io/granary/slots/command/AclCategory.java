package io.granary.slots.command;

import static io.granary.slots.command.CommandFlag.ADMIN;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.WRITE;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** A category of commands in ACL rules, such as {@code @string}. Replies list the categories in this order. */
public enum AclCategory {
    KEYSPACE, READ, WRITE, SET, SORTEDSET, LIST, HASH, STRING, BITMAP, HYPERLOGLOG, GEO, STREAM, PUBSUB, ADMIN, FAST, SLOW,
    BLOCKING, DANGEROUS, CONNECTION, TRANSACTION, SCRIPTING,
    /** The commands of Redis's JSON module. */
    JSON,
    /** The commands of Redis's module for probabilistic types. */
    BLOOM, CUCKOO, CMS, TOPK, TDIGEST,
    /** The commands for arrays of Redis 8.8. */
    ARRAY,
    /** The commands for vector sets. */
    VECTORSET,
    /** The commands for path hashes of Valkey 9.2. */
    PATHHASH,
    /** The commands of Redis's search module. */
    SEARCH,
    /** The commands of Redis's module for time series. */
    TIMESERIES;

    /** The category in {@link Command#categoryBits()}. */
    public long bit() {
        return 1L << ordinal();
    }

    /** The category's name without {@code @}. */
    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** The category with this name, or null. The name has no {@code @}, and its case does not matter. */
    public static @Nullable AclCategory named(String name) {
        for (AclCategory category : values()) {
            if (category.text().equalsIgnoreCase(name)) {
                return category;
            }
        }
        return null;
    }
}
