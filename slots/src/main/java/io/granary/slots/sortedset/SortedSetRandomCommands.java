package io.granary.slots.sortedset;

import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.RO;

import io.granary.resp.DoubleText;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.ElementScan;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.RandomRanks;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.PackedElement;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** ZRANDMEMBER and ZSCAN: random members of a sorted set, and iteration. */
public final class SortedSetRandomCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.SORTED_SET,
        Command.of("ZRANDMEMBER", "key [count [WITHSCORES]]", SortedSetRandomCommands::zrandmember)
                .doc("6.2.0", "O(N) where N is the number of members returned", "Returns random members of a sorted set.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .tips("nondeterministic_output"),
        Command.of("ZSCAN", "key cursor [MATCH pattern] [COUNT count] [NOSCORES]", SortedSetRandomCommands::zscan)
                .doc("2.8.0", "O(1) for every call. O(N) for a complete iteration, including enough command calls for the "
                        + "cursor to return back to 0. N is the number of elements inside the collection.",
                        "Iterates over the members and scores of a sorted set.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .tips("nondeterministic_output"));

    private SortedSetRandomCommands() {}

    // -- ZRANDMEMBER

    private static void zrandmember(SlotCall call) {
        if (call.argc() == 2) {
            SortedSetValue set = SortedSetValue.toRead(call, 1);
            if (set == null) {
                call.reply().nullBulk();
            } else {
                at(set, call.random().nextLong(set.size())).member().reply(call.reply());
            }
            return;
        }
        long count = Arguments.signedCount(call.request(), 2);
        if (call.argc() > 4 || (call.argc() == 4 && !call.is(3, "WITHSCORES"))) {
            throw Errors.SYNTAX;
        }
        boolean withScores = call.argc() == 4;
        if (withScores && Math.abs(count) > Long.MAX_VALUE / 2) {
            throw Errors.OUT_OF_RANGE;
        }
        SortedSetValue set = SortedSetValue.toRead(call, 1);
        if (set == null) {
            call.reply().array(0);
        } else {
            replyMany(call, set, count, new MemberReply(call, withScores));
        }
    }

    private static SortedSetCursor at(SortedSetValue set, long rank) {
        SortedSetCursor cursor = set.cursor(rank, 1, false);
        cursor.next();
        return cursor;
    }

    private static void replyMany(SlotCall call, SortedSetValue set, long count, MemberReply reply) {
        long size = set.size();
        if (count >= size) {
            reply.all(set.cursor(size - 1, size, true));
            return;
        }
        reply.begin(Math.abs(count));
        if (count < 0) {
            for (long i = count; i < 0; i++) {
                reply.next(at(set, call.random().nextLong(size)));
            }
        } else if (count > size / 8 || count > RandomRanks.DRAWN_MAX) {
            replySome(call, set, count, reply);
        } else {
            for (long rank : RandomRanks.distinct(call.random(), size, (int) count)) {
                reply.next(at(set, rank));
            }
        }
    }

    /** Selects random members in a single pass over the set. */
    private static void replySome(SlotCall call, SortedSetValue set, long count, MemberReply reply) {
        SortedSetCursor cursor = set.cursor();
        long missing = count;
        while (missing > 0) {
            long left = cursor.left();
            cursor.next();
            if (call.random().nextLong(left) < missing) {
                reply.next(cursor);
                missing--;
            }
        }
    }

    // -- ZSCAN

    private static void zscan(SlotCall call) {
        ElementScan scan = ElementScan.of(call, ValueType.SORTED_SET);
        SortedSetValue set = SortedSetValue.toRead(call, 1);
        scan.begin(set != null);
        if (set == null) {
            scan.end(0);
            return;
        }
        if (set.encoding() == Encoding.SKIPLIST) {
            scan.end(set.scan(scan.cursor(), scan.count(), (member, score) -> reply(call, scan, member, score, true)));
            return;
        }
        SortedSetCursor cursor = set.cursor();
        while (cursor.next()) {
            reply(call, scan, cursor.member(), cursor.score(), false);
        }
        scan.end(0);
    }

    private static void reply(SlotCall call, ElementScan scan, PackedElement member, double score, boolean skiplist) {
        if (scan.matches(member.bytes(), member.offset(), member.length())) {
            member.reply(call.reply());
            if (!scan.noScores()) {
                call.reply().bulk(skiplist
                        ? ScannedScore.text(score) : DoubleText.of(score).getBytes(StandardCharsets.US_ASCII));
            }
            scan.replied(scan.noScores() ? 1 : 2);
        }
    }
}
