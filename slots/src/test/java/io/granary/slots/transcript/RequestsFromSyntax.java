package io.granary.slots.transcript;

import io.granary.slots.command.Command;
import io.granary.slots.command.Group;
import io.granary.slots.command.Parameter;
import io.granary.slots.command.ParameterType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;

/**
 * Requests at random for any command, made from its synopsis: so a new command is tested without a generator of its own. Most of the
 * arguments are sensible, and the commands meet on a few keys, which {@link #DATA} creates.
 */
public final class RequestsFromSyntax {

    /** Requests that create a key for each group of commands. Each has the name of its group. */
    public static final List<String> DATA = List.of(
            "SET string 5",
            "SETBIT bitmap 7 1",
            "PFADD hyperloglog a b",
            "SET generic x EX 1000",
            "HSET hash a 1 b x c 2.5",
            "RPUSH list a b c a 1",
            "SADD set a b c 1",
            "ZADD sorted_set 1 a 2 b 3 c",
            "GEOADD geo 13.36 38.11 a 15.08 37.50 b",
            "XADD stream 1-1 a 1",
            "XADD stream 2-1 b 2",
            "XGROUP CREATE stream a 0",
            "XREADGROUP GROUP a b STREAMS stream >",
            "JSON.SET json $ {\"a\":1,\"b\":[1,[],{\"a\":2}],\"c\":{\"d\":\"x\",\"e\":null},\"f\":true,\"g\":0.5}",
            "BF.RESERVE bloom 0.01 2 NONSCALING",
            "CF.INSERT cuckoo CAPACITY 4 ITEMS a b",
            "CMS.INITBYDIM cms 3 2",
            "TOPK.RESERVE topk 2",
            "TDIGEST.CREATE tdigest COMPRESSION 1",
            "TS.ADD timeseries 1 2.5 DUPLICATE_POLICY SUM LABELS a b",
            "ARSET array 0 a b 3",
            "VADD vector_set VALUES 2 1 0 a SETATTR {\"a\":1}",
            "VADD vector_set VALUES 2 0.5 1 b",
            "PHSET pathhash a FIELDS 1 a 1",
            "FT.CREATE index SCHEMA a TAG SORTABLE b TEXT n NUMERIC",
            "FT.ALIASADD alias index");

    private static final List<String> KEYS = List.of("string", "bitmap", "hyperloglog", "generic", "hash", "list", "set", "sorted_set",
            "geo", "stream", "json", "bloom", "array", "vector_set", "pathhash");

    private static final int REPETITIONS_MAX = 3;

    /** The arguments of parameters with these names. */
    private static final Map<String, List<String>> BY_NAME = Map.ofEntries(
            Map.entry("path", List.of("$", ".", "$.a", ".a", "$.b", "$.b[0]", "$.b[*]", "$..a", "$.c", "$.c.d", "$.c.new", "$.*",
                    "$.x.y", "$.b[9]", "$..x", "$.f", "$.g", "$.b[2]", "a", "$[")),
            Map.entry("vector", List.of("2 1 0.5", "2 0 1", "2 -1 x", "3 1 2 3", "1")),
            Map.entry("vector_or_element", List.of("a", "2 1 0", "2 0 1")),
            Map.entry("attributes", List.of("{\"a\":2}", "\"\"", "x")),
            Map.entry("id", List.of("1-1", "2-1", "3-1", "99-*", "*", "0", "x", "9")),
            Map.entry("encoding", List.of("u8", "i5", "i64", "u64")),
            Map.entry("threshold", List.of("0", "1", "100", "1-1")),
            Map.entry("group", List.of("a", "b")),
            Map.entry("destination-db", List.of("0", "1")),
            Map.entry("db", List.of("0", "1")),
            Map.entry("data", List.of("x", "\"\"")),
            Map.entry("error_rate", List.of("0.01", "0.5", "2")),
            Map.entry("error", List.of("0.01", "0.5", "2")),
            Map.entry("capacity", List.of("1", "100", "0")),
            Map.entry("expansion", List.of("0", "1", "2")),
            Map.entry("timeout", List.of("0", "1", "-1")),
            Map.entry("index", List.of("index", "other", "alias", "none")),
            Map.entry("alias", List.of("new", "alias", "index")),
            Map.entry("query", List.of("*", "a", "@a:{x}", "@n:[0 5]", "-@b:c", "(")),
            Map.entry("options", List.of("SCHEMA x TEXT", "SCHEMA ADD y TAG", "LIMIT 0 1", "SORTBY a", "GROUPBY 1 @a", "NOCONTENT", "x")),
            Map.entry("option", List.of("TIMEOUT", "x")));

    private static final List<String> JSON = List.of(
            "1", "{}", "\"\\\"x\\\"\"", "[".repeat(127) + "]".repeat(127), "-2", "0.5", "true", "null", "[]", "{\"a\":{\"b\":null}}",
            "[1,2]", "{\"c\":null,\"n\":1}", "[".repeat(126) + "]".repeat(126), "{", "18446744073709551615", "1e308",
            "9223372036854775807");
    private static final List<String> INTEGERS =
            List.of("0", "1", "2", "3", "-1", "7", "100", "9223372036854775807", "-9223372036854775808", "4294967295", "x", "1.5");
    private static final List<String> TIMES = List.of("100", "32503680000", "32503680000000", "0", "1", "-1", "9223372036854775807", "x");
    private static final List<String> DOUBLES = List.of("0", "1", "2.5", "-1", "13.4", "inf", "-inf", "(1", "1e308", "nan", "x");
    private static final List<String> TEXTS = List.of("a", "b", "c", "d", "1", "2", "2.5", "\"\"", "x", "[a", "-", "+",
            "abcdefgh".repeat(20));

