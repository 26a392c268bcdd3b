package io.granary.node.config;

import static io.granary.node.config.Directive.flag;
import static io.granary.node.config.Directive.number;
import static io.granary.node.config.Directive.size;

import java.util.List;

/** The directives about how collections are stored. */
final class EncodingDirectives {
    static final List<Directive> TABLE = List.of(
            number("hash-max-listpack-entries", 0, Long.MAX_VALUE, 512,
                    "The maximum number of fields in a listpack-encoded hash.").alias("hash-max-ziplist-entries")
                    .effective(),
            size("hash-max-listpack-value", 0, Long.MAX_VALUE, 64,
                    "The maximum size of a field or value in a listpack-encoded hash.").alias("hash-max-ziplist-value")
                    .effective(),
            number("list-max-listpack-size", Integer.MIN_VALUE, Integer.MAX_VALUE, -2,
                    "The maximum number of elements per list node, or -1 to -5 for 4, 8, 16, 32 or 64 KB.")
                    .alias("list-max-ziplist-size")
                    .effective(),
            number("list-compress-depth", 0, Integer.MAX_VALUE, 0,
                    "The number of nodes at both ends of a list that are not compressed; 0 for no compression."),
            number("set-max-intset-entries", 0, Long.MAX_VALUE, 512, "The maximum number of members in an intset-encoded set.").effective(),
            number("set-max-listpack-entries", 0, Long.MAX_VALUE, 128, "The maximum number of members in a listpack-encoded set.")
                    .effective(),
            number("set-max-listpack-value", 0, Long.MAX_VALUE, 64, "The maximum size of a member in a listpack-encoded set.").effective(),
            number("zset-max-listpack-entries", 0, Long.MAX_VALUE, 128,
                    "The maximum number of members in a listpack-encoded sorted set.").alias("zset-max-ziplist-entries")
                    .effective(),
            size("zset-max-listpack-value", 0, Long.MAX_VALUE, 64,
                    "The maximum size of a member in a listpack-encoded sorted set.").alias("zset-max-ziplist-value")
                    .effective(),
            size("hll-sparse-max-bytes", 0, Long.MAX_VALUE, 3000,
                    "The maximum size of a HyperLogLog in the sparse representation.").effective(),
            size("stream-node-max-bytes", 0, Long.MAX_VALUE, 4096, "The maximum size of a stream node; 0 for no limit.").effective(),
            number("stream-node-max-entries", 0, Long.MAX_VALUE, 100, "The maximum number of entries per stream node; 0 for no limit.")
                    .effective(),
            number("stream-idmp-duration", 1, 86_400, 100,
                    "How many seconds a new stream keeps the idempotent IDs of its producers. `XCFGSET` changes this for one stream.")
                    .effective(),
            number("stream-idmp-maxsize", 1, 10_000, 100,
                    "How many idempotent IDs a new stream keeps for each producer. `XCFGSET` changes this for one stream.")
                    .effective(),
            flag("stream-info-all-fields", false,
                    "Shows `nacked-count` and the IDMP fields in `XINFO STREAM` for all streams, as Redis 8.8 does. Older clients, such as"
                            + " go-redis 9.17, reject them.").effective());

    private EncodingDirectives() { }
}
