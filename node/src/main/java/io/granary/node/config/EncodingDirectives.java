package io.granary.node.config;

import static io.granary.node.config.Directive.flag;
import static io.granary.node.config.Directive.number;
import static io.granary.node.config.Directive.size;

import java.util.List;

/** The directives about how collections are stored. */
final class EncodingDirectives {
    static final List<Directive> TABLE = List.of(
            number("hash-max-listpack-entries", 0, Long.MAX_VALUE, 512,
                    "The maximum number of fields of a hash with the encoding listpack.").alias("hash-max-ziplist-entries")
                    .effective(),
            size("hash-max-listpack-value", 0, Long.MAX_VALUE, 64,
                    "The maximum size of a field or value of a hash with the encoding listpack.").alias("hash-max-ziplist-value")
                    .effective(),
            number("list-max-listpack-size", Integer.MIN_VALUE, Integer.MAX_VALUE, -2,
                    "The maximum number of elements in a node of a list, or -1 to -5 for 4, 8, 16, 32 or 64 kB.")
                    .alias("list-max-ziplist-size")
                    .effective(),
            number("list-compress-depth", 0, Integer.MAX_VALUE, 0,
                    "The number of nodes at both ends of a list that are not compressed; 0 for no compression."),
            number("set-max-intset-entries", 0, Long.MAX_VALUE, 512,
                    "The maximum number of members of a set with the encoding intset.").effective(),
            number("set-max-listpack-entries", 0, Long.MAX_VALUE, 128,
                    "The maximum number of members of a set with the encoding listpack.")
                    .effective(),
            number("set-max-listpack-value", 0, Long.MAX_VALUE, 64,
                    "The maximum size of a member of a set with the encoding listpack.").effective(),
            number("zset-max-listpack-entries", 0, Long.MAX_VALUE, 128,
                    "The maximum number of members of a sorted set with the encoding listpack.").alias("zset-max-ziplist-entries")
                    .effective(),
            size("zset-max-listpack-value", 0, Long.MAX_VALUE, 64,
                    "The maximum size of a member of a sorted set with the encoding listpack.").alias("zset-max-ziplist-value")
                    .effective(),
            size("hll-sparse-max-bytes", 0, Long.MAX_VALUE, 3000,
                    "The maximum size of a HyperLogLog in the sparse representation.").effective(),
            size("stream-node-max-bytes", 0, Long.MAX_VALUE, 4096,
                    "The maximum size of a node of a stream; 0 for no limit.").effective(),
            number("stream-node-max-entries", 0, Long.MAX_VALUE, 100,
                    "The maximum number of entries in a node of a stream; 0 for no limit.")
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
