package io.granary.node.kit;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The outcomes of a test's writes, and the checker that compares them with the stored data. An acknowledged write must have run exactly
 * once, an uncertain one at most once, and any other one never. Each check returns the violations. Thread-safe.
 *
 * @param <W> identifies a write, such as its key or its number
 */
public final class WriteHistory<W> {
    /** The writes that may have run, in the order of their outcomes. An uncertain write has no value. */
    private final SequencedMap<W, @Nullable Ack<W>> writes = new LinkedHashMap<>();
    private int count;

    /**
     * An acknowledged write. The details are empty or 0 if the client gave none.
     *
     * @param triedNanos the client's first attempt after its previous acknowledged write
     */
    public record Ack<W>(W write, Object server, String reply, long triedNanos, long sentNanos, long nanos) {}

    /** Looks a write up in the stored data. */
    public interface Probe<W, E extends Exception> {
        boolean finds(W write) throws E;
    }

    /** Records a write that may run from now on. It is uncertain until it is acknowledged or refused. */
    public synchronized void send(W write) {
        writes.putIfAbsent(write, null);
    }

    /** Records that an uncertain write has certainly not run. */
    public synchronized void refuse(W write) {
        writes.remove(write, null);
    }

    public void acknowledge(W write) {
        add(write, new Ack<>(write, "", "", 0, 0, 0));
    }

    synchronized void add(W write, @Nullable Ack<W> ack) {
        if (writes.putLast(write, ack) == null && ack != null) {
            count++;
        }
    }

    /** The number of acknowledged writes. */
    public synchronized int count() {
        return count;
    }

    /** A snapshot, in the order of the acknowledgements. */
    public synchronized List<Ack<W>> acks() {
        return writes.values().stream().filter(Objects::nonNull).toList();
    }

    public List<W> acknowledged() {
        return acks().stream().map(Ack::write).toList();
    }

    /** A snapshot in which only some acknowledged writes must survive. The others are uncertain there. */
    public synchronized WriteHistory<W> requiring(Predicate<Ack<W>> required) {
        WriteHistory<W> copy = new WriteHistory<>();
        writes.forEach((write, ack) -> copy.add(write, ack != null && required.test(ack) ? ack : null));
        return copy;
    }

    /** A snapshot of some of the writes, such as those to one key. */
    public synchronized WriteHistory<W> only(Predicate<W> selected) {
        WriteHistory<W> copy = new WriteHistory<>();
        writes.keySet().stream().filter(selected).forEach(write -> copy.add(write, writes.get(write)));
        return copy;
    }

    /** The acknowledged writes that the probe does not find. */
    public <E extends Exception> List<W> lost(Probe<W, E> probe) throws E {
        List<W> lost = new ArrayList<>();
        for (W write : acknowledged()) {
            if (!probe.finds(write)) {
                lost.add(write);
            }
        }
        return lost;
    }

    /** Checks only for losses, in data to which each write adds a key or a member. */
    public List<String> checkSet(Collection<W> stored) {
        List<W> lost = lost(new HashSet<>(stored)::contains);
        return lost.isEmpty() ? List.of()
                : List.of("LOST %d of %d acknowledged writes, first %s".formatted(lost.size(), count(), lost.getFirst()));
    }

    /** Checks data that has an element for each execution of a write, in any order. */
    public synchronized List<String> checkExactlyOnce(Collection<W> stored) {
        List<String> violations = new ArrayList<>(checkSet(stored));
        Set<W> unseen = new HashSet<>(writes.keySet());
        for (W write : stored) {
            if (!unseen.remove(write)) {
                violations.add("EXTRA write " + write);
            }
        }
        return violations;
    }

    /** Checks a list to which the writes append themselves, in the order of their acknowledgements. */
    public synchronized List<String> checkList(List<W> stored) {
        List<String> violations = checkExactlyOnce(stored);
        List<W> expected = acknowledged();
        if (violations.isEmpty() && !stored.stream().filter(new HashSet<>(expected)::contains).toList().equals(expected)) {
            violations.add("REORDERED " + expected + " to " + stored);
        }
        return violations;
    }

    /** Checks a counter that each write increments. */
    public synchronized List<String> checkCounter(long stored) {
        return stored >= count && stored <= writes.size() ? List.of()
                : List.of("%s increments: %d, not %d to %d".formatted(stored < count ? "LOST" : "EXTRA", stored, count, writes.size()));
    }

    /** Checks a value that each write of one client replaces. It is null if the key does not exist. */
    public synchronized List<String> checkRegister(@Nullable W stored) {
        for (W write : writes.sequencedKeySet().reversed()) {
            if (write.equals(stored)) {
                return List.of();
            } else if (writes.get(write) != null) {
                return List.of("LOST write " + write + ": the value is " + stored);
            }
        }
        return stored == null ? List.of() : List.of("EXTRA write " + stored);
    }
}
