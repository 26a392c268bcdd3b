package io.granary.node.dispatch;

import static io.granary.slots.command.Arguments.integerOr;

import io.granary.node.dispatch.Forecast.Arguments;
import io.granary.resp.Request;
import io.granary.resp.Segments;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.CommandTable;
import io.granary.slots.command.Group;
import io.granary.slots.command.KeyFlag;
import io.granary.slots.packed.IntegerText;
import io.granary.slots.stream.ClaimCommands;
import io.granary.slots.stream.GroupReadCommand;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The commands that may need far more memory than their request has, and how a {@link Forecast} finds their need. A read is measured
 * itself. Most writes are measured by the read that returns the same elements, such as LRANGE for LPOP. {@code FullNodeCommandsTest} fails
 * for a write that is missing here. Until then, its reply is spilled to disk.
 */
final class Demands {

    /** When a need is forecast. In a transaction, each one is. */
    enum Kind {
        /** Returns data. Its allocations can be refused while it runs. */
        READ,
        /** As {@link #READ}, but its arguments determine its need, not the sizes of its keys. */
        UNBOUNDED,
        /** As {@link #READ}, but without keys. The Java heap bounds its need. */
        SEARCH,
        /** Builds a value aside, and can be refused until it stores it. */
        STORE,
        /** Gives a value another key, which needs no memory. */
        RENAME,
        /** Allocates while it changes data, so it is also forecast outside of transactions. */
        CHANGE,
        /** As {@link #CHANGE}, and puts the elements into another key. */
        MOVE;

        boolean fillsKey() {
            return this == STORE || this == RENAME || this == MOVE;
        }
    }

    record Demand(Kind kind, ToLongFunction<Forecast> bytes) {}

    /** Stored elements are in a buffer, and then in up to two trees. */
    private static final int STORED_COPIES = 3;
    private static final int PATH_BYTES_MAX = 64 << 10;
    private static final int NO_MATCH_BYTES = "$2\r\n[]\r\n".length();
    /** The shortest reply of JSON.TYPE for one match. */
    private static final int MATCH_BYTES_MIN = "$4\r\nnull\r\n".length();
    private static final Set<String> EXPIRING =
            Set.of("EXPIRE", "PEXPIRE", "EXPIREAT", "PEXPIREAT", "GETEX", "HEXPIRE", "HPEXPIRE", "HEXPIREAT", "HPEXPIREAT", "HGETEX");
    private static final Set<String> DELETING = Set.of("DEL", "UNLINK", "DELEX", "RENAME", "RENAMENX", "MOVE", "FLUSHDB", "FLUSHALL");

    private final Map<String, Demand> declared = new HashMap<>();
    /** By their declared names, which {@code rename-command} does not change. */
    private final Map<String, Command<NodeCall>> reads = new HashMap<>();
    private final @Nullable Demand[] byIndex;
    private final boolean[] perCommand;
    private final boolean[] expiring;

    Demands(CommandTable<NodeCall> table) {
        declareKeysAndStrings();
        declareLists();
        declareSets();
        declareOthers();
        byIndex = new Demand[table.size()];
        perCommand = new boolean[table.size()];
        expiring = new boolean[table.size()];
        Demand ofRead = new Demand(Kind.READ, Forecast::readItself);
        for (Command<NodeCall> command : table.all()) {
            Demand demand = declared.getOrDefault(command.name(), isPlainRead(command) && returnsData(command) ? ofRead : null);
            byIndex[command.index()] = demand;
            expiring[command.index()] = EXPIRING.contains(command.name());
            perCommand[command.index()] = expiring[command.index()]
                    || (demand != null && (demand.kind() == Kind.CHANGE || demand.kind() == Kind.MOVE));
            if (isPlainRead(command)) {
                reads.put(command.name(), command);
            }
        }
    }

    private void declareKeysAndStrings() {
        declare(Kind.UNBOUNDED, "KEYS SCAN SORT_RO LCS SRANDMEMBER HRANDFIELD ZRANDMEMBER VRANDMEMBER ARGETRANGE", Forecast::readItself);
        declare(Kind.RENAME, "RENAME RENAMENX MOVE", it -> it.size(1));
        declare(Kind.STORE, "COPY", it -> it.size(1));
        declare(Kind.STORE, "SORT", it -> STORED_COPIES * withoutStore(it, "SORT_RO"));
        declare(Kind.CHANGE, "GETDEL GETSET GETEX", it -> it.read("GET", word(1)));
        declare(Kind.UNBOUNDED, "SET", it -> find(it, "GET", 3) < it.request().count() ? it.read("GET", word(1)) : 0);
        declare(Kind.UNBOUNDED, "SETRANGE", it -> offset(it, 1) - it.size(1));
        declare(Kind.UNBOUNDED, "SETBIT", it -> it.compressesBits(1) ? 0 : offset(it, Byte.SIZE) - it.size(1));
        declare(Kind.UNBOUNDED, "BITFIELD", it -> it.compressesBits(1) ? 0 : lastFieldOffset(it) - it.size(1));
        declare(Kind.STORE, "BITOP BITROAROP BITCONVERT", it -> 2 * it.sumOverSources(it::size));
    }

