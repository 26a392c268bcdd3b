package io.granary.tools.trial;

import io.granary.slots.command.Command;
import io.granary.slots.command.Parameter;
import io.granary.slots.command.ParameterType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** For each group of commands, values of {@link #BYTES}, and the arguments with which a request covers all of such a value. */
@SuppressWarnings("ImmutableEnumChecker")
enum LargeValue {

    STRING("STRING BITMAP GENERIC SERVER", "SETRANGE @ #000000 $", 1_000_000, "offset=90000000,4000000000 value=1 encoding=u8"),
    LIST("LIST GENERIC", "RPUSH @ $", 1000, ""),
    LONG_ELEMENT("LIST", "RPUSH @ $", LargeValue.BYTES, "index=0"),
    SET("SET", "SADD @ $", 20_000, ""),
    SORTED_SET("SORTED_SET GEO", "GEOADD @ 1 1 $; GEOADD @ 1 1 1", 20_000, "min=(0 max=(9e99 offset=0"),
    HASH("HASH", "HSET @ f# $", 1000, ""),
    LONG_FIELD("HASH", "HSET @ 1 $", LargeValue.BYTES, ""),
    STREAM("STREAM", "XADD @ #-1 f $; XGROUP CREATE @ 1 0; XREADGROUP GROUP 1 1 STREAMS @ >; XGROUP SETID @ 1 0", 1000,
            LargeValue.OF_STREAM),
    LONG_ENTRY("STREAM", STREAM.requests, LargeValue.BYTES, LargeValue.OF_STREAM),
    JSON("JSON", "JSON.SET @ . [[]]; JSON.ARRAPPEND @ [0] \"$\"", 1000, "path=$,$[0][*] value=\"1\",1 index=0"),
    ARRAY("ARRAY", "ARINSERT @ $", 1000, "end=99999 size=99999"),
    PATH_HASH("PATHHASH", "PHSET @ 1 FIELDS 1 f# $", 20_000, ""),
    VECTOR_SET("VECTOR_SET", "VADD @ VALUES 1 # $ NOQUANT; VADD @ VALUES 1 1 1 NOQUANT", 100_000, "start=- end=+ vector=1~1 num=999"),
    BLOOM("BLOOM", "BF.RESERVE @ 0.01 35000000", 0, "error_rate=0.01 error=0.01"),
    CUCKOO("CUCKOO", "CF.RESERVE @ 60000000", 0, "capacity=99"),
    COUNT_MIN("CMS", "CMS.INITBYDIM @ 12000000 1", 0, "destination={k}large error=0.1 probability=0.1"),
    TOP_K("TOPK", "TOPK.RESERVE @ 10 6000000 1 0.9", 0, ""),
    /** Each element stands for 1,000 random samples, which take about as many bytes. */
    TIME_SERIES("TIMESERIES", "TS.CREATE @ DUPLICATE_POLICY LAST LABELS a b; "
            + "EVAL for\ti=1,1000\tdo\tredis.call('TS.ADD',KEYS[1],ARGV[1]*1000+i,math.random())end 1 @ # $", 8000,
            "fromTimestamp=0 toTimestamp=99999999 aggregators=avg filterExpr=a=b label=a reducer=sum max_count=99999999"),
    /** These two types have no large values. */
    T_DIGEST("TDIGEST", "TDIGEST.CREATE @; TDIGEST.ADD @ 1 2 3", 0, "low=0"),
    HYPERLOGLOG("HYPERLOGLOG", "PFADD @ 1", 0, "subcommand=GETREG"),
    SLOT_DOCUMENTS("SEARCH", "FT.CREATE {k}index PREFIX 1 {k}doc SCHEMA n NUMERIC; HSET {k}doc# n 1 f $", LargeValue.BYTES / 10,
            "index={k}index query=* options=LOAD~* key={k}doc0"),
    LONG_DOCUMENT("SEARCH", "FT.CREATE {k}json ON JSON PREFIX 1 {k}doc SCHEMA .n AS n NUMERIC; JSON.SET {k}doc . {\"n\":1,\"f\":\"$\"}",
            LargeValue.BYTES, "index={k}json query=* options=LOAD~* key={k}doc"),
    CLUSTER_DOCUMENTS("SEARCH", "FT.CREATE 1 PREFIX 1 doc SCHEMA n NUMERIC; HSET doc# n 1 f $", LargeValue.BYTES / 10,
            "query=* options=LOAD~* key=doc0"),
    SMALL_DOCUMENTS("SEARCH", "FT.CREATE {k}small PREFIX 1 {k}small SCHEMA n NUMERIC; HSET {k}small# n 1 f $", LargeValue.PACKED_BYTES,
            "index={k}small query=* options=LOAD~* key={k}small0"),
    /** The longest records that can be compressed. Only their {@link #copies} are large together. */
    STRING_RECORD("STRING BITMAP GENERIC", "SET @ $", 60_000, "encoding=u8"),
    LIST_RECORD("LIST", "RPUSH @ $; RPUSH @ 1", LargeValue.PACKED_BYTES, ""),
    HASH_RECORD("HASH", "HSET @ f $ 1 1", LargeValue.PACKED_BYTES, ""),
    JSON_RECORD("JSON", JSON.requests, LargeValue.PACKED_BYTES, "path=$,$[0][*] value=\"1\",1 index=0");

    static final int BYTES = 48_000_000;
    static final String KEY = "{k}large";
    /** Stands for the port of another server. */
    static final String PORT = "@port";
    static final String TARGET = "{k}target";

    private static final int PACKED_BYTES = 8000;
    /** Only this part of a compressible element is random. */
    private static final int RANDOM_DIVISOR = 20;
    private static final String OF_STREAM = "start=- end=+ id=0-1,>,* min-idle-time=0 milliseconds=1 last-id=99999";
    /** Parameters that are not named here get 1. A comma separates alternatives, and a tilde words. */
    private static final String COMMON = "count=99999,-99999 limit=99999 start=0 stop=-1 end=-1 cursor=0 pattern=* seconds=9999 "
            + "milliseconds=9999999 unix-time-seconds=9999999999 unix-time-milliseconds=9999999999999 "
            + "destination={k}target destkey={k}target dst={k}target newkey={k}target host=127.0.0.1 port=" + PORT;

    private final List<String> groups;
    private final String requests;
    private final int elementBytes;
    private final Map<String, List<String>> arguments = new HashMap<>();

    /** @param requests make the value at the key {@code @}. One with {@code $} is repeated for each element, whose number is {@code #} */
    LargeValue(String groups, String requests, int elementBytes, String arguments) {
        this.groups = List.of(groups.split(" ", -1));
        this.requests = requests;
        this.elementBytes = elementBytes;
        for (String pair : (COMMON + " " + arguments).strip().split(" ", -1)) {
            this.arguments.put(pair.split("=", -1)[0], List.of(pair.split("=", 2)[1].replace('~', ' ').split(",", -1)));
        }
    }

    boolean isFor(Command<?> command) {
        return groups.contains(command.group().name());
    }

    boolean isRecord() {
        return name().endsWith("_RECORD");
    }

    /** So many copies of the value have {@link #BYTES}. */
    int copies() {
        return isRecord() ? BYTES / elementBytes : 1;
    }

    /** Whether {@link #creation} can give the value any size. */
    boolean isScalable() {
        return elementBytes > 0 && !isRecord();
    }

    /** The requests that make the value, with so many bytes in place of {@link #BYTES}. */
    Stream<String[]> creation(String key, boolean compressible, int bytes) {
        Random random = new Random(1);
        int each = elementBytes >= BYTES / 10 ? bytes / (BYTES / elementBytes) : elementBytes;
        // samples are five times as large in a reply
        int storedBytes = this == TIME_SERIES ? bytes / 5 : bytes;
        return Stream.of(requests.replace("@", key).split("; ", -1))
                .flatMap(request -> IntStream.range(0, request.contains("$") && !isRecord() ? storedBytes / each : 1).mapToObj(i -> {
                    String text = request.replace("#000000", Long.toString(i * 1_000_000L)).replace("#", Integer.toString(i));
                    return Stream.of(text.split(" ", -1))
                            .map(word -> word.contains("$") ? word.replace("$", element(random, compressible, each)) : word)
                            .toArray(String[]::new);
                }));
    }

    private static String element(Random random, boolean compressible, int length) {
        byte[] bytes = new byte[length / 4 * 3];
        random.nextBytes(bytes);
        if (compressible) {
            Arrays.fill(bytes, bytes.length / RANDOM_DIVISOR, bytes.length, (byte) 0);
        }
        return Base64.getUrlEncoder().encodeToString(bytes);
    }

    /** Requests from the synopsis of a command: the shortest one, and one for each option and alternative. */
    List<String> requests(Command<?> command) {
        return forms(command.syntax().parameters()).stream().map(form -> (command.name() + " " + form).replaceAll(" +", " ").strip())
                // the timeout of MIGRATE is in milliseconds, that of the blocking commands in seconds
                .map(request -> request.replaceFirst("(" + PORT + " \\S+ 1) 1", "$1 60000")).distinct().toList();
    }

    private List<String> forms(List<Parameter> sequence) {
        List<String> shortest = sequence.stream().map(each -> each.optional() ? "" : forms(each).getFirst()).toList();
        List<String> forms = new ArrayList<>(List.of(String.join(" ", shortest)));
        for (int i = 0; i < sequence.size(); i++) {
            for (String form : forms(sequence.get(i))) {
                List<String> words = new ArrayList<>(shortest);
                words.set(i, form);
                forms.add(String.join(" ", words));
            }
        }
        return forms;
    }

    private List<String> forms(Parameter parameter) {
        List<String> values = switch (parameter.type()) {
            case PURE_TOKEN -> List.of("");
            case ONEOF -> parameter.parts().stream().flatMap(part -> forms(part).stream()).toList();
            case BLOCK -> forms(parameter.parts());
            default -> arguments.getOrDefault(parameter.name(), List.of(parameter.type() == ParameterType.KEY ? KEY : "1"));
        };
        boolean repeats = isRecord() && parameter.multiple() && parameter.type() == ParameterType.KEY;
        return Stream.concat(values.stream(), repeats ? Stream.of((KEY + " ").repeat(copies())) : Stream.empty())
                .map(value -> Objects.requireNonNullElse(parameter.token(), "") + " " + value).toList();
    }
}
