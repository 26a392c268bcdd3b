package io.granary.modules.search.index;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The key that has changed last. Which of its fields have changed is only known after the change, so it waits here until another key
 * changes.
 */
final class LatestChange {

    private FullReads fullReads = FullReads.of(List.of());
    /** Null if there is none. */
    private @Nullable String key;
    /** Whether the key must be read in full because of its latest change. */
    private boolean latestInFull;
    /** Whether it must be read in full because of a change right before. */
    private boolean formerInFull;
    /** The latest event and field of which the indexes need only numbers; null if there is none. */
    private @Nullable String numberEvent;
    private byte @Nullable [] numberField;

    /** Sets which changes make the indexes read a key in full. */
    void fullReads(FullReads ofPresentIndexes) {
        fullReads = ofPresentIndexes;
        numberField = null;
    }

    boolean isOf(String name) {
        return name.equals(key);
    }

    /** Another key has changed. The former one was taken out. */
    void begin(String name) {
        key = name;
        formerInFull = false;
        latestInFull = true;
    }

    /** The same key has changed again. */
    void repeat() {
        formerInFull |= latestInFull;
        latestInFull = true;
    }

    /** Says which fields the change concerns. */
    void fieldsChanged(String event, List<byte[]> fields) {
        // most clients change the same field again and again
        boolean isKnown = fields.size() == 1 && event.equals(numberEvent) && Arrays.equals(fields.getFirst(), numberField);
        if (isKnown || !fullReads.need(event, fields)) {
            latestInFull = false;
            numberEvent = event;
            numberField = fields.size() == 1 ? fields.getFirst() : null;
        }
    }

    /** Whether the key must be read in full. Otherwise, only numbers have changed. */
    boolean isInFull() {
        return latestInFull || formerInFull;
    }

    /** Takes the key out; null if there is none. */
    @Nullable String take() {
        String taken = key;
        key = null;
        return taken;
    }
}
