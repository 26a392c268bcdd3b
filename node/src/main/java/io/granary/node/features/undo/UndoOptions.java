package io.granary.node.features.undo;

import io.granary.node.dispatch.NodeCall;
import io.granary.slots.command.Errors;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * The options of UNDO FLUSHALL.
 *
 * @param moved whether keys of slots that belong to other nodes now go to these nodes
 * @param replace whether a flushed value overwrites a key that exists again
 * @param prefix put in front of the name of a key that exists again; null if its flushed value is not copied
 * @param withLabels whether the copy of a time series keeps its labels
 */
record UndoOptions(boolean moved, boolean replace, @Nullable MemorySegment prefix, boolean withLabels) {

    static final String SYNTAX = "[MOVED] [REPLACE] [PREFIX prefix:string] [WITHLABELS]";

    private static final int FIRST = 2;
    private static final int PREFIX_BYTES_MAX = 1024;

    static UndoOptions of(NodeCall call) {
        boolean moved = false;
        boolean replace = false;
        boolean withLabels = false;
        MemorySegment prefix = null;
        int next = FIRST;
        while (next < call.argc()) {
            int option = next++;
            if (call.is(option, "MOVED")) {
                moved = true;
            } else if (call.is(option, "REPLACE")) {
                replace = true;
            } else if (call.is(option, "WITHLABELS")) {
                withLabels = true;
            } else if (call.is(option, "PREFIX") && next < call.argc()) {
                prefix = prefix(call, next++);
            } else {
                throw Errors.SYNTAX;
            }
        }
        if (prefix == null ? withLabels : replace) {
            throw Errors.err(prefix == null ? "WITHLABELS needs PREFIX" : "REPLACE and PREFIX cannot be combined");
        }
        return new UndoOptions(moved, replace, prefix, withLabels);
    }

    private static MemorySegment prefix(NodeCall call, int argument) {
        int length = call.request().length(argument);
        if (length == 0 || length > PREFIX_BYTES_MAX) {
            throw Errors.err("the prefix must have 1 to " + PREFIX_BYTES_MAX + " bytes");
        }
        return MemorySegment.ofArray(call.request().toBytes(argument));
    }
}
