package io.granary.node.acl;

import io.granary.node.acl.Denial.Reason;
import io.granary.node.config.Latin1;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The latest denials, newest first, and the number of denials for each reason. If a denial equals a recent one, only the count
 * of that entry increases, so a client that tries again and again does not push out other entries.
 */
public final class AclLog {

    private static final int COMPARED = 10;
    private static final long SAME_MS_MAX = 60_000;
    private static final int USER_LENGTH_MAX = 1024;

    /** Where a request was denied. */
    public enum Context {
        TOPLEVEL, MULTI, LUA;

        /** As ACL LOG shows it. */
        public String text() {
            return Latin1.lower(name());
        }
    }

    /** A denial: the reason, the denied object and the user. */
    public record Event(Reason reason, Context context, String object, String user) {

        public Event {
            user = user.substring(0, Math.min(user.length(), USER_LENGTH_MAX));
        }
    }

    /**
     * An entry for equal denials.
     *
     * @param client the client of the latest denial, as CLIENT LIST shows it
     */
    public record Entry(long id, Event event, long count, String client, long createdMs, long updatedMs) {}

    private final LongSupplier lengthMax;
    private final Deque<Entry> entries = new ArrayDeque<>();
    /** By the ordinals of the reasons. */
    private final LongAdder[] counts = new LongAdder[Reason.values().length];
    private long nextId;

    /** @param lengthMax {@code acllog-max-len} */
    public AclLog(LongSupplier lengthMax) {
        this.lengthMax = lengthMax;
        Arrays.setAll(counts, _ -> new LongAdder());
    }

    public synchronized void add(Event event, String client, long nowMs) {
        counts[event.reason().ordinal()].increment();
        if (lengthMax.getAsLong() > 0) {
            Entry same = removeSame(event, nowMs);
            entries.addFirst(same == null ? new Entry(nextId++, event, 1, client, nowMs, nowMs)
                    : new Entry(same.id, event, same.count + 1, client, same.createdMs, nowMs));
        }
        while (entries.size() > lengthMax.getAsLong()) {
            entries.removeLast();
        }
    }

    private @Nullable Entry removeSame(Event event, long nowMs) {
        Iterator<Entry> newest = entries.iterator();
        for (int i = 0; i < COMPARED && newest.hasNext(); i++) {
            Entry entry = newest.next();
            if (entry.event.equals(event) && Math.abs(nowMs - entry.updatedMs) <= SAME_MS_MAX) {
                newest.remove();
                return entry;
            }
        }
        return null;
    }

    /** The newest entries, at most {@code max}. */
    public synchronized List<Entry> newest(long max) {
        return entries.stream().limit(Math.max(0, max)).toList();
    }

    public synchronized void clear() {
        entries.clear();
    }

    /** How often there was a denial for this reason. */
    public long denials(Reason reason) {
        return counts[reason.ordinal()].sum();
    }
}
