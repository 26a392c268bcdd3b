package io.granary.node.endurance.history;

import io.granary.node.endurance.history.Anomaly.Kind;
import io.granary.node.endurance.history.Operation.Outcome;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Checks the accesses to the versions of one key. The method is that of Gibbons and Korach, "Testing shared memories", 1997.
 *
 * <ol>
 *   <li>An operation with an unknown outcome has run if its version was read. Otherwise it is left out, which can contradict nothing.
 *   <li>Versions form <em>chains</em>. A chain begins with the empty key or with a write that has read nothing. Each further version has
 *       replaced the one before it. So the order in a chain is fixed: a writer, its readers, the next writer. No operation may have ended
 *       before an earlier one in this order has started.
 *   <li>Chains cannot interleave. Chain A comes before chain B if an operation of A has ended before one of B has started. If these
 *       constraints have a cycle, they have one of two chains, because they compare intervals.
 * </ol>
 */
final class Versions {

    /**
     * What an operation has done if it has run.
     *
     * @param read null if it has not read the key
     * @param wrote null if it has not changed the key
     */
    record Access(Operation operation, String read, String wrote) {}

    private final List<Access> chainStarts = new ArrayList<>();
    /** The operations that have read a version and left it. */
    private final Map<String, List<Operation>> readers = new HashMap<>();
    /** The access that has replaced a version. */
    private final Map<String, Access> successors = new HashMap<>();

    private Versions() {}

    static Optional<Anomaly> check(List<Access> accesses) {
        Versions versions = new Versions();
        return versions.link(accesses).or(versions::checkChains);
    }

    /** Finds the accesses that have run, and notes each at the version that it has read. */
    private Optional<Anomaly> link(List<Access> accesses) {
        Map<String, Access> writers = new HashMap<>();
        accesses.stream().filter(access -> access.wrote() != null).forEach(access -> writers.put(access.wrote(), access));
        List<Access> ran = new ArrayList<>(accesses.stream().filter(access -> access.operation().outcome() == Outcome.DONE).toList());
        Set<String> seen = new HashSet<>(Set.of(Action.NO_VALUE));
        for (int i = 0; i < ran.size(); i++) {
            Access access = ran.get(i);
            if (access.read() == null) {
                chainStarts.add(access);
                continue;
            }
            if (seen.add(access.read())) {
                Access writer = writers.get(access.read());
                if (writer == null) {
                    return Optional.of(new Anomaly(Kind.NEVER_WRITTEN, access.operation()));
                } else if (writer.operation().outcome() == Outcome.REFUSED) {
                    return Optional.of(new Anomaly(Kind.REFUSED_BUT_RAN, writer.operation(), access.operation()));
                } else if (writer.operation().outcome() == Outcome.UNKNOWN) {
                    ran.add(writer);
                }
            }
            if (access.wrote() == null) {
                readers.computeIfAbsent(access.read(), _ -> new ArrayList<>()).add(access.operation());
                continue;
            }
            Access rival = successors.put(access.read(), access);
            if (rival != null) {
                return Optional.of(new Anomaly(Kind.REPLACED_TWICE, rival.operation(), access.operation()));
            }
        }
        return Optional.empty();
    }

    private Optional<Anomaly> checkChains() {
        Chain first = new Chain();
        List<Chain> later = new ArrayList<>();
        Optional<Anomaly> found = follow(Action.NO_VALUE, first);
        for (Access start : chainStarts) {
            Chain chain = new Chain();
            later.add(chain);
            found = found.or(() -> chain.addWriter(start.operation())).or(() -> follow(start.wrote(), chain));
        }
        return found.or(this::circle).or(() -> beforeFirst(first, later)).or(() -> interleaved(later));
    }

    /** Adds the readers of a version to a chain, and all later versions. Removes these from {@link #successors}. */
    private Optional<Anomaly> follow(String from, Chain chain) {
        String version = from;
        while (true) {
            Optional<Anomaly> found = chain.addReaders(readers.getOrDefault(version, List.of()));
            Access next = successors.remove(version);
            if (found.isPresent() || next == null) {
                return found;
            }
            found = chain.addWriter(next.operation());
            if (found.isPresent()) {
                return found;
            }
            version = next.wrote();
        }
    }

    /** The versions that no chain has reached have replaced each other. */
    private Optional<Anomaly> circle() {
        return successors.isEmpty() ? Optional.empty()
                : Optional.of(new Anomaly(Kind.FUTURE_VALUE, successors.values().stream().map(Access::operation).toList()));
    }

    /** No chain can come before that of the empty key. */
    private static Optional<Anomaly> beforeFirst(Chain first, List<Chain> later) {
        return later.stream().filter(chain -> first.lastStarted != null && chain.precedes(first)).findFirst()
                .map(chain -> new Anomaly(Kind.STALE_VALUE, chain.firstEnded, first.lastStarted));
    }

    /** Looks for two chains that must come before each other. */
    private static Optional<Anomaly> interleaved(List<Chain> chains) {
        // for each time, of all chains with an operation that has ended by then, the one with the latest start
        NavigableMap<Long, Chain> longest = new TreeMap<>();
        Chain longestSoFar = null;
        for (Chain chain : chains.stream().sorted(Comparator.comparingLong(each -> each.firstEnded.deadline())).toList()) {
            Map.Entry<Long, Chain> earlier = longest.lowerEntry(chain.lastStarted.start());
            if (earlier != null && chain.precedes(earlier.getValue())) {
                Chain other = earlier.getValue();
                return Optional.of(new Anomaly(Kind.STALE_VALUE, other.firstEnded, other.lastStarted, chain.firstEnded, chain.lastStarted));
            }
            if (longestSoFar == null || chain.lastStarted.start() > longestSoFar.lastStarted.start()) {
                longestSoFar = chain;
            }
            longest.put(chain.firstEnded.deadline(), longestSoFar);
        }
        return Optional.empty();
    }

    /** The two operations that decide where a chain can lie in time. Both are null while the chain is empty. */
    private static final class Chain {

        private Operation firstEnded;
        private Operation lastStarted;
        private boolean lastStartedWrites;

        boolean precedes(Chain other) {
            return firstEnded.deadline() < other.lastStarted.start();
        }

        Optional<Anomaly> addWriter(Operation writer) {
            return add(List.of(writer), true);
        }

        Optional<Anomaly> addReaders(List<Operation> ofOneVersion) {
            return add(ofOneVersion, false);
        }

        /** Adds operations that come after all earlier ones, in any order among themselves. */
        private Optional<Anomaly> add(List<Operation> operations, boolean write) {
            for (Operation operation : operations) {
                if (lastStarted != null && operation.deadline() < lastStarted.start()) {
                    return Optional.of(new Anomaly(lastStartedWrites ? Kind.FUTURE_VALUE : Kind.STALE_VALUE, operation, lastStarted));
                }
            }
            for (Operation operation : operations) {
                if (firstEnded == null || operation.deadline() < firstEnded.deadline()) {
                    firstEnded = operation;
                }
                if (lastStarted == null || operation.start() > lastStarted.start()) {
                    lastStarted = operation;
                    lastStartedWrites = write;
                }
            }
            return Optional.empty();
        }
    }
}
