package io.granary.node.pubsub;

import io.granary.node.config.EventClasses;
import java.util.HashMap;
import java.util.Map;

/** The class of each event, as {@code notify-keyspace-events} names it with a letter. An event without an entry is a generic one. */
final class EventClass {

    private static final int GENERIC = EventClasses.bit('g');
    private static final Map<String, Integer> BITS = new HashMap<>();

    static {
        add('$', "set", "setrange", "append", "incrby", "incrbyfloat", "setbit", "pfadd");
        add('l', "lpush", "rpush", "lpop", "rpop", "linsert", "lset", "lrem", "ltrim", "sortstore");
        add('s', "sadd", "srem", "spop", "sinterstore", "sunionstore", "sdiffstore", "sexpire", "sexpired",
                "spersist");
        add('h', "hset", "hincrby", "hincrbyfloat", "hdel", "hexpire", "hexpired", "hpersist");
        add('z', "zadd", "zincr", "zrem", "zremrangebyscore", "zremrangebyrank", "zremrangebylex", "zpopmin", "zpopmax",
                "zunionstore", "zinterstore", "zdiffstore", "zrangestore", "geosearchstore", "georadiusstore",
                "zexpire", "zexpired", "zpersist");
        add('t', "xadd", "xtrim", "xdel", "xsetid", "xgroup-create", "xgroup-setid", "xgroup-destroy",
                "xgroup-createconsumer", "xgroup-delconsumer");
        add('d', "json.set", "json.mset", "json.merge", "json.del", "json.clear", "json.toggle", "json.numincrby",
                "json.nummultby", "json.strappend", "json.arrappend", "json.arrinsert", "json.arrpop", "json.arrtrim");
        add('d', "ts.create", "ts.alter", "ts.add", "ts.add:dest", "ts.del", "ts.createrule:src", "ts.createrule:dest", "ts.deleterule:src",
                "ts.deleterule:dest");
        add('a', "arset", "armset", "ardel", "ardelrange", "arinsert", "arring", "arseek");
        add('p', "phset", "phmset", "phdel", "phpathdel");
        add('x', "expired");
        add('e', "evicted");
        add('m', "keymiss");
        add('n', "new");
        add('o', "overwritten");
        add('c', "type_changed");
    }

    private EventClass() {}

    private static void add(char letter, String... events) {
        for (String event : events) {
            BITS.put(event, EventClasses.bit(letter));
        }
    }

    static int bit(String event) {
        return BITS.getOrDefault(event, GENERIC);
    }
}