    private void declareLists() {
        declare(Kind.CHANGE, "LPOP", it -> delivered(it, popped(it, "LRANGE", true, number(it, 2, 1))));
        declare(Kind.CHANGE, "RPOP", it -> delivered(it, popped(it, "LRANGE", false, number(it, 2, 1))));
        declare(Kind.CHANGE, "BLPOP", it -> delivered(it, popped(it, "LRANGE", true, 1)));
        declare(Kind.CHANGE, "BRPOP", it -> delivered(it, popped(it, "LRANGE", false, 1)));
        declare(Kind.CHANGE, "LMPOP BLMPOP", it -> delivered(it, poppedOfMany(it, "LRANGE", "LEFT")));
        declare(Kind.MOVE, "RPOPLPUSH BRPOPLPUSH", it -> STORED_COPIES * popped(it, "LRANGE", false, 1));
        declare(Kind.MOVE, "LMOVE BLMOVE", it -> STORED_COPIES * popped(it, "LRANGE", it.request().is(3, "LEFT"), 1));
        declare(Kind.MOVE, "LMOVEM BLMOVEM", it -> (STORED_COPIES + 1)
                * popped(it, "LRANGE", it.request().is(3, "LEFT"), Math.max(option(it, "COUNT", 1), option(it, "EXACTLY", 1))));
    }

    private void declareSets() {
        declare(Kind.CHANGE, "SPOP", it -> replicated(it, it.read("SRANDMEMBER", word(1), Math.max(0, number(it, 2, 1)))));
        declare(Kind.CHANGE, "ZPOPMIN", it -> delivered(it, popped(it, "ZRANGE", true, number(it, 2, 1))));
        declare(Kind.CHANGE, "ZPOPMAX", it -> delivered(it, popped(it, "ZRANGE", false, number(it, 2, 1))));
        declare(Kind.CHANGE, "BZPOPMIN", it -> delivered(it, popped(it, "ZRANGE", true, 1)));
        declare(Kind.CHANGE, "BZPOPMAX", it -> delivered(it, popped(it, "ZRANGE", false, 1)));
        declare(Kind.CHANGE, "ZMPOP BZMPOP", it -> delivered(it, poppedOfMany(it, "ZRANGE", "MIN")));
        declare(Kind.MOVE, "ZMOVE BZMOVE", it -> STORED_COPIES * replicated(it, it.request().is(3, "BYSCORE")
                ? it.read("ZRANGEBYSCORE", word(1), new Arguments(4, 6), "WITHSCORES", "LIMIT", 0, option(it, "COUNT", -1))
                : popped(it, "ZRANGE", it.request().is(3, "MIN"), option(it, "COUNT", 1))));
        for (String read : List.of("SUNION", "SINTER", "SDIFF", "ZUNION", "ZINTER", "ZDIFF", "ZRANGE")) {
            declare(Kind.STORE, read + "STORE", it -> STORED_COPIES * it.read(read, from(2)));
        }
        declare(Kind.STORE, "GEOSEARCHSTORE", it -> STORED_COPIES
                * it.read("GEOSEARCH", new Arguments(2, find(it, "STOREDIST", 3)), from(find(it, "STOREDIST", 3) + 1)));
        declare(Kind.STORE, "GEORADIUS", it -> STORED_COPIES * withoutStore(it, "GEORADIUS_RO"));
        declare(Kind.STORE, "GEORADIUSBYMEMBER", it -> STORED_COPIES * withoutStore(it, "GEORADIUSBYMEMBER_RO"));
    }

