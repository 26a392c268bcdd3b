package io.granary.node.prometheus;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A page in the text format 0.0.4 of Prometheus. It has families of samples, each with a type and a help text.
 *
 * <p>Prometheus rejects a whole page for one bad line. So the page is valid whatever its callers pass:
 *
 * <ul>
 *   <li>In the names of families and labels, an underscore replaces each invalid character, as in redis_exporter.
 *   <li>A sample is left out if its value is no finite number, or if the page has its series already.
 *   <li>A family is left out if it has no samples, or if another family has one of its names.
 * </ul>
 */
final class Exposition {

    private static final Pattern NUMBER = Pattern.compile("-?[0-9]+(\\.[0-9]+)?(E-?[0-9]+)?");
    private static final int COUNT_DIGITS_MAX = 19;

    private final Map<String, Family> families = new LinkedHashMap<>();
    /** The names that the samples of all families may have. */
    private final Set<String> sampleNames = new HashSet<>();

    /** What a family's numbers mean to a reader. */
    enum Kind {
        GAUGE, COUNTER, SUMMARY, HISTOGRAM;

        private List<Part> parts() {
            return switch (this) {
                case GAUGE, COUNTER -> List.of(Part.VALUE);
                case SUMMARY -> List.of(Part.VALUE, Part.SUM, Part.COUNT);
                case HISTOGRAM -> List.of(Part.VALUE, Part.SUM, Part.COUNT, Part.BUCKET);
            };
        }
    }

    /** The samples of a family differ by the end of their names. */
    enum Part {
        VALUE(""), SUM("_sum"), COUNT("_count"), BUCKET("_bucket");

        private final String suffix;

        Part(String suffix) {
            this.suffix = suffix;
        }
    }

    /** Prometheus ignores the order of labels, and labels with an empty value. */
    private record Series(Part part, Map<String, String> labels) {}

    /** The samples of one name. */
    static final class Family {
        private final String name;
        private final Kind kind;
        private final String help;
        private final Set<Series> series = new HashSet<>();
        private final StringBuilder samples = new StringBuilder();

        private Family(String name, Kind kind, String help) {
            this.name = name;
            this.kind = kind;
            this.help = help;
        }

        /** Adds a sample; labels are names and values in turn. */
        Family add(@Nullable String value, String... labels) {
            return add(Part.VALUE, value, labels);
        }

        Family add(long value, String... labels) {
            return add(Long.toString(value), labels);
        }

        Family add(double value, String... labels) {
            return add(Double.toString(value), labels);
        }

        Family add(Part part, @Nullable String value, String... labels) {
            if (!kind.parts().contains(part)) {
                throw new IllegalArgumentException("a " + kind + " has no " + part);
            }
            if (value == null || !isNumber(value)) {
                return this;
            }
            Map<String, String> named = new LinkedHashMap<>();
            for (int i = 0; i < labels.length; i += 2) {
                named.putIfAbsent(validName(labels[i]), escaped(labels[i + 1]).replace("\"", "\\\""));
            }
            StringBuilder pairs = new StringBuilder();
            named.forEach((label, text) -> pairs.append(pairs.isEmpty() ? '{' : ',').append(label).append("=\"").append(text).append('"'));
            named.values().removeIf(String::isEmpty);
            if (series.add(new Series(part, named))) {
                samples.append(name).append(part.suffix).append(pairs).append(pairs.isEmpty() ? " " : "} ").append(value).append('\n');
            }
            return this;
        }

        private void write(StringBuilder page) {
            if (!samples.isEmpty()) {
                page.append("# HELP ").append(name).append(' ').append(escaped(help)).append('\n')
                        .append("# TYPE ").append(name).append(' ').append(kind.name().toLowerCase(Locale.ROOT)).append('\n')
                        .append(samples);
            }
        }
    }

    /** Returns the family with this name, and creates it if it does not exist. */
    Family family(String wantedName, Kind kind, String help) {
        String name = families.containsKey(wantedName) ? wantedName : validName(wantedName);
        Family known = families.get(name);
        if (known != null && known.kind == kind) {
            return known;
        }
        Family family = new Family(name, kind, help);
        List<String> names = new ArrayList<>();
        kind.parts().forEach(part -> names.add(name.concat(part.suffix)));
        if (Collections.disjoint(sampleNames, names)) {
            sampleNames.addAll(names);
            families.put(name, family);
        }
        return family;
    }

    Family gauge(String name, String help) {
        return family(name, Kind.GAUGE, help);
    }

    Family counter(String name, String help) {
        return family(name, Kind.COUNTER, help);
    }

    /** Whether a text can be the value of a sample. */
    static boolean isNumber(String text) {
        return isCount(text) || (NUMBER.matcher(text).matches() && Double.isFinite(Double.parseDouble(text)));
    }

    /** Most values are a few digits, which need neither the pattern nor the parser. */
    private static boolean isCount(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) < '0' || text.charAt(i) > '9') {
                return false;
            }
        }
        return !text.isEmpty() && text.length() <= COUNT_DIGITS_MAX;
    }

    /** A name begins with a letter, because Prometheus reserves the labels that begin with two underscores. */
    private static String validName(String wanted) {
        char[] name = wanted.toCharArray();
        for (int i = 0; i < name.length; i++) {
            if (name[i] >= 0x80 || !Character.isLetterOrDigit(name[i])) {
                name[i] = '_';
            }
        }
        return (name.length > 0 && Character.isLetter(name[0]) ? "" : "x") + new String(name);
    }

    /** The text as Prometheus will see it: UTF-8 has no form for half of a surrogate pair. */
    private static String escaped(String text) {
        return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8).replace("\\", "\\\\").replace("\n", "\\n");
    }

    @Override
    public String toString() {
        StringBuilder page = new StringBuilder();
        families.values().forEach(family -> family.write(page));
        return page.toString();
    }
}
