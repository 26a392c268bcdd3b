package io.granary.sources;

import io.granary.sources.SourceDefinition.Limits;
import io.granary.sources.SourceDefinition.Times;
import io.granary.sources.SourceDefinition.Type;
import io.granary.sources.SourceDefinition.Writes;
import java.net.URI;
import java.net.http.HttpRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads the words of one {@code source} directive, and checks what only the whole directive shows. */
final class SourceParser {

    /** The options and their defaults. An empty default stands for none. */
    private static final Map<String, String> OPTIONS = Map.ofEntries(
            Map.entry("type", "string"), Map.entry("load", ""), Map.entry("save", ""), Map.entry("delete", ""),
            Map.entry("write", ""), Map.entry("ttl", "0"), Map.entry("missing-ttl", "10"), Map.entry("refresh", "0"),
            Map.entry("stale", "0"), Map.entry("timeout", "5"), Map.entry("max-loads", "16"), Map.entry("max-clients", "100000"),
            Map.entry("max-value", "8mb"), Map.entry("max-queue", "100000"), Map.entry("user", ""), Map.entry("password", ""));

    private static final String HEADER = "header";
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_-]{1,64}");
    private static final Pattern VARIABLE = Pattern.compile("\\$\\{(\\w+)}");
    private static final Pattern SIZE = Pattern.compile("(\\d{1,9})(b|k|kb|m|mb)?");
    private static final Pattern HEADER_LINE = Pattern.compile("([!#$%&'*+.^_`|~0-9A-Za-z-]+):\\s*(\\S.*)");
    private static final double SECONDS_MAX = 10 * 365 * 24 * 3600.0;
    private static final int KB = 1024;
    private static final int MB = 1024 * 1024;
    /** A value must fit into one argument of a command, and into the heap several times. */
    private static final int VALUE_BYTES_MAX = 64 * MB;

    private final Map<String, String> environment;
    private final Map<String, String> options = new HashMap<>(OPTIONS);
    private final Map<String, String> headers = new LinkedHashMap<>();

    SourceParser(Map<String, String> environment) {
        this.environment = environment;
    }

    SourceDefinition parse(List<String> words) throws SourceSyntaxException {
        if (words.size() < 3) {
            throw new SourceSyntaxException("expected: source NAME PATTERN URL [OPTION VALUE] ...");
        }
        String name = words.getFirst();
        if (!NAME.matcher(name).matches()) {
            throw new SourceSyntaxException("the name '" + name + "' is not valid: it has letters, digits, - and _");
        }
        KeyPattern pattern = KeyPattern.of(words.get(1));
        String url = withVariables(words.get(2));
        readOptions(words.subList(3, words.size()));
        boolean database = url.startsWith("jdbc:");
        if (!database) {
            checkAddress(url);
        }
        Type type = choice("type", Type.class);
        Writes writes = option("write") == null ? Writes.NONE : choice("write", Writes.class);
        Template load = database ? statement("load") : null;
        Template save = writes == Writes.NONE ? unused("save") : database ? statement("save") : address("save", url);
        Template delete = writes == Writes.NONE ? unused("delete") : database ? statement("delete") : address("delete", url);
        if (!database) {
            require(type == Type.STRING, "type hash needs a jdbc: URL");
            require(option("load") == null, "load is for jdbc: URLs; the rows of a web service are at its URL");
            require(option("user") == null && option("password") == null,
                    "user and password are for jdbc: URLs; a web service takes header \"Authorization: ...\"");
        }
        require(!database || headers.isEmpty(), "header is for http: and https: URLs");
        SourceDefinition source = new SourceDefinition(
                name, pattern, url, type, writes, load, save, delete, Map.copyOf(headers), login(), times(), limits());
        checkNames(source);
        return source;
    }

    private void readOptions(List<String> words) throws SourceSyntaxException {
        List<String> seen = new ArrayList<>();
        for (int i = 0; i < words.size(); i += 2) {
            String option = words.get(i).toLowerCase(Locale.ROOT);
            if (!OPTIONS.containsKey(option) && !option.equals(HEADER)) {
                throw new SourceSyntaxException("unknown option '" + words.get(i) + "'; there are "
                        + String.join(", ", OPTIONS.keySet().stream().sorted().toList()) + " and " + HEADER);
            }
            require(i + 1 < words.size(), "the option " + option + " has no value");
            String value = withVariables(words.get(i + 1));
            require(!value.isBlank(), "the option " + option + " has an empty value");
            if (option.equals(HEADER)) {
                Matcher line = HEADER_LINE.matcher(value);
                require(line.matches(), "a header has the form \"Name: value\"");
                require(isAllowed(line.group(1), line.group(2)), "the header " + line.group(1) + " follows from the URL and the request");
                headers.put(line.group(1), line.group(2));
            } else {
                require(!seen.contains(option), "the option " + option + " appears twice");
                seen.add(option);
                options.put(option, value);
            }
        }
    }

    /** Java's client sets some headers itself, such as {@code Host}, and refuses others for them. */
    private static boolean isAllowed(String header, String value) {
        try {
            HttpRequest.newBuilder().header(header, value);
            return true;
        } catch (IllegalArgumentException _) {
            return false;
        }
    }

    /** Puts in the variables of the environment, so that the file needs no passwords. */
    private String withVariables(String text) throws SourceSyntaxException {
        Matcher matcher = VARIABLE.matcher(text);
        StringBuilder filled = new StringBuilder();
        while (matcher.find()) {
            String value = environment.get(matcher.group(1));
            require(value != null, "the environment has no variable " + matcher.group(1));
            matcher.appendReplacement(filled, Matcher.quoteReplacement(value));
        }
        return matcher.appendTail(filled).toString();
    }

    private static void checkAddress(String url) throws SourceSyntaxException {
        require(url.startsWith("http://") || url.startsWith("https://"),
                "'" + url + "' does not begin with http://, https:// or jdbc:");
        // a key must not decide which server is asked
        int host = url.indexOf("//") + 2;
        int path = url.indexOf('/', host);
        String server = path < 0 ? url : url.substring(0, path);
        require(server.indexOf('{') < 0, "the name of the server in '" + url + "' must not depend on the key");
        require(server.indexOf('@') < 0, "a web service takes its password in header \"Authorization: ...\"");
        try {
            require(URI.create(Template.of(url).fill(_ -> "x")).getHost() != null, "'" + url + "' names no server");
        } catch (IllegalArgumentException invalid) {
            throw new SourceSyntaxException("'" + url + "' is not a URL: " + invalid.getMessage());
        }
    }

    /** The value of an option or its default; empty if there is neither. */
    private String text(String name) {
        return options.getOrDefault(name, "");
    }

    private @Nullable String option(String name) {
        String value = options.get(name);
        return value == null || value.isEmpty() ? null : value;
    }

    private @Nullable Template unused(String name) throws SourceSyntaxException {
        require(option(name) == null, name + " needs write through or write behind");
        return null;
    }

    private Template statement(String name) throws SourceSyntaxException {
        String sql = option(name);
        if (sql == null) {
            throw new SourceSyntaxException("a jdbc: URL needs the option " + name + " with a statement in SQL"
                    + (name.equals("load") ? "" : ", because changes are written"));
        }
        Template template = Template.of(sql);
        long quotes = 0;
        for (int i = 0; i < template.names().size(); i++) {
            quotes += template.literals().get(i).chars().filter(c -> c == '\'').count();
            require(quotes % 2 == 0, name + ": write {" + template.names().get(i) + "} without quotes, because it is a parameter");
        }
        return template;
    }

    private Template address(String name, String otherwise) throws SourceSyntaxException {
        String url = option(name);
        if (url != null) {
            checkAddress(url);
        }
        return Template.of(url == null ? otherwise : url);
    }

    /** Checks that each name in braces has a value where it stands. */
    private static void checkNames(SourceDefinition source) throws SourceSyntaxException {
        checkNames("load", source.load() == null ? Template.of(source.url()) : source.load(), source, false);
        if (source.save() != null && source.delete() != null) {
            checkNames("save", source.save(), source, true);
            checkNames("delete", source.delete(), source, true);
        }
    }

    private static void checkNames(String option, Template template, SourceDefinition source, boolean changed)
            throws SourceSyntaxException {
        for (String name : template.names()) {
            if (Template.isPart(name)) {
                require(Integer.parseInt(name) <= source.pattern().stars(),
                        option + ": {" + name + "} needs a pattern with " + name + " *");
            } else if (!name.equals(Template.KEY)) {
                boolean ofRow = option.equals("save") && source.isDatabase()
                        && (source.type() == Type.HASH || name.equals(Template.VALUE));
                require(changed && (name.equals(Template.VERSION) || ofRow), option + ": {" + name + "} has no value here");
            }
        }
    }

    private Map<String, String> login() {
        Map<String, String> login = new HashMap<>();
        for (String name : List.of("user", "password")) {
            String value = option(name);
            if (value != null) {
                login.put(name, value);
            }
        }
        return Map.copyOf(login);
    }

    private Times times() throws SourceSyntaxException {
        Times times = new Times(ms("ttl"), ms("missing-ttl"), ms("refresh"), ms("stale"), ms("timeout"));
        require(times.ttl() > 0 || (times.refresh() == 0 && times.stale() == 0), "refresh and stale need a ttl");
        require(times.refresh() < Math.max(1, times.ttl()), "refresh must be shorter than ttl");
        require(times.timeout() > 0, "timeout must be longer than 0");
        return times;
    }

    private long ms(String option) throws SourceSyntaxException {
        double seconds;
        try {
            seconds = Double.parseDouble(text(option));
        } catch (NumberFormatException _) {
            seconds = -1;
        }
        require(seconds >= 0 && seconds <= SECONDS_MAX, option + " '" + text(option) + "' is not a number of seconds");
        return Math.round(seconds * 1000);
    }

    private Limits limits() throws SourceSyntaxException {
        return new Limits(
                number("max-loads", 1000), number("max-clients", Integer.MAX_VALUE), number("max-value", VALUE_BYTES_MAX),
                number("max-queue", Integer.MAX_VALUE));
    }

    private int number(String option, int max) throws SourceSyntaxException {
        Matcher size = SIZE.matcher(text(option).toLowerCase(Locale.ROOT));
        long value = 0;
        if (size.matches()) {
            String unit = size.group(2) == null ? "" : size.group(2);
            value = Long.parseLong(size.group(1)) * (unit.startsWith("k") ? KB : unit.startsWith("m") ? MB : 1);
        }
        require(value > 0 && value <= max, option + " '" + text(option) + "' is not a number from 1 to " + max);
        return (int) value;
    }

    private <E extends Enum<E>> E choice(String option, Class<E> type) throws SourceSyntaxException {
        String value = text(option);
        for (E each : type.getEnumConstants()) {
            if (each.name().equalsIgnoreCase(value) && each != Writes.NONE) {
                return each;
            }
        }
        throw new SourceSyntaxException(option + " '" + value + "' is not valid");
    }

    private static void require(boolean condition, String otherwise) throws SourceSyntaxException {
        if (!condition) {
            throw new SourceSyntaxException(otherwise);
        }
    }
}