    private void declareOthers() {
        declare(Kind.CHANGE, "HGETDEL HGETEX", it -> it.read("HMGET", word(1), from(find(it, "FIELDS", 2) + 2)));
        declare(Kind.CHANGE, "JSON.ARRPOP", Demands::poppedOfDocument);
        declare(Kind.CHANGE, "JSON.MERGE", Demands::merged);
        declare(Kind.UNBOUNDED, "JSON.SET JSON.STRAPPEND JSON.ARRAPPEND JSON.ARRINSERT JSON.NUMINCRBY JSON.NUMMULTBY JSON.NUMPOWBY",
                it -> multiplied(it, 1, it.request().count()));
        declare(Kind.UNBOUNDED, "JSON.MSET", it -> IntStream.iterate(1, key -> key + 2 < it.request().count(), key -> key + 3)
                .mapToLong(key -> multiplied(it, key, key + 3)).sum());
        declare(Kind.UNBOUNDED, "BF.RESERVE BF.INSERT BF.LOADCHUNK CF.RESERVE CF.INSERT CF.INSERTNX CF.LOADCHUNK CMS.INITBYDIM "
                + "CMS.INITBYPROB TOPK.RESERVE TDIGEST.CREATE", Forecast::createdSketch);
        declare(Kind.UNBOUNDED, "TS.RANGE TS.REVRANGE TS.NRANGE TS.NREVRANGE", Forecast::readItself);
        // not FT.CURSOR READ, whose dry run would consume the rows
        declare(Kind.SEARCH, "FT.SEARCH FT.AGGREGATE FT.HYBRID FT.PROFILE FT.TAGVALS", Forecast::readItself);
        declare(Kind.CHANGE, "XREADGROUP", it -> it.measure(GroupReadCommand::requireFirstEntry));
        declare(Kind.CHANGE, "XAUTOCLAIM", it -> onlyIds(it) ? 0 : it.measure(ClaimCommands::requireFirstEntry));
        declare(Kind.CHANGE, "XCLAIM", it -> onlyIds(it) ? 0
                : IntStream.range(5, it.request().count()).mapToLong(id -> it.read("XRANGE", word(1), word(id), word(id))).sum());
    }

    private void declare(Kind kind, String names, ToLongFunction<Forecast> bytes) {
        for (String name : names.split(" ", -1)) {
            declared.put(name, new Demand(kind, bytes));
        }
    }

    /** Null if the command needs little beside its request. */
    @Nullable Demand of(Command<?> command) {
        return byIndex[command.index()];
    }

    /** Null if the node lacks the command. */
    @Nullable Command<NodeCall> read(String name) {
        return reads.get(name);
    }

    boolean deletesKeys(Command<?> command) {
        return DELETING.contains(command.name());
    }

    /** Whether a command sets the expiry of a key or of fields in spite of {@code maxmemory}. The first expiry takes memory. */
    boolean isExpiring(Command<?> command) {
        return expiring[command.index()];
    }

    /** False if a request of such a command only reads, deletes or renews. */
    static boolean mayAddExpiry(Request request) {
        return request.count() > 2 && Stream.of("PERSIST", "FIELDS", "0", "-1").noneMatch(word -> request.is(2, word))
                && (request.count() == 3 || !(request.is(3, "XX") || request.is(3, "GT")));
    }

    boolean isForecastPerCommand(Command<?> command) {
        return perCommand[command.index()];
    }

    /** Whether a command changes nothing at all. Searches update indexes and cursors, and a t-digest merges its buffer when it is read. */
    static boolean isPlainRead(@Nullable Command<?> command) {
        return command != null && command.is(CommandFlag.READONLY) && (command.flagBits() & CommandTraits.WRITES) == 0
                && command.group() != Group.SEARCH && command.group() != Group.SCRIPTING && command.group() != Group.TDIGEST;
    }

    private static boolean returnsData(Command<?> command) {
        return command.keySpecs().list().stream().anyMatch(key -> (key.flags() & KeyFlag.ACCESS.bit()) != 0);
    }

    /** Whether a request may add data in spite of {@code maxmemory}: see {@link GrowthAllowance}. */
    static boolean overdraws(Command<?> command, Request request) {
        return command.is(CommandFlag.RUNS_SCRIPT) ? !command.is(CommandFlag.READONLY)
                : command.group() == Group.STREAM && command.name().equals("XREADGROUP") && request.is(request.count() - 1, ">");
    }

    /** The reply of a pop, and the copy in its delivery record. */
    private static long delivered(Forecast it, long replyBytes) {
        return it.recording() ? 2 * replyBytes : replyBytes;
    }

    /** The reply with the first or last elements of the sources. */
    private static long popped(Forecast it, String range, boolean first, long count) {
        long start = first ? 0 : -count;
        long stop = first ? count - 1 : -1;
        return count <= 0 ? 0 : it.sumOverSources(key -> range.equals("ZRANGE") ? it.read(range, word(key), start, stop, "WITHSCORES")
                : it.read(range, word(key), start, stop));
    }

    /** For a request that ends with the end to pop from, and perhaps with COUNT. */
    private static long poppedOfMany(Forecast it, String range, String first) {
        int last = it.request().count() - 1;
        long count = number(it, last, -1);
        return popped(it, range, it.request().is(count < 0 ? last : last - 2, first), Math.max(1, count));
    }

