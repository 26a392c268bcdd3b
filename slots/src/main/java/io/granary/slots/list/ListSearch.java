package io.granary.slots.list;

import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.SlotCall;
import java.util.function.LongConsumer;

/** A search of LPOS: the element to find, and the range to search. */
final class ListSearch {

    private static final CommandException ZERO_RANK = Errors.err(
            "RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative to start from the "
                    + "end of the list");

    private final SlotCall call;
    private long rank = 1;
    private boolean backwards;
    private boolean many;
    private long count = 1;
    private long lookedMax = Long.MAX_VALUE;

    private ListSearch(SlotCall call) {
        this.call = call;
    }

    static ListSearch of(SlotCall call) {
        ListSearch search = new ListSearch(call);
        for (int i = 3; i < call.argc(); i += 2) {
            if (i + 1 == call.argc()) {
                throw Errors.SYNTAX;
            } else if (call.is(i, "RANK")) {
                search.rank(Arguments.signedCount(call.request(), i + 1));
            } else if (call.is(i, "COUNT")) {
                search.many = true;
                search.count = orAll(Arguments.atLeast(0, call.request(), i + 1, "COUNT can't be negative"));
            } else if (call.is(i, "MAXLEN")) {
                search.lookedMax = orAll(Arguments.atLeast(0, call.request(), i + 1, "MAXLEN can't be negative"));
            } else {
                throw Errors.SYNTAX;
            }
        }
        return search;
    }

    private void rank(long value) {
        if (value == 0) {
            throw ZERO_RANK;
        }
        rank = Math.abs(value);
        backwards = value < 0;
    }

    private static long orAll(long value) {
        return value == 0 ? Long.MAX_VALUE : value;
    }

    /** Whether COUNT was given, so that the reply is an array. */
    boolean many() {
        return many;
    }

    /** Searches the list, and passes the index of each match to the consumer. Returns the number of matches. */
    long run(ListValue list, LongConsumer match) {
        Request request = call.request();
        long size = list.size();
        ListCursor cursor = list.from(backwards ? size - 1 : 0, backwards);
        long matches = 0;
        long told = 0;
        for (long looked = 0; looked < lookedMax && told < count && cursor.next(); looked++) {
            if (cursor.element().isEqual(request.bytes(), request.offset(2), request.length(2)) && ++matches >= rank) {
                match.accept(backwards ? size - looked - 1 : looked);
                told++;
            }
        }
        return told;
    }
}
