package io.granary.slots.list;

import io.granary.slots.command.Arguments;
import io.granary.slots.command.Errors;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.PoppedElements.Origin;

/** The end of a list at which a command works. */
enum ListEnd {
    LEFT("lpush", "lpop", "LPOP", Origin.LEFT),
    RIGHT("rpush", "rpop", "RPOP", Origin.RIGHT);

    private static final ListEnd[] ALL = values();

    /** The keyspace events of a push and a pop. */
    final String pushed;
    final String popped;

    /** The command that replicates a pop. */
    final String popCommand;
    final Origin origin;

    ListEnd(String pushed, String popped, String popCommand, Origin origin) {
        this.pushed = pushed;
        this.popped = popped;
        this.popCommand = popCommand;
        this.origin = origin;
    }

    /** The end that argument {@code i} names: LEFT or RIGHT. */
    static ListEnd of(SlotCall call, int i) {
        return Arguments.named(call.request(), i, ALL, Errors.SYNTAX);
    }
}
