package io.granary.slots.command;

/**
 * The limits of collections from the directives: up to which size Redis uses its packed encodings ({@code
 * hash-max-listpack-entries} and so on), and what new streams keep for their producers.
 *
 * @param hashEntries fields of a hash
 * @param hashValueBytes length of a field or value of a hash
 * @param setIntegers members of a set of integers
 * @param setEntries members of a set that does not consist of integers only
 * @param setValueBytes length of a member of a set
 * @param sortedSetEntries members of a sorted set
 * @param sortedSetValueBytes length of a member of a sorted set
 * @param listNode elements of a node of a list if positive; -1 to -5 mean 4, 8, 16, 32 and 64 KB
 * @param sparseHyperLogLogBytes length of a sparse HyperLogLog
 * @param streamNodeBytes length of a node of a stream; 0 for no limit
 * @param streamNodeEntries entries of a node of a stream; 0 for no limit
 * @param idempotentSeconds how long a new stream keeps the idempotent IDs of its producers
 * @param idempotentEntries how many of them it keeps for each producer
 * @param allStreamFields whether XINFO STREAM also shows the fields of Redis 8 that a stream does not use
 */
public record CollectionLimits(
        long hashEntries,
        long hashValueBytes,
        long setIntegers,
        long setEntries,
        long setValueBytes,
        long sortedSetEntries,
        long sortedSetValueBytes,
        int listNode,
        long sparseHyperLogLogBytes,
        long streamNodeBytes,
        long streamNodeEntries,
        long idempotentSeconds,
        long idempotentEntries,
        boolean allStreamFields) {

    /** The default values of redis.conf. */
    public static final CollectionLimits DEFAULT = new CollectionLimits(
            512, 64, 512, 128, 64, 128, 64, -2, 3000, 4096, 100, 100, 100, false);

    /** No limits: a value never changes its encoding because of the number or the length of its elements. */
    public static final CollectionLimits NONE = new CollectionLimits(
            Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE,
            DEFAULT.listNode, Long.MAX_VALUE, 0, 0, DEFAULT.idempotentSeconds, DEFAULT.idempotentEntries, false);
}
