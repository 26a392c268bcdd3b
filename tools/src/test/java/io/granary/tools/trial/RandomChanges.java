package io.granary.tools.trial;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Commands that change values of all types, the same ones from the same seed. Some values stay small, others get thousands of
 * elements. The first argument of each command is a key; others have the same hash tag.
 */
final class RandomChanges {

    private static final int KEYS = 40;
    private static final int ELEMENTS = 3000;
    private static final int ADDED_MAX = 40;
    private static final long FAR_MS = 4_000_000_000_000L;

    private final SplittableRandom random;

    RandomChanges(long seed) {
        random = new SplittableRandom(seed);
    }

    String[] next() {
        String tag = "{" + random.nextInt(KEYS) + "}";
        List<Object> request = switch (random.nextInt(7)) {
            case 0 -> string(tag);
            case 1 -> hash("hash" + tag);
            case 2 -> list(tag);
            case 3 -> set(tag);
            case 4 -> sortedSet(tag);
            case 5 -> stream("stream" + tag);
            default -> anyKey(tag);
        };
        return request.stream().map(Object::toString).toArray(String[]::new);
    }

    private int element() {
        return random.nextInt(random.nextBoolean() ? ELEMENTS : 20);
    }

    /** A command with so many elements at random behind its other words. */
    private List<Object> many(Object... words) {
        List<Object> request = new ArrayList<>(List.of(words));
        for (int i = random.nextInt(ADDED_MAX); i >= 0; i--) {
            request.add("element:" + element());
        }
        return request;
    }

    /** As {@link #many}, with a number before or behind each element. */
    private List<Object> pairs(boolean numberFirst, Object... words) {
        List<Object> request = new ArrayList<>(List.of(words));
        for (int i = random.nextInt(ADDED_MAX); i >= 0; i--) {
            request.add(numberFirst ? random.nextInt(1000) : "element:" + element());
            request.add(numberFirst ? "element:" + element() : random.nextInt(1000));
        }
        return request;
    }

    private List<Object> string(String tag) {
        return switch (random.nextInt(6)) {
            case 0 -> List.of("SET", "string" + tag, random.nextLong());
            case 1 -> List.of("SETRANGE", "bits" + tag, random.nextInt(20_000), "text");
            case 2 -> List.of("SETBIT", "bits" + tag, random.nextInt(200_000), random.nextInt(2));
            case 3 -> List.of("INCR", "counter" + tag);
            case 4 -> List.of("INCRBYFLOAT", "decimal" + tag, "0.1");
            default -> many("PFADD", "log" + tag);
        };
    }

    private List<Object> hash(String key) {
        return switch (random.nextInt(7)) {
            case 0, 1 -> pairs(false, "HSET", key);
            case 2 -> many("HDEL", key);
            case 3 -> List.of("HINCRBYFLOAT", key, "decimal", "0.1");
            case 4 -> List.of("HPEXPIREAT", key, FAR_MS + random.nextInt(10), "FIELDS", 1, "element:" + element());
            case 5 -> List.of("HPERSIST", key, "FIELDS", 1, "element:" + element());
            default -> List.of("HPEXPIRE", key, 1 + random.nextInt(300), "FIELDS", 1, "element:" + element());
        };
    }

    private List<Object> list(String tag) {
        String key = "list" + tag;
        return switch (random.nextInt(7)) {
            case 0, 1 -> many(random.nextBoolean() ? "LPUSH" : "RPUSH", key);
            case 2 -> List.of(random.nextBoolean() ? "LPOP" : "RPOP", key, random.nextInt(ADDED_MAX));
            case 3 -> List.of("LMOVE", key, "other" + key, "LEFT", "RIGHT");
            case 4 -> List.of("LREM", key, random.nextInt(-2, 3), "element:" + element());
            case 5 -> List.of("LTRIM", key, 0, ELEMENTS);
            default -> List.of("LINSERT", key, "BEFORE", "element:" + element(), "inserted");
        };
    }

    private List<Object> set(String tag) {
        String key = "set" + tag;
        return switch (random.nextInt(6)) {
            case 0, 1 -> many("SADD", key);
            case 2 -> many("SREM", key);
            case 3 -> List.of("SPOP", key, random.nextInt(ADDED_MAX));
            case 4 -> List.of("SMOVE", key, "other" + key, "element:" + element());
            default -> List.of("SUNIONSTORE", "union" + key, key, "other" + key);
        };
    }

    private List<Object> sortedSet(String tag) {
        String key = "sortedset" + tag;
        return switch (random.nextInt(7)) {
            case 0, 1 -> pairs(true, "ZADD", key);
            case 2 -> many("ZREM", key);
            case 3 -> List.of("ZINCRBY", key, "0.1", "element:" + element());
            case 4 -> List.of(random.nextBoolean() ? "ZPOPMIN" : "ZPOPMAX", key, random.nextInt(ADDED_MAX));
            case 5 -> List.of("ZREMRANGEBYSCORE", key, 0, random.nextInt(10));
            default -> List.of("GEOADD", "places" + tag, random.nextInt(-180, 180), random.nextInt(-80, 80), "element:" + element());
        };
    }

    private List<Object> stream(String key) {
        return switch (random.nextInt(6)) {
            case 0 -> List.of("XTRIM", key, "MAXLEN", "~", ELEMENTS / 4);
            case 1 -> List.of("XGROUP", "CREATE", key, "group" + random.nextInt(1000), "0", "MKSTREAM");
            default -> List.of("XADD", key, "*", "field:" + random.nextInt(3), "element:" + element(), "other",
                    "x".repeat(random.nextInt(50)));
        };
    }

    private List<Object> anyKey(String tag) {
        String key = List.of("hash", "list", "set", "sortedset", "string", "stream").get(random.nextInt(6)) + tag;
        return switch (random.nextInt(5)) {
            case 0 -> List.of("COPY", key, "copy" + tag, "REPLACE");
            case 1 -> List.of("PEXPIREAT", key, FAR_MS);
            case 2 -> List.of("PERSIST", key);
            case 3 -> List.of("PEXPIRE", "copy" + tag, 1 + random.nextInt(500));
            default -> random.nextInt(10) == 0 ? List.of("DEL", key) : List.of("SORT", "list" + tag, "ALPHA", "STORE", "sorted" + tag);
        };
    }
}
