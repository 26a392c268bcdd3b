package io.granary.node.replay;

import java.util.Arrays;

/** Consecutive requests of a stream: where each begins, its command, and its {@linkplain SlotWrites#classify class}. */
final class StreamIndex {

    private int[] starts = {0};
    private int[] classes = {};
    private int[] commands = {};
    private int count;

    /** Forgets all requests. The next one begins at this position. */
    void begin(int position) {
        count = 0;
        starts[0] = position;
    }

    /** @param command the index of the command in its table */
    void add(int end, int command, int itsClass) {
        ensureCapacity(1);
        classes[count] = itsClass;
        commands[count] = command;
        starts[++count] = end;
    }

    /** Adds requests that begin where these end. */
    void addAll(StreamIndex next) {
        ensureCapacity(next.count);
        System.arraycopy(next.starts, 1, starts, count + 1, next.count);
        System.arraycopy(next.classes, 0, classes, count, next.count);
        System.arraycopy(next.commands, 0, commands, count, next.count);
        count += next.count;
    }

    private void ensureCapacity(int more) {
        if (count + more > classes.length) {
            int size = Math.max(count + more, 2 * count);
            starts = Arrays.copyOf(starts, size + 1);
            classes = Arrays.copyOf(classes, size);
            commands = Arrays.copyOf(commands, size);
        }
    }

    int count() {
        return count;
    }

    /** Where a request begins, and the one before it ends. */
    int start(int request) {
        return starts[request];
    }

    int end() {
        return starts[count];
    }

    int command(int request) {
        return commands[request];
    }

    /** The index after the complete usual unit that begins with a request; else the index of this request. */
    int endOfUnit(int first) {
        int end = first < count ? SlotWrites.endOfUnit(classes, first, count) : first;
        return end > count ? first : end;
    }

    /** The slot of the usual unit to which a request belongs. */
    int slot(int request) {
        return SlotWrites.slotOfUnit(classes, classes[request] == SlotWrites.EXEC ? request - 1 : request);
    }
}
