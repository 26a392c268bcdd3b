package io.granary.modules.search.rows;

import io.granary.slots.command.CommandException;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The open cursors of an index. The caller holds the slot's lock. */
public final class Cursors implements AutoCloseable {

    public static final int COUNT_MAX = 128;

    /** A cursor that waits for its client. */
    private record Idle(Cursor cursor, long deadlineMs) {}

    /** A part of a result is ready long before. */
    private static final long READING_MAX_MS = 60_000;

    private final Map<Long, Idle> cursors = new HashMap<>();
    private long readUntilMs = -1;

    /** Whether no cursor is open, also none that a client reads at the moment. */
    public boolean areClosed(long nowMs) {
        expire(nowMs);
        return cursors.isEmpty() && nowMs > readUntilMs;
    }

    /** The number of open cursors. */
    public int count() {
        return cursors.size();
    }

    /** Makes sure that there is room for another cursor. */
    public void requireRoom(long nowMs) {
        expire(nowMs);
        if (cursors.size() >= COUNT_MAX) {
            throw new CommandException("INDEX_CURSOR_LIMIT of " + COUNT_MAX + " has been reached for an index");
        }
    }

    /** Keeps a cursor under a new identifier, which is not 0. */
    public long add(Cursor cursor, long nowMs, RandomGenerator random) {
        long id = random.nextInt(1, Integer.MAX_VALUE);
        while (cursors.containsKey(id)) {
            id = random.nextInt(1, Integer.MAX_VALUE);
        }
        put(id, cursor, nowMs);
        return id;
    }

    /** Keeps a cursor again after a part was read. */
    public void put(long id, Cursor cursor, long nowMs) {
        cursors.put(id, new Idle(cursor, nowMs + cursor.idleMaxMs()));
    }

    /** Takes a cursor out; null if there is none with this identifier. */
    public @Nullable Cursor take(long id, long nowMs) {
        expire(nowMs);
        Idle taken = cursors.remove(id);
        if (taken == null) {
            return null;
        }
        readUntilMs = nowMs + READING_MAX_MS;
        return taken.cursor;
    }

    /** Deletes the cursors that were not used for too long. */
    private void expire(long nowMs) {
        for (Iterator<Idle> each = cursors.values().iterator(); each.hasNext(); ) {
            Idle idle = each.next();
            if (idle.deadlineMs < nowMs) {
                idle.cursor.aggregation().close();
                each.remove();
            }
        }
    }

    @Override
    public void close() {
        cursors.values().forEach(each -> each.cursor.aggregation().close());
        cursors.clear();
    }
}
