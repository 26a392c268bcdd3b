package io.granary.slots.sortedset;

import io.granary.slots.command.SlotCall;

/**
 * Replies members, with their scores if requested. In RESP2, members and scores alternate in one array. In RESP3, each member
 * is in an array with its score.
 */
record MemberReply(SlotCall call, boolean withScores) {

    /** Writes the header of an array for this number of members. The caller replies the members next. */
    void begin(long members) {
        call.reply().array(withScores && !call.reply().resp3() ? members * 2 : members);
    }

    /** Replies all members of a cursor in an array. */
    void all(SortedSetCursor cursor) {
        begin(cursor.left());
        while (cursor.next()) {
            next(cursor);
        }
    }

    /** Replies the present member of a cursor. */
    void next(SortedSetCursor cursor) {
        if (withScores && call.reply().resp3()) {
            call.reply().array(2);
        }
        cursor.member().reply(call.reply());
        if (withScores) {
            call.reply().dbl(cursor.score());
        }
    }
}
