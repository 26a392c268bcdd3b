package io.granary.slots.array;

import io.granary.slots.command.Arguments;
import io.granary.slots.command.Errors;
import io.granary.slots.command.SlotCall;
import io.granary.slots.packed.PackedElement;
import java.util.ArrayList;
import java.util.List;

/**
 * The conditions and options of ARGREP. They may come in any order, and the last one of the same kind counts.
 *
 * @param conditions one or more conditions
 * @param all whether an element must match all of them, and not only one
 * @param limit the most elements in the reply
 */
record ElementFilter(List<TextCondition> conditions, boolean all, long limit, boolean withValues) {

    private static final int CONDITIONS_MAX = 250;

    /** The most bytes of all texts together. They are copied to the heap. */
    private static final int TEXT_BYTES_MAX = 1 << 20;

    ElementFilter {
        conditions = List.copyOf(conditions);
    }

    static ElementFilter of(SlotCall call, int first) {
        List<TextCondition.Kind> kinds = new ArrayList<>();
        List<Integer> texts = new ArrayList<>();
        boolean all = false;
        boolean withValues = false;
        boolean ignoreCase = false;
        long bytes = 0;
        long limit = Long.MAX_VALUE;
        for (int i = first; i < call.argc(); i++) {
            TextCondition.Kind kind = Arguments.named(call.request(), i, TextCondition.Kind.values());
            if (kind != null) {
                requireNext(call, ++i);
                if (kinds.size() == CONDITIONS_MAX) {
                    throw Errors.err("too many predicates, maximum is " + CONDITIONS_MAX);
                }
                kind.requireLength(call.request().length(i));
                bytes += call.request().length(i);
                if (bytes > TEXT_BYTES_MAX) {
                    throw Errors.err("predicates are too long, maximum is " + TEXT_BYTES_MAX + " bytes");
                }
                kinds.add(kind);
                texts.add(i);
            } else if (call.is(i, "LIMIT")) {
                requireNext(call, ++i);
                limit = limit(call, i);
            } else if (call.is(i, "WITHVALUES")) {
                withValues = true;
            } else if (call.is(i, "NOCASE")) {
                ignoreCase = true;
            } else if (call.is(i, "AND") || call.is(i, "OR")) {
                all = call.is(i, "AND");
            } else {
                throw Errors.SYNTAX;
            }
        }
        if (kinds.isEmpty()) {
            throw Errors.SYNTAX;
        }
        List<TextCondition> conditions = new ArrayList<>();
        for (int i = 0; i < kinds.size(); i++) {
            conditions.add(kinds.get(i).condition(call.request().toBytes(texts.get(i)), ignoreCase));
        }
        return new ElementFilter(conditions, all, limit, withValues);
    }

    private static void requireNext(SlotCall call, int argument) {
        if (argument == call.argc()) {
            throw Errors.SYNTAX;
        }
    }

    /** An argument with the most elements in a reply. */
    static long limit(SlotCall call, int argument) {
        long limit = call.integerArg(argument);
        if (limit <= 0) {
            throw Errors.err("LIMIT must be positive");
        }
        return limit;
    }

    boolean matches(PackedElement element) {
        for (TextCondition condition : conditions) {
            if (condition.matches(element) != all) {
                return !all;
            }
        }
        return all;
    }
}
