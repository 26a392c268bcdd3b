package io.granary.node.commands;

import io.granary.node.dispatch.NodeCall;
import io.granary.resp.Request;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.KeyFlag;
import io.granary.slots.command.KeyVisitor;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.Layouts;
import org.jspecify.annotations.Nullable;

/**
 * The arguments of EXEC, as in Valkey 9.2: the transaction runs only if all these conditions hold. So a client needs no WATCH, whose
 * reply it would have to await.
 *
 * <p>The conditions are checked while EXEC holds the locks of their keys. They count as no access to a key.
 */
enum ExecConditions {
    /** The string of the key has this value. */
    IFEQ(true),
    /** The key does not exist, or its string has another value. */
    IFNE(true),
    /** The key does not exist. */
    NX(false),
    /** The key exists. */
    XX(false);

    private static final ExecConditions[] ALL = values();
    private static final int KEY_FLAGS = KeyFlag.bits(KeyFlag.RO, KeyFlag.ACCESS);
    private static final CommandException INVALID = Errors.err("invalid check condition syntax");

    private final boolean compares;

    ExecConditions(boolean compares) {
        this.compares = compares;
    }

    /** The number of its arguments, including its name. */
    private int length() {
        return compares ? 3 : 2;
    }

    /** The condition that begins at an argument, or null if there is no complete one. */
    private static @Nullable ExecConditions at(Request request, int i) {
        for (ExecConditions each : ALL) {
            if (request.is(i, each.name())) {
                return i + each.length() <= request.count() ? each : null;
            }
        }
        return null;
    }

    /** Visits the keys of all conditions. Returns their number, or -1 if the arguments are invalid. */
    static int keys(Request request, KeyVisitor visitor) {
        if (!areValid(request)) {
            return -1;
        }
        int keys = 0;
        for (int i = 1; i < request.count(); i += length(request, i)) {
            visitor.visit(i + 1, KEY_FLAGS);
            keys++;
        }
        return keys;
    }

    private static int length(Request request, int i) {
        ExecConditions condition = at(request, i);
        return condition == null ? 1 : condition.length();
    }

    private static boolean areValid(Request request) {
        for (int i = 1; i < request.count(); i += length(request, i)) {
            if (at(request, i) == null) {
                return false;
            }
        }
        return true;
    }

    /**
     * Whether all conditions hold. The locks of their keys are held.
     *
     * @throws CommandException if the arguments are invalid, or a key to compare is not a string
     */
    static boolean hold(NodeCall call) {
        Request request = call.request();
        // An invalid request must not tell whether its first conditions hold.
        if (!areValid(request)) {
            throw Errors.discarded(INVALID);
        }
        for (int i = 1; i < request.count(); i += length(request, i)) {
            ExecConditions condition = at(request, i);
            if (condition != null && !condition.holds(call, i + 1)) {
                return false;
            }
        }
        return true;
    }

    private boolean holds(NodeCall call, int keyArg) {
        Keyspace keyspace = call.keyspace();
        SlotStore keys = keyspace.store(call.database(), slot(call, keyArg));
        long record = keys.find(call.request().bytes(), call.request().offset(keyArg), call.request().length(keyArg));
        boolean exists = record != SlotStore.NONE && !call.hasExpired(keys, record);
        if (!compares) {
            return exists == (this == XX);
        }
        if (exists && keys.type(record) != ValueType.STRING.code) {
            throw Errors.discarded(Errors.WRONG_TYPE);
        }
        return (exists && isEqual(keys, record, call.request(), keyArg + 1)) == (this == IFEQ);
    }

    /** The slot of a key of the client's database. */
    static int slot(NodeCall call, int keyArg) {
        Request request = call.request();
        return call.keyspace().numbers().slotOf(call.database(), request.bytes(), request.offset(keyArg), request.length(keyArg));
    }

    private static boolean isEqual(SlotStore keys, long record, Request request, int valueArg) {
        int length = request.length(valueArg);
        return keys.valueLength(record) == length && Layouts.equal(
                keys.memory(), keys.valueOffset(record), request.bytes(), request.offset(valueArg), length);
    }
}
