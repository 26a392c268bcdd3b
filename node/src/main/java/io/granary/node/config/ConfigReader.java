package io.granary.node.config;

import io.granary.persistence.disk.DiskReason;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads the configuration file, the standard input and the options, line by line. If a directive appears several times, the
 * last line applies.
 */
final class ConfigReader {
    /** The highest depth of included files. It stops files that include each other before the stack overflows. */
    private static final int DEEPEST_INCLUDE = 64;

    private static final String PROTECTED_MODE = "protected-mode";

    /** Lines that were copied from a web page may have it in place of a space. */
    private static final String NO_BREAK_SPACE = Latin1.ofUtf8("\u00a0");

    /** Directives that this class reads itself. */
    private static final Set<String> SPECIAL = Set.of(
            "list-max-ziplist-entries", "list-max-ziplist-value", "lua-replicate-commands", "include", "rename-command", "user",
            "role", "source", "loadmodule", "sentinel", "pop-delivery");

    private final Configuration configuration;
    private final ConfigInput input;
    private final Predicate<String> wanted;
    private final Set<String> assigned = new HashSet<>();
    private int depth;

    /** @param wanted the names of the directives to read; the reader skips the lines of all others */
    ConfigReader(Configuration configuration, ConfigInput input, Predicate<String> wanted) {
        this.configuration = configuration;
        this.input = input;
        this.wanted = wanted;
    }

    /** The names of the settings that have got a value. */
    Set<String> assigned() {
        return assigned;
    }

    void read(ServerArguments arguments) throws ConfigFileException {
        // a text of its own keeps the numbers of the file's lines
        ConfigText defaults = new ConfigText();
        appendVariable(defaults, ConfigInput.LINES_BEFORE);
        String rehearsal = new String(input.variable(ConfigInput.REHEARSAL), StandardCharsets.ISO_8859_1).strip();
        if (!rehearsal.isEmpty()) {
            defaults.append(ConfigInput.REHEARSAL, ("rehearsal " + ConfigLine.quoted(rehearsal)).getBytes(StandardCharsets.ISO_8859_1));
        }
        readLines(defaults, 0);
        assigned.remove(PROTECTED_MODE);
        ConfigText text = new ConfigText();
        if (arguments.file() != null) {
            appendFiles(text, arguments.file());
        }
        if (arguments.standardInput()) {
            appendStandardInput(text);
        }
        appendVariable(text, ConfigInput.LINES_AFTER);
        int fileLines = arguments.any() ? text.lines() : 0;
        if (arguments.any()) {
            text.appendOptions(arguments.options());
        }
        readLines(text, fileLines);
        if (input.variable(ConfigInput.NEEDS_PASSWORD).length > 0 && !assigned.contains(PROTECTED_MODE)) {
            configuration.demandPassword();
        }
    }

    private void appendVariable(ConfigText text, String name) {
        byte[] lines = input.variable(name);
        if (lines.length > 0) {
            text.append(name, lines);
        }
    }

    private void appendStandardInput(ConfigText text) throws ConfigFileException {
        try {
            text.append("the standard input", input.standardInput());
        } catch (IOException failure) {
            throw ConfigFileException.unreadable("-", failure.getMessage());
        }
    }

    /** Appends a file, or all files that match a pattern, in the order of their names. A pattern may match no file. */
    private void appendFiles(ConfigText text, String name) throws ConfigFileException {
        try {
            if (FilePattern.hasWildcard(name)) {
                for (Path file : FilePattern.expand(configuration.directory(), Latin1.toUtf8(name))) {
                    appendFile(text, file);
                }
            } else {
                appendFile(text, configuration.directory().resolve(Latin1.toUtf8(name)));
            }
        } catch (InvalidPathException _) {
            throw ConfigFileException.unreadable(name, "No such file or directory");
        }
    }

