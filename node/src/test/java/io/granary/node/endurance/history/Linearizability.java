package io.granary.node.endurance.history;

import io.granary.node.endurance.history.Versions.Access;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The checker of histories. It finds an anomaly if and only if the history is not linearizable, in a time of n log n.
 *
 * <p>A history is linearizable if the history of each key is (Herlihy and Wing, 1990). The values of a key are unique, so each operation
 * tells which version it has read and which it has written. {@link Versions} checks the order of these versions. {@link Positions} finds
 * the versions of a sequence first.
 */
public final class Linearizability {

    private Linearizability() {}

    /** One anomaly for each key that has any, in the order of the keys. */
    public static List<Anomaly> anomalies(Collection<Operation> history) {
        return history.stream().collect(Collectors.groupingBy(Operation::key, TreeMap::new, Collectors.toList())).values().stream()
                .flatMap(operations -> ofKey(operations).stream()).toList();
    }

    private static Optional<Anomaly> ofKey(List<Operation> operations) {
        List<Access> ofRegister = new ArrayList<>();
        Set<String> written = new HashSet<>(Set.of(Action.NO_VALUE));
        for (Operation operation : operations) {
            switch (operation.action()) {
                case Action.Read(String value) -> ofRegister.add(new Access(operation, value, null));
                case Action.Write(String value) -> ofRegister.add(new Access(operation, null, unique(value, written)));
                case Action.Swap(String before, String after) -> ofRegister.add(new Access(operation, before, unique(after, written)));
                case Action.Append(String element, long _) -> unique(element, written);
                case Action.ReadLength _, Action.ReadElements _ -> { }
            }
        }
        if (ofRegister.isEmpty()) {
            return Positions.check(operations);
        }
        if (ofRegister.size() < operations.size()) {
            throw new IllegalArgumentException(operations.getFirst().key() + " is used as a register and as a sequence");
        }
        return Versions.check(ofRegister);
    }

    private static String unique(String value, Set<String> written) {
        if (!written.add(value)) {
            throw new IllegalArgumentException("the value '" + value + "' is not unique");
        }
        return value;
    }
}