    private final Random random;
    private boolean wrongCounts = true;
    private List<String> names = List.of();

    public RequestsFromSyntax(long seed) {
        random = new Random(seed);
    }

    /** Lets a number such as {@code numkeys} always be that of the arguments after it. With a wrong one, options may count as keys. */
    public RequestsFromSyntax withRightCounts() {
        wrongCounts = false;
        return this;
    }

    /** Lets most keys, and many members, groups, consumers and other texts have one of these names. The first names are more frequent. */
    public RequestsFromSyntax withNames(List<String> preferred) {
        names = preferred;
        return this;
    }

    /** A part of a request. */
    public record Part(boolean optional, List<String> words) {}

    /** A request for a command, as one types it for redis-cli. */
    public String next(Command<?> command) {
        return line(parts(command));
    }

    /** The words of a request in one line. */
    public static String line(List<Part> parts) {
        return String.join(" ", parts.stream().flatMap(part -> part.words().stream()).toList());
    }

    /** The parts of a request: first the name of the command, then its arguments, one part for each parameter. */
    public List<Part> parts(Command<?> command) {
        List<Part> parts = new ArrayList<>();
        parts.add(new Part(false, Arrays.asList(command.fullName().split("\\|"))));
        new Arguments(command.group()).addAll(command.syntax().parameters(), parts);
        return parts;
    }

    private String oneOf(List<String> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** The first choices are more frequent. */
    private String oneOfTheFirst(List<String> choices) {
        return random.nextInt(4) == 0 ? oneOf(choices) : choices.get(random.nextInt(1 + random.nextInt(choices.size())));
    }

    /** Makes the arguments of one request. */
    private final class Arguments {

        private final Group group;
        private int repetitions;

        Arguments(Group group) {
            this.group = group;
        }

        void addAll(List<Parameter> parameters, List<Part> parts) {
            for (int i = 0; i < parameters.size(); i++) {
                List<String> words = new ArrayList<>();
                add(parameters.get(i), i + 1 < parameters.size() && parameters.get(i + 1).multiple(), words);
                if (!words.isEmpty()) {
                    parts.add(new Part(parameters.get(i).optional(), words));
                }
            }
        }

        /** @param counts whether the next parameter may be repeated: a number before it tells how often it is */
        private void add(Parameter parameter, boolean counts, List<String> words) {
            if (parameter.optional() && random.nextInt(3) == 0) {
                return;
            }
            int times = 1;
            if (parameter.multiple()) {
                times = repetitions > 0 ? repetitions : 1 + random.nextInt(REPETITIONS_MAX);
            }
            boolean token = parameter.token() != null && parameter.type() != ParameterType.PURE_TOKEN;
            for (int i = 0; i < times; i++) {
                if (token && (i == 0 || parameter.multipleToken())) {
                    words.add(parameter.token());
                }
                value(parameter, counts, words);
            }
        }

        private void value(Parameter parameter, boolean counts, List<String> words) {
            switch (parameter.type()) {
                case PURE_TOKEN -> words.add(parameter.token().isEmpty() ? "\"\"" : parameter.token());
                case ONEOF -> add(parameter.parts().get(random.nextInt(parameter.parts().size())), false, words);
                case BLOCK -> block(parameter.parts(), words);
                default -> {
                    if (counts && parameter.name().startsWith("num")) {
                        repetitions = 1 + random.nextInt(REPETITIONS_MAX);
                        words.add(random.nextInt(20) == 0 && wrongCounts ? oneOf(INTEGERS) : Integer.toString(repetitions));
                    } else {
                        words.add(word(parameter));
                    }
                }
            }
        }

        private void block(List<Parameter> parameters, List<String> words) {
            boolean sameLength = parameters.stream().filter(Parameter::multiple).count() > 1;
            if (sameLength) {
                repetitions = 1 + random.nextInt(REPETITIONS_MAX);
            }
            for (int i = 0; i < parameters.size(); i++) {
                add(parameters.get(i), i + 1 < parameters.size() && parameters.get(i + 1).multiple(), words);
            }
            if (sameLength) {
                repetitions = 0;
            }
        }

        private String word(Parameter parameter) {
            if (!names.isEmpty() && (parameter.type() == ParameterType.KEY ? random.nextInt(4) > 0
                    : parameter.type() == ParameterType.STRING && random.nextBoolean())) {
                return oneOfTheFirst(names);
            }
            List<String> named = BY_NAME.get(parameter.name());
            if (named != null) {
                return oneOfTheFirst(named);
            }
            return switch (parameter.type()) {
                case KEY -> random.nextInt(8) == 0 ? oneOf(KEYS) : random.nextInt(4) == 0 ? "other" : group.name().toLowerCase(Locale.ROOT);
                case INTEGER -> oneOfTheFirst(INTEGERS);
                case DOUBLE -> oneOfTheFirst(DOUBLES);
                case UNIX_TIME -> oneOfTheFirst(TIMES);
                default -> group == Group.JSON ? oneOfTheFirst(JSON) : oneOfTheFirst(TEXTS);
            };
        }
    }
}
