package io.granary.slots.array;

import io.granary.resp.ReplyWriter;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.SlotCall;
import io.granary.slots.packed.PackedElement;
import org.jspecify.annotations.Nullable;

/** The command AROP: it combines the elements of a range into one number. Elements that are no numbers do not count. */
final class ArrayAggregate {

    /** What is computed. */
    private enum Operation { SUM, MIN, MAX, AND, OR, XOR, MATCH, USED }

    private static final CommandException UNKNOWN_OPERATION = Errors.err("unknown operation");

    private final Operation operation;

    /** The sum, or the smallest or largest number so far; null if there was none. */
    private @Nullable ElementNumber number;

    /** The combined bits, or the number of counted elements. */
    private long bits;

    private boolean any;

    private ArrayAggregate(Operation operation) {
        this.operation = operation;
    }

    static void reply(SlotCall call) {
        long start = ArrayIndex.of(call, 2);
        long end = ArrayIndex.of(call, 3);
        Operation operation = Arguments.named(call.request(), 4, Operation.values(), UNKNOWN_OPERATION);
        if (operation == Operation.MATCH && call.argc() != 6) {
            throw Errors.err("MATCH requires a value argument");
        }
        if (operation != Operation.MATCH && call.argc() != 5) {
            throw Errors.wrongArity("arop");
        }
        ArrayAggregate aggregate = new ArrayAggregate(operation);
        ArrayValue array = ArrayValue.toRead(call);
        if (array != null) {
            ElementRange range = new ElementRange(array, start, end);
            while (range.next()) {
                aggregate.add(call, range.element());
            }
        }
        aggregate.write(call.reply());
    }

    private void add(SlotCall call, PackedElement element) {
        switch (operation) {
            case USED -> bits++;
            case MATCH -> bits += element.isEqual(call.request().bytes(), call.request().offset(5), call.request().length(5)) ? 1 : 0;
            case SUM, MIN, MAX -> add(ElementNumber.of(element));
            case AND, OR, XOR -> {
                ElementNumber added = ElementNumber.of(element);
                Long integer = added == null ? null : added.truncated();
                if (integer != null) {
                    bits = any ? combined(integer) : integer;
                    any = true;
                }
            }
        }
    }

    private long combined(long added) {
        return operation == Operation.AND ? bits & added : operation == Operation.OR ? bits | added : bits ^ added;
    }

    private void add(@Nullable ElementNumber added) {
        ElementNumber before = number;
        if (added == null) {
            return;
        }
        if (before == null) {
            number = added;
        } else if (operation == Operation.SUM) {
            number = before.plus(added);
        } else if (operation == Operation.MIN ? added.isLess(before) : before.isLess(added)) {
            number = added;
        }
    }

    private void write(ReplyWriter reply) {
        ElementNumber result = number;
        switch (operation) {
            case USED, MATCH -> reply.integer(bits);
            case AND, OR, XOR -> {
                if (any) {
                    reply.integer(bits);
                } else {
                    reply.nullBulk();
                }
            }
            default -> {
                if (result == null) {
                    reply.nullBulk();
                } else {
                    reply.bulk(result.text());
                }
            }
        }
    }
}
