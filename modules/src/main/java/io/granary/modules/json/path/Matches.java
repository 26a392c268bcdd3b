package io.granary.modules.json.path;

import io.granary.modules.json.document.Document;
import io.granary.modules.json.document.DocumentEditor;
import io.granary.slots.command.HeapRoom;
import java.util.Arrays;

/**
 * The values that a path has selected in a document, in the order of the path, and the arrays and objects around them.
 *
 * <p>Commands change several values of one document from the last to the first. A change moves only what lies after it, and what
 * lies in a container whose header grows. Therefore {@link #select} finds a value by its distances from the beginnings of the
 * contents around it: these do not change.
 */
public final class Matches {

    /** No array or object lies around the root. */
    static final int NONE = -1;

    private static final int INITIAL = 2;
    private static final int ENTRY_BYTES = 2 * Long.BYTES + Integer.BYTES;
    private static final long INDEX = 0x7FFFFFFFL;
    private static final int INDEX_BITS = 31;

    private long[] values = new long[INITIAL];

    /** Where the elements begin: a member begins with its name, an element with its value. */
    private long[] starts = new long[INITIAL];

    private int[] parents = new int[INITIAL];
    private int size;

    // The containers: where they and their contents begin, and in which other ones they lie.
    private long[] containers = new long[INITIAL];
    private long[] contents = new long[INITIAL];
    private int[] containerParents = new int[INITIAL];
    private int containerCount;

    private boolean differs;

    // The place of the value that was selected last.
    private long start;
    private long value;

    public int size() {
        return size;
    }

    public boolean isEmpty() {
        return size == 0;
    }

    /** The position of a value before any change. */
    public long value(int match) {
        return values[match];
    }

    void differFromOldReleases(boolean whether) {
        differs = whether;
    }

    /** Whether replicas may select other values: those of old releases, or those with a smaller heap. */
    public boolean differFromOldReleases() {
        return differs;
    }

    /**
     * Whether a value lies in an array that no command can change in place.
     *
     * @param contents whether the contents of selected arrays count, too
     */
    public boolean haveShortNumbers(Document document, boolean contents) {
        for (int i = 0; i < size; i++) {
            if (document.isShort(values[i]) || (contents && document.hasShortNumbers(values[i]))) {
                return true;
            }
        }
        return false;
    }

    /** The number of arrays and objects around a value. */
    public int depth(int match) {
        int depth = 0;
        for (int i = parents[match]; i != NONE; i = containerParents[i]) {
            depth++;
        }
        return depth;
    }

    /** The positions of all values. */
    public long[] values() {
        return Arrays.copyOf(values, size);
    }

    void add(long at, long itsValue, int parent) {
        if (size == values.length) {
            requireRoom(size);
            values = Arrays.copyOf(values, 2 * size);
            starts = Arrays.copyOf(starts, 2 * size);
            parents = Arrays.copyOf(parents, 2 * size);
        }
        starts[size] = at;
        values[size] = itsValue;
        parents[size++] = parent;
    }

    int addContainer(long position, long itsContents, int parent) {
        if (containerCount == containers.length) {
            requireRoom(containerCount);
            containers = Arrays.copyOf(containers, 2 * containerCount);
            contents = Arrays.copyOf(contents, 2 * containerCount);
            containerParents = Arrays.copyOf(containerParents, 2 * containerCount);
        }
        containers[containerCount] = position;
        contents[containerCount] = itsContents;
        containerParents[containerCount] = parent;
        return containerCount++;
    }

    /** Requires room before arrays of this length are doubled. Replicas never need to ask: see {@link #differFromOldReleases()}. */
    private static void requireRoom(int length) {
        if (length > PathSearch.VISITS_OF_ANY_NODE) {
            HeapRoom.require(2L * length * ENTRY_BYTES);
        }
    }

    // -- changes

    /** The matches from the last position in the document to the first. So a container comes after its contents. */
    public int[] fromTheEnd() {
        long[] order = new long[size];
        for (int i = 0; i < size; i++) {
            order[i] = values[i] << INDEX_BITS | i;
        }
        Arrays.sort(order);
        int[] matches = new int[size];
        for (int i = 0; i < size; i++) {
            matches[i] = (int) (order[size - 1 - i] & INDEX);
        }
        return matches;
    }

    /** As {@link #fromTheEnd}, without repetitions and without the values that lie within another selected value. */
    public int[] outermostFromTheEnd() {
        int[] all = fromTheEnd();
        int kept = all.length;
        long last = -1;
        for (int i = all.length - 1; i >= 0; i--) {
            if (last < 0 || (values[all[i]] != last && !isWithin(all[i], last))) {
                last = values[all[i]];
                all[--kept] = all[i];
            }
        }
        return Arrays.copyOfRange(all, kept, all.length);
    }

    private boolean isWithin(int match, long container) {
        for (int i = parents[match]; i != NONE; i = containerParents[i]) {
            if (containers[i] == container) {
                return true;
            }
        }
        return false;
    }

    /** Selects a value for a change. The editor enters the containers around it. */
    public void select(int match, DocumentEditor editor) {
        editor.leaveAll();
        long from = enter(parents[match], editor);
        long before = parents[match] == NONE ? 0 : contents[parents[match]];
        start = from + starts[match] - before;
        value = from + values[match] - before;
    }

    /** Enters a container and all around it. Returns where its contents begin now. */
    private long enter(int container, DocumentEditor editor) {
        if (container == NONE) {
            return 0;
        }
        int parent = containerParents[container];
        long from = enter(parent, editor);
        long at = from + containers[container] - (parent == NONE ? 0 : contents[parent]);
        editor.enter(at);
        return editor.document().first(at);
    }

    /** Where the selected element begins: with its name if it is a member. */
    public long start() {
        return start;
    }

    /** Where the selected value begins. */
    public long value() {
        return value;
    }
}
