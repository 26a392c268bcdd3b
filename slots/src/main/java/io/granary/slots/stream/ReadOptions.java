package io.granary.slots.stream;

import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.KeyFlag;
import io.granary.slots.command.KeyOption;
import io.granary.slots.command.KeyVisitor;
import io.granary.slots.command.SlotCall;
import java.util.List;

/**
 * The options of XREAD and XREADGROUP.
 *
 * @param groupArg the argument with the group; the next argument is the consumer. 0 for XREAD
 * @param firstKey the first argument that is a key; the same number of IDs follows the keys
 * @param keys the number of keys
 * @param count the maximum number of entries from each stream; 0 for all
 * @param timeoutMs how long the client waits for an entry; 0 for ever, {@link #NONE} if it does not wait
 * @param noAck whether the delivered entries do not become pending
 * @param minIdleMs for XREADGROUP with CLAIM: the minimum time since the last delivery of the pending entries to claim; {@link
 *     #NONE} without CLAIM
 * @param entriesMax the maximum number of entries in the reply
 * @param bytesMax the maximum length of the reply in bytes
 */
record ReadOptions(
        int groupArg, int firstKey, int keys, long count, long timeoutMs, boolean noAck, long minIdleMs, long entriesMax,
        long bytesMax) {

    static final long NONE = -1;

    private static final CommandException TIMEOUT_NOT_AN_INTEGER = Errors.err("timeout is not an integer or out of range");
    private static final CommandException IDLE_TIME_NOT_AN_INTEGER =
            Errors.err("min-idle-time is not an integer or out of range");

    private static final KeyOption STREAMS =
            new KeyOption(List.of("STREAMS"), List.of("COUNT", "BLOCK", "CLAIM", "MAXCOUNT", "MAXSIZE"), List.of("GROUP"));

    /** Finds the keys of both commands. */
    static int findKeys(Request request, KeyVisitor visitor) {
        int first = firstKey(request);
        int keys = keys(request, first);
        for (int key = first; key < first + keys; key++) {
            visitor.visit(key, KeyFlag.RO.bit() | KeyFlag.ACCESS.bit());
        }
        return keys == 0 ? -1 : keys;
    }

    private static int firstKey(Request request) {
        int first = STREAMS.first(request, 1);
        return first < request.count() ? first : 0;
    }

    private static int keys(Request request, int first) {
        return first == 0 ? 0 : (request.count() - first) / 2;
    }

    /** @param ofGroup whether the command is XREADGROUP */
    static ReadOptions parse(SlotCall call, boolean ofGroup) {
        int groupArg = 0;
        int firstKey = firstKey(call.request());
        int optionsEnd = firstKey == 0 ? call.argc() : firstKey - 1;
        long count = 0;
        long timeoutMs = NONE;
        boolean noAck = false;
        long minIdleMs = NONE;
        long entriesMax = Long.MAX_VALUE;
        long bytesMax = Long.MAX_VALUE;
        for (int i = 1; i < optionsEnd; i++) {
            int behind = call.argc() - i - 1;
            if (call.is(i, "BLOCK") && behind > 0) {
                timeoutMs = timeoutMs(call, ++i);
            } else if (call.is(i, "CLAIM") && behind > 0) {
                requireGroup(ofGroup, "CLAIM");
                minIdleMs = minIdleMs(call, ++i);
            } else if (call.is(i, "COUNT") && behind > 0) {
                count = Math.max(0, call.integerArg(++i));
            } else if (call.is(i, "MAXCOUNT") && behind > 0) {
                entriesMax = Arguments.atLeast(1, call.request(), ++i, "MAXCOUNT must be a positive integer");
            } else if (call.is(i, "MAXSIZE") && behind > 0) {
                bytesMax = Arguments.atLeast(1, call.request(), ++i, "MAXSIZE must be a positive integer");
            } else if (call.is(i, "GROUP") && behind > 1) {
                requireGroup(ofGroup, "GROUP");
                groupArg = i + 1;
                i += 2;
            } else if (call.is(i, "NOACK")) {
                requireGroup(ofGroup, "NOACK");
                noAck = true;
            } else {
                throw Errors.SYNTAX;
            }
        }
        int keys = keys(call.request(), firstKey);
        if (firstKey > 0 && firstKey + 2 * keys != call.argc()) {
            throw Errors.err("Unbalanced '" + (ofGroup ? "xreadgroup" : "xread") + "' list of streams: for each stream key an ID or '"
                    + (ofGroup ? '>' : '$') + "' must be specified.");
        }
        if (firstKey == 0) {
            throw Errors.SYNTAX;
        }
        if (ofGroup && groupArg == 0) {
            throw Errors.err("Missing GROUP option for XREADGROUP");
        }
        if (entriesMax < count) {
            throw Errors.err("MAXCOUNT can't be less than COUNT");
        }
        return new ReadOptions(groupArg, firstKey, keys, count, timeoutMs, noAck, minIdleMs, entriesMax, bytesMax);
    }

    private static void requireGroup(boolean ofGroup, String option) {
        if (!ofGroup) {
            throw Errors.err("The " + option + " option is only supported by XREADGROUP. You called XREAD instead.");
        }
    }

    private static long minIdleMs(SlotCall call, int arg) {
        long minIdleMs = Arguments.integer(call.request(), arg, IDLE_TIME_NOT_AN_INTEGER);
        if (minIdleMs < 0) {
            throw Errors.err("min-idle-time must be a positive integer");
        }
        return minIdleMs;
    }

    private static long timeoutMs(SlotCall call, int arg) {
        long timeoutMs = Arguments.integer(call.request(), arg, TIMEOUT_NOT_AN_INTEGER);
        if (timeoutMs < 0) {
            throw Errors.err("timeout is negative");
        }
        if (timeoutMs > Long.MAX_VALUE - call.nowMs()) {
            throw Errors.err("timeout is out of range");
        }
        return timeoutMs;
    }

    /** The limits for the reply, which begins now. */
    ReplyLimit limit(SlotCall call) {
        return new ReplyLimit(call, entriesMax, bytesMax);
    }

    int consumerArg() {
        return groupArg + 1;
    }

    /** The argument with the ID for the key in argument {@code keyArg}. */
    int idArg(int keyArg) {
        return keyArg + keys;
    }
}
