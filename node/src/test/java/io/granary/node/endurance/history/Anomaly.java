package io.granary.node.endurance.history;

import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/** A few operations on one key that contradict each other, in the order of their starts. */
public record Anomaly(Kind kind, List<Operation> operations) {

    public Anomaly {
        operations = operations.stream().distinct().sorted(Comparator.comparingLong(Operation::start)).toList();
    }

    Anomaly(Kind kind, Operation... operations) {
        this(kind, List.of(operations));
    }

    /** How the operations contradict each other. */
    public enum Kind {
        STALE_VALUE("an operation shows a value that had been replaced: the read is stale, or the newer value is lost"),
        FUTURE_VALUE("an operation shows the effect of one that cannot have run before it"),
        REPLACED_TWICE("two operations have replaced the same value, so one of them is lost"),
        NEVER_WRITTEN("no operation can have written what this one shows, unless one has run twice or in part"),
        REFUSED_BUT_RAN("an error has said that an operation has not run, but its effect is there"),
        ELEMENT_MOVED("one element is at two positions: it was appended twice, or an earlier one is lost"),
        POSITION_TAKEN_TWICE("two appends or increments have the same position, so one of them is lost");

        private final String meaning;

        Kind(String meaning) {
            this.meaning = meaning;
        }
    }

    public String key() {
        return operations.getFirst().key();
    }

    @Override
    public String toString() {
        return key() + ": " + kind.meaning + operations.stream().map(operation -> "\n    " + operation).collect(Collectors.joining());
    }
}
