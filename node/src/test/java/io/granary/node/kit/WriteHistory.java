package io.granary.node.kit;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The outcomes of a test's writes, and the checker that compares them with the stored data. An acknowledged write must have run exactly
 * once, an uncertain one at most once, and any other one never. Each check returns the violations. Thread-safe.
 *
 * @param <W> identifies a write, such as its key or its number
 */
public final class WriteHistory<W> {
    private final List<Entry<W>> entries = new ArrayList<>();
    private int count;

    private sealed interface Entry<W> {
        W write();
    }

    private record Uncertain<W>(W write) implements Entry<W> {}

    /** An acknowledged write. The server and the times are null and 0 if the client gave none. */
    public record Ack<W>(W write, @Nullable Object server, long sentNanos, long nanos) implements Entry<W> {}

    /** Looks a write up in the stored data. */
    public interface Probe<W, E extends Exception> {
        boolean finds(W write) throws E;
    }

    public void acknowledge(W write) {
        add(new Ack<>(write, null, 0, 0));
    }

    public void acknowledge(W write, Object server, long sentNanos, long nanos) {
        add(new Ack<>(write, server, sentNanos, nanos));
    }

    /** Records a write that may have run, but was not acknowledged. */
    public void uncertain(W write) {
        add(new Uncertain<>(write));
    }

    private synchronized void add(Entry<W> entry) {
        entries.add(entry);
        count += entry instanceof Ack ? 1 : 0;
    }

    /** The number of acknowledged writes. */
    public synchronized int count() {
        return count;
    }

    /** A snapshot, in the order of the acknowledgements. */
    public synchronized List<Ack<W>> acks() {
        return entries.stream().filter(Ack.class::isInstance).map(entry -> (Ack<W>) entry).toList();
    }

    public List<W> acknowledged() {
        return acks().stream().map(Ack::write).toList();
    }

    /** A snapshot in which only some acknowledged writes must survive. The others are uncertain there. */
    public synchronized WriteHistory<W> requiring(Predicate<Ack<W>> required) {
        WriteHistory<W> copy = new WriteHistory<>();
        entries.forEach(entry -> copy.add(entry instanceof Ack<W> ack && required.test(ack) ? ack : new Uncertain<>(entry.write())));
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

    /** Checks a list to which the writes append themselves, in the order of their acknowledgements. */
    public synchronized List<String> checkList(List<W> stored) {
        List<String> violations = new ArrayList<>(checkSet(stored));
        Set<W> unseen = entries.stream().map(Entry::write).collect(Collectors.toCollection(HashSet::new));
        for (W write : stored) {
            if (!unseen.remove(write)) {
                violations.add("EXTRA write " + write);
            }
        }
        List<W> expected = acknowledged();
        if (violations.isEmpty() && !stored.stream().filter(new HashSet<>(expected)::contains).toList().equals(expected)) {
            violations.add("REORDERED " + expected + " to " + stored);
        }
        return violations;
    }

    /** Checks a counter that each write increments. */
    public synchronized List<String> checkCounter(long stored) {
        return stored >= count && stored <= entries.size() ? List.of()
                : List.of("%s increments: %d, not %d to %d".formatted(stored < count ? "LOST" : "EXTRA", stored, count, entries.size()));
    }

    /** Checks a value that each write of one client replaces. It is null if the key does not exist. */
    public synchronized List<String> checkRegister(@Nullable W stored) {
        for (Entry<W> entry : entries.reversed()) {
            if (entry.write().equals(stored)) {
                return List.of();
            } else if (entry instanceof Ack) {
                return List.of("LOST write " + entry.write() + ": the value is " + stored);
            }
        }
        return stored == null ? List.of() : List.of("EXTRA write " + stored);
    }
}
