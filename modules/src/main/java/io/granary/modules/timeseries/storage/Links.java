package io.granary.modules.timeseries.storage;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The references of a series to others. A rule is active only while the source and the destination refer to each other.
 *
 * @param key the key of this series, which tells whether a payload is restored under its own name
 * @param source the series whose rule writes to this one, or null
 */
public record Links(String key, @Nullable String source, List<Rule> rules) {

    public static final Links NONE = new Links("", null, List.of());

    public boolean isEmpty() {
        return source == null && rules.isEmpty();
    }

    /** The rule that writes to a key, or null. */
    public @Nullable Rule ruleFor(String destination) {
        return rules.stream().filter(rule -> rule.destination().equals(destination)).findFirst().orElse(null);
    }

    /** What the links count for {@link Series#METADATA_BYTES_MAX}. */
    public long bytes() {
        return (long) key.length() + (source == null ? 0 : source.length()) + rules.stream().mapToLong(Rule::bytes).sum();
    }

    long[] toWords() {
        FieldWriter out = new FieldWriter();
        write(out);
        return out.toWords();
    }

    /** Writes nothing for empty links. */
    public void write(FieldWriter out) {
        if (!isEmpty()) {
            out.text(key).number(source == null ? 0 : 1).text(source == null ? "" : source).number(rules.size());
            rules.forEach(rule -> rule.write(out));
        }
    }

    static Links read(FieldReader in) {
        String key = in.text();
        boolean hasSource = in.number() != 0;
        String source = in.text();
        List<Rule> rules = new ArrayList<>();
        for (int left = in.count(); left > 0; left--) {
            rules.add(Rule.read(in));
        }
        return new Links(key, hasSource ? source : null, rules);
    }
}
