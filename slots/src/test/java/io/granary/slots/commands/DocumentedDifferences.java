package io.granary.slots.commands;

import io.granary.slots.commands.CommandComparison.Difference;
import java.util.Map;

/**
 * Where the command table follows Redis 7.4, or means to differ, while the server beside it is of 7.0: each with its reason.
 */
public final class DocumentedDifferences {

    private static final String DEPRECATED_LATER = "called deprecated since 7.2";
    private static final String SCRIPTABLE_LATER = "allowed in scripts since 7.2";
    private static final String LOADING_LATER = "later versions answer while they load";
    private static final String TOLD_LATER = "told of since 7.2";
    private static final String CONDITIONS_LATER = "Valkey 9.2 added conditions";

    private static final Map<String, String> REASONS = Map.ofEntries(
            Map.entry("acl|deluser, tips", TOLD_LATER),
            Map.entry("acl|save, tips", TOLD_LATER),
            Map.entry("acl|setuser, tips", TOLD_LATER),
            Map.entry("bgsave, arguments", "Valkey 8.1 added CANCEL"),
            Map.entry("bitcount, arguments", "Valkey 8 made the end optional"),
            Map.entry("bitop, arguments", "7.4 names the operations, and 8.2 added four"),
            Map.entry("blmove, flags", SCRIPTABLE_LATER),
            Map.entry("blpop, flags", SCRIPTABLE_LATER),
            Map.entry("brpop, flags", SCRIPTABLE_LATER),
            Map.entry("brpoplpush, flags", SCRIPTABLE_LATER),
            Map.entry("client|kill, arguments", "7.4 added MAXAGE, and says what SKIPME takes"),
            Map.entry("client|list, arguments", "7.4 describes the same without a block"),
            Map.entry("client|pause, since", "7.2 gives the version of the release"),
            Map.entry("client|setname, tips", TOLD_LATER),
            Map.entry("cluster|info, flags", LOADING_LATER),
            Map.entry("cluster|myid, flags", LOADING_LATER),
            Map.entry("cluster|nodes, flags", LOADING_LATER),
            Map.entry("cluster|replicate, arguments", "Valkey 9 added NO ONE"),
            Map.entry("cluster|replicate, arity", "Valkey 9 added NO ONE"),
            Map.entry("cluster|setslot, arguments", "Valkey 8 added TIMEOUT"),
            Map.entry("cluster|shards, flags", LOADING_LATER),
            Map.entry("cluster|slots, flags", LOADING_LATER),
            Map.entry("command|getkeys, arity", "7.4 takes a command without arguments"),
            Map.entry("command|getkeysandflags, arity", "7.4 takes a command without arguments"),
            Map.entry("command|getkeys, arguments", "described since 7.2"),
            Map.entry("command|getkeysandflags, arguments", "described since 7.2"),
            Map.entry("config|get, arguments", "7.4 describes the same without a block"),
            Map.entry("config|resetstat, tips", TOLD_LATER),
            Map.entry("config|rewrite, tips", TOLD_LATER),
            Map.entry("exec, arguments", CONDITIONS_LATER),
            Map.entry("exec, arity", CONDITIONS_LATER),
            Map.entry("exec, flags", CONDITIONS_LATER),
            Map.entry("exec, key specifications", CONDITIONS_LATER),
            Map.entry("hscan, arguments", "7.4 added NOVALUES"),
            Map.entry("geohash, arguments", "7.2 says that the members are optional"),
            Map.entry("geopos, arguments", "7.2 says that the members are optional"),
            Map.entry("georadius, arguments", "7.2 says that only one of STORE and STOREDIST counts"),
            Map.entry("georadiusbymember, arguments", "7.2 says that only one of STORE and STOREDIST counts"),
            Map.entry("geosearch, arguments", "ours has BYRADIUS and BYBOX in front of all that belongs to them"),
            Map.entry("geosearchstore, arguments", "ours has BYRADIUS and BYBOX in front of all that belongs to them"),
            Map.entry("keys, arity", "ours may come without a pattern"),
            Map.entry("keys, arguments", "ours may come without a pattern"),
            Map.entry("latency|reset, tips", "7.2 sums what the nodes have reset"),
            Map.entry("msetnx, tips", "7.2 took them away: it is not split over shards"),
            Map.entry("pfmerge, arguments", "7.4 says that the sources are optional"),
            Map.entry("psetex, deprecated_since", DEPRECATED_LATER),
            Map.entry("psetex, doc_flags", DEPRECATED_LATER),
            Map.entry("psubscribe, arguments", "7.4 describes the same without a block"),
            Map.entry("quit, deprecated_since", DEPRECATED_LATER),
            Map.entry("quit, doc_flags", DEPRECATED_LATER),
            Map.entry("randomkey, tips", TOLD_LATER),
            Map.entry("scan, tips", TOLD_LATER),
            Map.entry("script|debug, arguments", "Valkey 9.1 added the engine"),
            Map.entry("script|debug, arity", "Valkey 9.1 added the engine"),
            Map.entry("setex, deprecated_since", DEPRECATED_LATER),
            Map.entry("setex, doc_flags", DEPRECATED_LATER),
            Map.entry("setnx, deprecated_since", DEPRECATED_LATER),
            Map.entry("setnx, doc_flags", DEPRECATED_LATER),
            Map.entry("set, arguments", "8.4 added IFEQ, IFNE, IFDEQ and IFDNE"),
            Map.entry("shutdown, arguments", "Valkey 9 added SAFE and FAILOVER"),
            Map.entry("sinterstore, key specifications", "7.2 says that the old value does not matter"),
            Map.entry("xinfo|stream, arguments", "ours has FULL as a part of its own block"),
            Map.entry("xread, arguments", "8.10 added MAXCOUNT and MAXSIZE"),
            Map.entry("xreadgroup, arguments", "8.4 added CLAIM, and 8.10 MAXCOUNT and MAXSIZE"),
            Map.entry("zinter, arguments", "8.8 added COUNT"),
            Map.entry("zinterstore, arguments", "8.8 added COUNT"),
            Map.entry("zunion, arguments", "8.8 added COUNT"),
            Map.entry("zunionstore, arguments", "8.8 added COUNT"),
            Map.entry("zscan, arguments", "Valkey 8 added NOSCORES"),
            Map.entry("xadd, arguments", "8.2 added KEEPREF, DELREF and ACKED, and 8.6 IDMP and IDMPAUTO"),
            Map.entry("xtrim, arguments", "8.2 added KEEPREF, DELREF and ACKED; and ours describes the same without a block"),
            Map.entry("zrank, arguments", "7.2 added WITHSCORE"),
            Map.entry("zrank, arity", "7.2 added WITHSCORE"),
            Map.entry("zrevrank, arguments", "7.2 added WITHSCORE"),
            Map.entry("zrevrank, arity", "7.2 added WITHSCORE"),
            Map.entry("sort, arguments", "ours does not say which key specification a pattern belongs to"),
            Map.entry("sort_ro, arguments", "ours does not say which key specification a pattern belongs to"),
            Map.entry("bzpopmax, flags", "allowed in scripts since 7.2"),
            Map.entry("bzpopmin, flags", "allowed in scripts since 7.2"),
            Map.entry("wait, categories", "called blocking since 7.2"),
            Map.entry("wait, flags", "called blocking, and allowed in scripts, since 7.2"));

    private DocumentedDifferences() {
    }

    public static boolean include(Difference difference) {
        return REASONS.containsKey(difference.command() + ", " + difference.fact());
    }
}
