package io.granary.tools.following;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * Changes of all types, with which a client of one server works. Some of them have several keys, so they concern several slots of a
 * cluster. Their results depend on earlier changes: a change that is missing or done twice shows in later values, too.
 */
final class EveryType {

    private static final int LIFETIME_MS = 2000;
    private static final int SEVERAL_KEYS_EVERY = 60;
    private static final int FAR_MS = 10_000_000;
    private static final String SCRIPT = "local n = redis.call('INCR', KEYS[1]) "
            + "redis.call('SET', KEYS[2], n * 2) redis.call('PEXPIRE', KEYS[2], ARGV[1]) return n";

    private final String name;
    private final Random random;

    /** @param name the beginning of all its keys */
    EveryType(String name, Random random) {
        this.name = name;
        this.random = random;
    }

    private String key(String key) {
        return name + ":" + key;
    }

    /** The next commands, of which each may be answered with an error such as "no such key". */
    List<Object[]> next(int number) {
        String member = "member:" + random.nextInt(200);
        List<Object[]> commands = new ArrayList<>();
        switch (random.nextInt(SEVERAL_KEYS_EVERY) == 0 ? 20 + random.nextInt(10) : random.nextInt(20)) {
            case 0 -> add(commands, "SET", key("string:" + random.nextInt(100)), number);
            case 1 -> add(commands, "SET", key("passing:" + random.nextInt(20)), number, "PX", 1 + random.nextInt(LIFETIME_MS));
            case 2 -> add(commands, "PEXPIRE", key("string:" + random.nextInt(100)), FAR_MS + random.nextInt(FAR_MS));
            case 3 -> add(commands, "HSET", key("hash"), member, number, "last", number);
            case 4 -> add(commands, "HINCRBY", key("hash"), "sum", number);
            case 5 -> add(commands, "ZADD", key("sortedset"), number, member);
            case 6 -> add(commands, "ZINCRBY", key("sortedset"), 1.5, member);
            case 7 -> add(commands, "SADD", key("set:" + random.nextInt(3)), member, number);
            case 8 -> add(commands, "SPOP", key("set:" + random.nextInt(3)));
            case 9 -> add(commands, "XADD", key("stream"), "MAXLEN", "~", 500, "*", "number", number);
            case 10 -> add(commands, "LPUSH", key("list:a"), number);
            case 11 -> add(commands, "SETBIT", key("bits"), random.nextInt(10_000), number & 1);
            case 12 -> add(commands, "PFADD", key("hyperloglog"), number);
            case 13 -> add(commands, "APPEND", key("text:" + random.nextInt(5)), number + ",");
            case 14 -> add(commands, "GETDEL", key("string:" + random.nextInt(100)));
            case 15 -> add(commands, "INCRBYFLOAT", key("float"), "0.25");
            case 16 -> add(commands, "GEOADD", key("geo"), random.nextInt(90), random.nextInt(80), member);
            case 17 -> add(commands, "ZPOPMIN", key("sortedset"));
            case 18 -> {
                add(commands, "XGROUP", "CREATE", key("stream"), "group", "$", "MKSTREAM");
                add(commands, "XREADGROUP", "GROUP", "group", "consumer", "COUNT", 3, "STREAMS", key("stream"), ">");
            }
            case 19 -> add(commands, "PERSIST", key("passing:" + random.nextInt(20)));
            case 20 -> add(commands, "LMOVE", key("list:a"), key("list:b"), "LEFT", "RIGHT");
            case 21 -> add(commands, "RENAME", key("list:b"), key("list:c"));
            case 22 -> add(commands, "SUNIONSTORE", key("union"), key("set:0"), key("set:1"), key("set:2"));
            case 23 -> {
                add(commands, "MULTI");
                add(commands, "INCR", key("pair:a"));
                add(commands, "INCR", key("pair:b"));
                add(commands, "DEL", key("string:" + random.nextInt(100)));
                add(commands, "EXEC");
            }
            case 24 -> add(commands, "MSET", key("many:a"), number, key("many:b"), number, key("many:c"), number);
            case 25 -> add(commands, "DEL", key("many:a"), key("many:b"));
            case 26 -> add(commands, "EVAL", SCRIPT, 2, key("script:a"), key("script:b"), FAR_MS);
            case 27 -> add(commands, "BITOP", "XOR", key("xor"), key("bits"), key("text:1"));
            case 28 -> add(commands, "COPY", key("hash"), key("hash:copy"), "REPLACE");
            default -> add(commands, "SORT", key("union"), "ALPHA", "STORE", key("sorted"));
        }
        return commands;
    }

    private static void add(List<Object[]> commands, Object... words) {
        commands.add(words);
    }
}