    private void appendFile(ConfigText text, Path file) throws ConfigFileException {
        try {
            // A folder can be opened, but contains no text. redis-server treats it like an empty file.
            if (!Files.isDirectory(file)) {
                text.append(file, input.file(file));
                configuration.origins().read(file);
            }
        } catch (IOException failure) {
            throw ConfigFileException.unreadable(Latin1.ofUtf8(file.toString()), DiskReason.of(failure));
        }
    }

    private void readLines(ConfigText source, int fileLines) throws ConfigFileException {
        String text = source.toString();
        int number = 0;
        for (int from = 0; from <= text.length(); ) {
            int to = text.indexOf('\n', from);
            to = to < 0 ? text.length() : to;
            String line = ConfigLine.trimmed(text.substring(from, to));
            from = to + 1;
            number++;
            if (!line.isEmpty() && line.charAt(0) != '#') {
                String more = DeclaredSources.begins(line) ? continuation(text, from) : "";
                String whole = line + more.lines().map(ConfigLine::trimmed)
                        .filter(next -> next.charAt(0) != '#').map(next -> " " + next).collect(Collectors.joining());
                readLine(source, number, whole, fileLines > 0 && number > fileLines);
                from += more.length();
                number += (int) more.lines().count();
            }
        }
    }

    /** The further lines of the directive that ends before {@code from}, with their line ends. */
    private static String continuation(String text, int from) {
        int end = from;
        while (end < text.length()) {
            int next = text.indexOf('\n', end) + 1;
            next = next == 0 ? text.length() : next;
            if (!DeclaredSources.continues(text.substring(end, next))) {
                break;
            }
            end = next;
        }
        return from < end ? text.substring(from, end) : "";
    }

    private void readLine(ConfigText source, int number, String line, boolean option) throws ConfigFileException {
        List<String> words = ConfigLine.words(line, configuration);
        if (words == null) {
            throw ConfigFileException.badLine(number, line, "Unbalanced quotes in configuration line", source.place(number));
        }
        if (words.isEmpty()) {
            return;
        }
        String name = Latin1.lower(words.getFirst());
        List<String> values = words.subList(1, words.size());
        Setting setting = configuration.find(name);
        if (setting == null && option) {
            setting = configuration.findLoosely(name);
        }
        if (!wanted.test(setting == null ? name : setting.name())) {
            return;
        }
        try {
            if (QuorumLines.NAMES.contains(name)) {
                if (!configuration.quorumLines().read(name, values)) {
                    configuration.noteWithoutEffect(name);
                }
            } else if (name.equals("loadmodule") && !values.isEmpty()) {
                loadModule(values, source.file(number));
            } else if (setting == null) {
                readSpecial(name, values);
                if (name.equals("user") || name.equals("role")) {
                    configuration.origins().declared(name + ' ' + values.getFirst(), source.file(number));
                }
            } else {
                assign(setting, option ? spelledAsYesOrNo(setting, values) : values, source.file(number));
            }
        } catch (BadValueException refused) {
            if (!name.startsWith("search-") || setting == null || values.isEmpty()) {
                throw ConfigFileException.badLine(number, line, refused.getMessage(), source.place(number)
                        + (line.contains(NO_BREAK_SPACE) ? ": the line contains a no-break space" : cause(setting, name)));
            }
            // version 0.3.0 started with any value of these directives
            configuration.noteWithoutEffect("the invalid value of " + name);
        }
    }

    /** As in Redis 8, a directive takes precedence over the option with the same effect, wherever it is. */
    private void loadModule(List<String> values, @Nullable Path file) throws BadValueException {
        Map<String, String> directives = new ModuleLines(configuration).load(values.getFirst(), values.subList(1, values.size()));
        for (Map.Entry<String, String> directive : directives.entrySet()) {
            String name = directive.getKey();
            if (assigned.contains(name) || !wanted.test(name)) {
                continue;
            }
            try {
                assign(Objects.requireNonNull(configuration.find(name)), List.of(directive.getValue()), file);
            } catch (BadValueException refused) {
                if (!name.startsWith("search-")) {
                    throw new BadValueException("the option for " + name + " is invalid: " + refused.getMessage());
                }
                configuration.noteWithoutEffect("the invalid value of " + name);
            }
        }
    }

