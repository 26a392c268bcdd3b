package io.granary.node.replay;

import io.granary.resp.Request;
import io.granary.slots.command.Command;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/** Follows the stream of a primary. It tells whether the stream must still be applied, and learns what was applied. */
public interface StreamFollower {

    /** Whether the stream must still be applied. The caller holds a lock, so the role of this node cannot change meanwhile. */
    boolean current();

    /**
     * Reports that a unit was applied: a request, or all requests from MULTI to EXEC. No other thread has held all locks since.
     *
     * @param database the database that the stream has selected
     */
    void applied(MemorySegment bytes, long from, long length, int database);

    /** Reports that the data have changes that the offset does not describe. No other thread has held all locks since. */
    default void diverged() { }

    /** Whether a request is a message to this follower, not a command to run. */
    boolean asks(Request request);

    /**
     * Handles a message of the other node. All earlier requests are applied, and no lock is held. Returns the number of changes
     * that this has made to the data.
     */
    long asked(Request request) throws StreamException;

    /**
     * Whether the stream may contain such a request.
     *
     * @param slot the slot of the keys; negative without keys
     */
    default boolean admits(Command<?> command, int slot) {
        return true;
    }

    /** Whether {@link #applied} may report many units at once, and no write to a slot needs {@link #asks} or {@link #admits}. */
    default boolean takesRows() {
        return false;
    }

    /** Whether the stream may remove all keys of slots at once. */
    default boolean trimsSlots() {
        return false;
    }

    /** Whether the stream may select a database that this node does not have, as long as it changes nothing there. */
    default boolean mayLeaveDatabases() {
        return false;
    }

    /** Reports that a request has failed. The stream ends there if the data may differ now. */
    void erred(String command, String error);

    /** Whether the stream goes on although a write has failed. {@code write} names the command and its key. */
    default boolean skipsFailed(String write) {
        return false;
    }

    /**
     * Reports that this node does not know a request, so the stream ends before it. {@code command} is null if the name is
     * unknown.
     */
    default void refused(@Nullable String command, String error) { }

    /** Reports that this node has left out the definition of a search index, because it has no such indexes. */
    default void leftOut(String definition) { }

    /** Whether the requests are a snapshot in the form of commands. */
    default boolean readsSnapshot() {
        return false;
    }

    /** Gets a line for the log about a key that an earlier release has misplaced. */
    default void warn(String line) { }
}
