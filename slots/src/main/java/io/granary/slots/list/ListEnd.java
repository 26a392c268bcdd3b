package io.granary.slots.list;

import io.granary.slots.command.Arguments;
import io.granary.slots.command.Errors;
import io.granary.slots.command.SlotCall;

/** The end of a list at which a command works. */
enum ListEnd {
    LEFT("lpush", "lpop", "LPOP"),
    RIGHT("rpush", "rpop", "RPOP");

    private static final ListEnd[] ALL = values();

    /** The keyspace events of a push and a pop. */
    final String pushed;
    final String popped;

    /** The command that replicates a pop. */
    final String popCommand;

    ListEnd(String pushed, String popped, String popCommand) {
        this.pushed = pushed;
        this.popped = popped;
        this.popCommand = popCommand;
    }

    /** The end that argument {@code i} names: LEFT or RIGHT. */
    static ListEnd of(SlotCall call, int i) {
        return Arguments.named(call.request(), i, ALL, Errors.SYNTAX);
    }
}