    /** The read counts the text and the reply. The elements are also in a buffer. */
    private static long poppedOfDocument(Forecast it) {
        Request request = it.request();
        int path = request.count() > 3 && request.is(2, "FORMAT") ? 4 : 2;
        String array = path >= request.count() || request.is(path, ".") ? "$" : request.toText(path, PATH_BYTES_MAX);
        long index = number(it, path + 1, -1);
        long bytes = it.read("JSON.GET", word(1), array + "[" + index + "]");
        // an index beyond the array means its nearest end
        return 2 * (bytes > NO_MATCH_BYTES ? bytes : it.read("JSON.GET", word(1), array + (index < 0 ? "[0]" : "[-1]")));
    }

    /** A path with several matches copies the document. A patch that is an object copies the value at the path. */
    private static long merged(Forecast it) {
        if (mayMatchSeveral(it.request(), 2)) {
            return STORED_COPIES * it.size(1) + multiplied(it, 1, it.request().count());
        }
        return it.request().toText(3, PATH_BYTES_MAX).stripLeading().startsWith("{") ? it.read("JSON.GET", word(1), word(2)) : 0;
    }

    /** An update stores its values once for each match of its path, which follows the key. */
    private static long multiplied(Forecast it, int key, int end) {
        if (!mayMatchSeveral(it.request(), key + 1)) {
            return 0;
        }
        long valueBytes = IntStream.range(key + 2, end).mapToLong(value -> it.request().length(value) + (long) Long.BYTES).sum();
        String path = it.request().toText(key + 1, PATH_BYTES_MAX);
        // a legacy path changes all matches, but reads only one
        String ofAll = path.startsWith("$") ? path : (path.startsWith(".") || path.startsWith("[") ? "$" : "$.") + path;
        return STORED_COPIES * valueBytes * (it.read("JSON.TYPE", word(key), ofAll) / MATCH_BYTES_MIN);
    }

    private static boolean mayMatchSeveral(Request request, int path) {
        return Stream.of("*", "..", "?", ",", ":").anyMatch(request.toText(path, PATH_BYTES_MAX)::contains);
    }

    /** The highest offset at which BITFIELD writes, in bytes. */
    private static long lastFieldOffset(Forecast it) {
        Request request = it.request();
        long last = 0;
        for (int i = 2; i + 2 < request.count(); i++) {
            if (request.is(i, "SET") || request.is(i, "INCRBY")) {
                long index = numberAfterSign(request, i + 2);
                boolean inFields = index > 0 && Segments.getByte(request.bytes(), request.offset(i + 2)) == '#';
                long bits = inFields ? index * numberAfterSign(request, i + 1) : number(it, i + 2, 0);
                last = Math.max(last, bits / Byte.SIZE);
            }
        }
        return last >= it.stringBytesMax() ? 0 : last;
    }

    /** The number in an argument such as {@code u8} or {@code #100}; 0 if there is none. */
    private static long numberAfterSign(Request request, int argument) {
        long from = request.offset(argument) + 1L;
        int length = request.length(argument) - 1;
        return length > 0 && IntegerText.is(request.bytes(), from, length) ? IntegerText.parse(request.bytes(), from, length) : 0;
    }

    private static boolean onlyIds(Forecast it) {
        return find(it, "JUSTID", 5) < it.request().count();
    }

    /** For elements that are also in the effects and the replication log. */
    private static long replicated(Forecast it, long bytes) {
        return it.recording() ? 3 * bytes : bytes;
    }

    private static long withoutStore(Forecast it, String read) {
        int store = Math.min(find(it, "STORE", 2), find(it, "STOREDIST", 2));
        return it.read(read, new Arguments(1, store), from(store + 2));
    }

    /** The offset of a write into a string, in bytes; 0 if the command will answer that the string would be too long. */
    private static long offset(Forecast it, int unitsPerByte) {
        long bytes = number(it, 2, 0) / unitsPerByte;
        return bytes < 0 || bytes >= it.stringBytesMax() ? 0 : bytes;
    }

    /** The position of a keyword; the number of arguments if it is missing. */
    private static int find(Forecast it, String keyword, int from) {
        int at = from;
        while (at < it.request().count() && !it.request().is(at, keyword)) {
            at++;
        }
        return at;
    }

    /** The number after a keyword that follows two keys. */
    private static long option(Forecast it, String keyword, long absent) {
        return number(it, find(it, keyword, 3) + 1, absent);
    }

    private static long number(Forecast it, int argument, long absent) {
        return argument < it.request().count() ? integerOr(it.request(), argument, -1) : absent;
    }

    private static Arguments word(int argument) {
        return new Arguments(argument, argument + 1);
    }

    private static Arguments from(int argument) {
        return new Arguments(argument, Integer.MAX_VALUE);
    }
}
