package io.granary.node.config;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The syntax of {@code memory-limit}: a size as Redis or Kubernetes writes it, also with a fraction or a space. The directives of Redis
 * accept only what Redis does ({@link WholeNumber}), so that a configuration file also works there.
 */
public final class MemorySize implements NumberSyntax {

    /** An empty node uses about 82 MB of this limit. In a lower one, it soon refuses every write. */
    private static final long PROCESS_BYTES_MIN = 96L << 20;

    private static final String UNITS = "such as 512mb, 512Mi, 1GiB or 1.5gb. The units kb, mb, gb, tb, Ki, Mi, Gi, Ti and KiB to TiB are "
            + "powers of 1024, and k, m, g, t are powers of 1000. A number without a unit means bytes";
    private static final String PREFIXES = "kmgt";
    private static final Pattern WITH_UNIT = Pattern.compile("(\\d{1,20}|\\d{0,20}\\.\\d{1,20}) ?([" + PREFIXES + "])(i?b?)");

    private final WholeNumber bytes = WholeNumber.bytes(0, WholeNumber.UNBOUNDED);

    MemorySize() {}

    /**
     * Refuses a limit in which no process of a node can run, now and at each CONFIG SET. Call this before the parts of the node listen to
     * the setting. A node inside another program pays for no JVM, so it has no minimum.
     */
    public static void requireRoomForProcess(Configuration configuration) throws BadValueException {
        LongSetting limit = configuration.number("memory-limit");
        ChangeListener check = () -> {
            if (limit.value() > 0 && limit.value() < PROCESS_BYTES_MIN) {
                throw new BadValueException("memory-limit is " + limit.value() + " bytes, but a node needs at least "
                        + NumberText.bytesInUnits(PROCESS_BYTES_MIN) + ". Write a size with a unit, " + UNITS);
            }
        };
        check.changed();
        limit.onChange(check);
    }

    @Override
    public String parse(List<String> words, String current) throws BadValueException {
        String text = Latin1.lower(String.join(" ", words)).strip();
        Matcher size = WITH_UNIT.matcher(text);
        if (size.matches()) {
            BigDecimal unit = BigDecimal.valueOf(size.group(3).isEmpty() ? 1000 : 1024).pow(PREFIXES.indexOf(size.group(2)) + 1);
            // rounding down could give 0, which lifts the limit
            return new BigDecimal(size.group(1)).multiply(unit).setScale(0, RoundingMode.CEILING).min(BigDecimal.valueOf(Long.MAX_VALUE))
                    .toPlainString();
        }
        if (words.isEmpty() || !new NumberText(text).readBytes()) {
            throw new BadValueException("argument must be a memory value, " + UNITS);
        }
        return bytes.parse(List.of(text), current);
    }

    @Override
    public boolean takesManyWords() {
        return true;
    }

    @Override
    public List<String> words(String value) {
        return List.of(value);
    }

    @Override
    public long number(String value) {
        return bytes.number(value);
    }

    @Override
    public List<RewriteLine> rewrite(Directive directive, String value) {
        return bytes.rewrite(directive, value);
    }

    @Override
    public String shape() {
        return "0, or at least " + NumberText.bytesInUnits(PROCESS_BYTES_MIN) + "; also as 512Mi, 1GiB or 1.5gb";
    }
}