    /** Tells whether the name or the value is wrong, because Redis's error does not say so. */
    private String cause(@Nullable Setting setting, String name) {
        if (name.equals("sentinel")) {
            return ": Granary needs no separate Sentinel. Set sentinel-port, sentinel-names and standalone-port on each node of a cluster";
        }
        if (setting != null) {
            String hint = setting.directive().syntax().hint();
            return hint.isEmpty() ? "" : ": " + hint;
        }
        if (SPECIAL.contains(name) || QuorumLines.NAMES.contains(name) || ModuleLines.isSetting(name)) {
            return "";
        }
        String similar = configuration.similar(name);
        return ": there is no directive '" + Latin1.toUtf8(name) + "'"
                + (similar == null ? "" : "; did you mean '" + similar + "'?");
    }

    /** On the command line {@code true} and {@code false} are also accepted, because users of other servers type them. */
    private static List<String> spelledAsYesOrNo(Setting setting, List<String> values) {
        if (!(setting instanceof BooleanSetting) || values.size() != 1) {
            return values;
        }
        return switch (Latin1.lower(values.getFirst())) {
            case "true" -> List.of("yes");
            case "false" -> List.of("no");
            default -> values;
        };
    }

    /** @param file that has the line; null if it comes from elsewhere */
    private void assign(Setting setting, List<String> values, @Nullable Path file) throws BadValueException {
        ValueSyntax syntax = setting.directive().syntax();
        if (!syntax.takesManyWords() && values.size() != 1) {
            throw new BadValueException("wrong number of arguments");
        }
        List<String> words = values;
        if (syntax.takesManyWords() && values.size() == 1 && !values.getFirst().isEmpty()) {
            words = syntax.wordsInFile(values.getFirst());
        }
        boolean first = assigned.add(setting.name()) && syntax.linesAddUp();
        configuration.assignFromFile(setting, syntax.parse(words, first ? "" : setting.raw()));
        configuration.origins().declared(setting.name(), file);
        if (file == null || !file.equals(configuration.file()) || !Files.isRegularFile(file)) {
            configuration.noteOutsideOfFile(setting);
        }
    }

    private void readSpecial(String name, List<String> values) throws BadValueException, ConfigFileException {
        boolean known = switch (name) {
            case "list-max-ziplist-entries", "list-max-ziplist-value", "lua-replicate-commands" -> values.size() == 1;
            case "pop-delivery" -> values.size() == 1 && withoutEffect(name);
            case "include" -> values.size() == 1 && include(values.getFirst());
            case "rename-command" -> values.size() == 2 && configuration.rename(values.get(0), values.get(1));
            case "user", "role" -> !values.isEmpty() && configuration.users().declare(name, values);
            case "source" -> configuration.sources().declare(values);
            case "sentinel" -> !values.isEmpty() && refuse("sentinel directive while not in sentinel mode");
            default -> new ModuleLines(configuration).set(name, values);
        };
        if (!known) {
            throw new BadValueException("Bad directive or wrong number of arguments");
        }
    }

    /** Accepts a directive of release 0.7 that is no longer needed. */
    private boolean withoutEffect(String name) {
        configuration.noteWithoutEffect(name);
        return true;
    }

    private static boolean refuse(String reason) throws BadValueException {
        throw new BadValueException(reason);
    }

    private boolean include(String name) throws BadValueException, ConfigFileException {
        if (++depth > DEEPEST_INCLUDE) {
            throw new BadValueException("too many files include each other");
        }
        ConfigText text = new ConfigText();
        appendFiles(text, name);
        readLines(text, 0);
        depth--;
        return true;
    }
}
