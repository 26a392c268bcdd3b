package io.granary.node.snapshot;

import io.granary.persistence.rdb.RdbException;
import io.granary.slots.keyspace.DatabaseNumbers;
import java.util.function.Consumer;

/**
 * The damaged values that a load has met. The load reads on to the checksum, which tells them from a damaged file. Only then does it refuse
 * them, unless the operator has given them up. For all threads of the load.
 */
public final class SkippedValues {

    /** The directive with which the operator gives the values up. */
    public static final String DIRECTIVE = "skip-damaged-values";
    public static final String ADVICE = "To load all the rest, start the node with --" + DIRECTIVE + " yes";

    private final DatabaseNumbers numbers;
    private final Consumer<String> warnings;
    private long count;
    private String first = "";
    private long firstPosition;

    SkippedValues(DatabaseNumbers numbers, Consumer<String> warnings) {
        this.numbers = numbers;
        this.warnings = warnings;
    }

    synchronized void add(int database, String shownKey, String reason, long position) {
        String text = "the key " + shownKey + " in " + numbers.text(database) + " (" + reason + ")";
        warnings.accept("Cannot load " + text);
        if (count++ == 0) {
            first = text;
            firstPosition = position;
        }
    }

    synchronized long count() {
        return count;
    }

    synchronized void requireNone() throws RdbException {
        if (count > 0) {
            throw new RdbException((count == 1 ? "1 value is" : count + " values are") + " damaged. " + ADVICE + ". The first is that of "
                    + first, firstPosition);
        }
    }
}
