package io.granary.slots.sortedset;

import io.granary.resp.Request;
import io.granary.slots.command.Errors;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.sortedset.MemberRange.Ranks;
import org.jspecify.annotations.Nullable;

/** The arguments of ZRANGE and similar commands: a range of members, the order, and the part of the range to return. */
final class RangeQuery {

    /** The meaning of the range's bounds. */
    enum By {
        RANK, SCORE, MEMBER
    }

    /** The argument with the source of ZRANGESTORE, which has no options for its reply. */
    private static final int STORED_SOURCE = 2;

    private final SlotCall call;

    /** The argument with the key of the source. The bounds and the options follow it. */
    private final int source;

    private By by;
    private boolean descending;
    private boolean withScores;
    private boolean tellsMissing;
    private long offset;
    private long limit = -1;
    private final MemberRange range;

    /** @param by null if the options determine the meaning of the bounds and the order */
    private RangeQuery(SlotCall call, int source, @Nullable By by, boolean descending) {
        this.call = call;
        this.source = source;
        this.by = by == null ? By.RANK : by;
        this.descending = descending;
        readOptions(by == null);
        range = readRange();
    }

    /** Parses ZRANGE, whose options determine the meaning of the bounds. */
    static RangeQuery zrange(SlotCall call) {
        return new RangeQuery(call, 1, null, false);
    }

    /** Parses ZRANGESTORE. It is like ZRANGE, but the destination comes first. */
    static RangeQuery zrangestore(SlotCall call) {
        return new RangeQuery(call, STORED_SOURCE, null, false);
    }

    /** Parses a command whose name determines the meaning of the bounds. */
    static RangeQuery of(SlotCall call, By by, boolean descending) {
        return new RangeQuery(call, 1, by, descending);
    }

    private void readOptions(boolean choosesOrder) {
        boolean mayHaveScores = source != STORED_SOURCE;
        boolean chosen = !choosesOrder;
        for (int i = source + 3; i < call.argc(); i++) {
            if (mayHaveScores && call.is(i, "WITHSCORES")) {
                withScores = true;
            } else if (call.is(i, "LIMIT") && i + 2 < call.argc()) {
                offset = call.integerArg(i + 1);
                limit = call.integerArg(i + 2);
                i += 2;
            } else if (choosesOrder && mayHaveScores && !tellsMissing && call.is(i, "XX")) {
                tellsMissing = true;
            } else if (choosesOrder && !descending && call.is(i, "REV")) {
                descending = true;
            } else if (!chosen && (call.is(i, "BYLEX") || call.is(i, "BYSCORE"))) {
                by = call.is(i, "BYLEX") ? By.MEMBER : By.SCORE;
                chosen = true;
            } else {
                throw Errors.SYNTAX;
            }
        }
        if (limit != -1 && by == By.RANK) {
            throw Errors.err("syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
        }
        if (withScores && by == By.MEMBER) {
            throw Errors.err("syntax error, WITHSCORES not supported in combination with BYLEX");
        }
    }

    /** Reads the bounds. In descending order the upper bound comes first, except for ranks. */
    private MemberRange readRange() {
        Request request = call.request();
        int min = descending ? source + 2 : source + 1;
        int max = descending ? source + 1 : source + 2;
        return switch (by) {
            case RANK -> MemberRange.ByRank.of(request, source + 1, source + 2);
            case SCORE -> MemberRange.ByScore.of(request, min, max);
            case MEMBER -> MemberRange.ByMember.of(call, min, max, descending);
        };
    }

    boolean withScores() {
        return withScores;
    }

    /** Whether the reply for a missing key differs from that for an empty range: the option XX of Valkey 9.2. */
    boolean tellsMissing() {
        return tellsMissing;
    }

    /** Whether a replica may select other members, because it has another encoding or version. */
    boolean isAmbiguous(SortedSetValue set) {
        return (by != By.RANK && offset < 0) || (by == By.MEMBER && !set.hasOneScore());
    }

    /** Finds the members in a set. Returns a cursor in front of the first one. */
    SortedSetCursor select(SortedSetValue set) {
        Ranks ranks = range.in(set);
        if (by == By.RANK) {
            return set.cursor(descending ? set.size() - 1 - ranks.from() : ranks.from(), ranks.count(), descending);
        }
        // Redis 7.4 counts a negative offset from the other end of a skiplist. ZRANGESTORE still does so, because files contain it.
        boolean fromOtherEnd = offset < 0 && source > 1 && set.encoding() != Encoding.LISTPACK;
        long skipped = fromOtherEnd ? ranks.count() + offset : offset;
        long first = descending ? ranks.end() - 1 - skipped : ranks.from() + skipped;
        if (skipped < 0 || skipped >= ranks.count()) {
            return set.cursor(0, 0, descending);
        }
        long following = descending ? first - ranks.from() + 1 : ranks.end() - first;
        return set.cursor(first, limit < 0 ? following : Math.min(limit, following), descending);
    }
}
