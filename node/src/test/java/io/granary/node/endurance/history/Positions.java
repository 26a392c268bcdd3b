package io.granary.node.endurance.history;

import io.granary.node.endurance.history.Anomaly.Kind;
import io.granary.node.endurance.history.Operation.Outcome;
import io.granary.node.endurance.history.Versions.Access;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Finds the position of each append in a sequence. Its lengths are then the versions that {@link Versions} checks.
 *
 * <p>An append with an unknown outcome has a position if a reply shows its element. The other ones fill the positions whose elements no
 * reply shows. A lower position has to be filled sooner, so it gets the append that has started first.
 */
final class Positions {

    /** An operation has shown an element at a position, counted from 1. */
    private record Sighting(String element, long position, Operation operation) {}

    private final Map<Long, Sighting> byPosition = new HashMap<>();
    private final Map<String, Sighting> byElement = new HashMap<>();
    /** The appends that have no position yet, by their elements, in the order of their starts. */
    private final Map<String, Operation> unplaced = new LinkedHashMap<>();
    private final List<Access> accesses = new ArrayList<>();

    private Positions() {}

    static Optional<Anomaly> check(List<Operation> operations) {
        Positions positions = new Positions();
        for (Operation operation : operations.stream().sorted(Comparator.comparingLong(Operation::start)).toList()) {
            Optional<Anomaly> found = positions.take(operation);
            if (found.isPresent()) {
                return found;
            }
        }
        return positions.placeSighted().or(() -> {
            positions.fillGaps();
            return Versions.check(positions.accesses);
        });
    }

    private Optional<Anomaly> take(Operation operation) {
        if (operation.action() instanceof Action.Append append) {
            unplaced.put(append.element(), operation);
        }
        if (operation.outcome() != Outcome.DONE) {
            return Optional.empty();
        }
        return switch (operation.action()) {
            case Action.Append(String element, long length) -> note(new Sighting(element, length, operation));
            case Action.ReadLength(long length) -> {
                accesses.add(new Access(operation, version(length), null));
                yield Optional.empty();
            }
            case Action.ReadElements(List<String> elements) -> {
                accesses.add(new Access(operation, version(elements.size()), null));
                Optional<Anomaly> found = Optional.empty();
                for (int i = 0; i < elements.size() && found.isEmpty(); i++) {
                    found = note(new Sighting(elements.get(i), i + 1L, operation));
                }
                yield found;
            }
            case Action.Read _, Action.Write _, Action.Swap _ -> throw new IllegalArgumentException(operation + " needs a register");
        };
    }

    private Optional<Anomaly> note(Sighting sighting) {
        Sighting ofElement = byElement.computeIfAbsent(sighting.element(), _ -> sighting);
        if (ofElement.position() != sighting.position()) {
            return Optional.of(new Anomaly(Kind.ELEMENT_MOVED, ofElement.operation(), sighting.operation()));
        }
        Sighting ofPosition = byPosition.computeIfAbsent(sighting.position(), _ -> sighting);
        if (!ofPosition.element().equals(sighting.element())) {
            return Optional.of(new Anomaly(Kind.POSITION_TAKEN_TWICE, ofPosition.operation(), sighting.operation()));
        }
        return Optional.empty();
    }

    private Optional<Anomaly> placeSighted() {
        for (Sighting sighting : byPosition.values()) {
            Operation append = unplaced.remove(sighting.element());
            if (append == null) {
                return Optional.of(new Anomaly(Kind.NEVER_WRITTEN, sighting.operation()));
            } else if (append.outcome() == Outcome.REFUSED) {
                return Optional.of(new Anomaly(Kind.REFUSED_BUT_RAN, append, sighting.operation()));
            }
            place(append, sighting.position());
        }
        return Optional.empty();
    }

    /** An append that gets a position beyond the greatest length that was seen does no harm: no operation has read its version. */
    private void fillGaps() {
        long position = 0;
        for (Operation append : unplaced.values()) {
            if (append.outcome() == Outcome.UNKNOWN) {
                do {
                    position++;
                } while (byPosition.containsKey(position));
                place(append, position);
            }
        }
    }

    private void place(Operation append, long position) {
        accesses.add(new Access(append, version(position - 1), version(position)));
    }

    private static String version(long length) {
        return length == 0 ? Action.NO_VALUE : Long.toString(length);
    }
}
