package io.granary.slots.sortedset;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.DELETE;
import static io.granary.slots.command.KeyFlag.OW;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.slots.command.Command;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.sortedset.MemberRange.Ranks;
import io.granary.slots.sortedset.RangeQuery.By;
import java.util.List;

/** The commands that return, count, store or remove the members in a range. */
public final class SortedSetRangeCommands {

    private static final String RANGE_COMPLEXITY =
            "O(log(N)+M) with N being the number of elements in the sorted set and M the number of elements returned.";
    private static final String LIMITED_COMPLEXITY =
            "O(log(N)+M) with N being the number of elements in the sorted set and M the number of elements being returned. If M "
                    + "is constant (e.g. always asking for the first 10 elements with LIMIT), you can consider it O(log(N)).";
    private static final String REMOVAL_COMPLEXITY =
            "O(log(N)+M) with N being the number of elements in the sorted set and M the number of elements removed by the "
                    + "operation.";

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.SORTED_SET,
        Command.of("ZRANGE", "key start:string stop:string [BYSCORE | BYLEX] [REV] [LIMIT offset count] [WITHSCORES]",
                (SlotCall call) -> reply(call, RangeQuery.zrange(call)))
                .doc("1.2.0", RANGE_COMPLEXITY, "Returns members of a sorted set within a range of ranks, scores or members. "
                        + "With the option `XX`, a missing key gives nil.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .history("6.2.0", "Added the `REV`, `BYSCORE`, `BYLEX` and `LIMIT` options."),
        Command.of("ZREVRANGE", "key start stop [WITHSCORES]",
                (SlotCall call) -> reply(call, RangeQuery.of(call, By.RANK, true)))
                .doc("1.2.0", RANGE_COMPLEXITY, "Returns members of a sorted set within a range of ranks, the highest first.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .deprecated("6.2.0", "`ZRANGE` with the `REV` argument"),
        Command.of("ZRANGEBYSCORE", "key min max [WITHSCORES] [LIMIT offset count]",
                (SlotCall call) -> reply(call, RangeQuery.of(call, By.SCORE, false)))
                .doc("1.0.5", LIMITED_COMPLEXITY, "Returns members of a sorted set within a range of scores.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .history("2.0.0", "Added the `WITHSCORES` modifier.")
                .deprecated("6.2.0", "`ZRANGE` with the `BYSCORE` argument"),
        Command.of("ZREVRANGEBYSCORE", "key max min [WITHSCORES] [LIMIT offset count]",
                (SlotCall call) -> reply(call, RangeQuery.of(call, By.SCORE, true)))
                .doc("2.2.0", LIMITED_COMPLEXITY, "Returns members of a sorted set within a range of scores, the highest first.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .history("2.1.6", "`min` and `max` can be exclusive.")
                .deprecated("6.2.0", "`ZRANGE` with the `REV` and `BYSCORE` arguments"),
        Command.of("ZRANGEBYLEX", "key min:string max:string [LIMIT offset count]",
                (SlotCall call) -> reply(call, RangeQuery.of(call, By.MEMBER, false)))
                .doc("2.8.9", LIMITED_COMPLEXITY, "Returns members of a sorted set between two others.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .deprecated("6.2.0", "`ZRANGE` with the `BYLEX` argument"),
        Command.of("ZREVRANGEBYLEX", "key max:string min:string [LIMIT offset count]",
                (SlotCall call) -> reply(call, RangeQuery.of(call, By.MEMBER, true)))
                .doc("2.8.9", LIMITED_COMPLEXITY, "Returns members of a sorted set between two others, the highest first.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .deprecated("6.2.0", "`ZRANGE` with the `REV` and `BYLEX` arguments"),
        Command.of("ZRANGESTORE", "dst src min:string max:string [BYSCORE | BYLEX] [REV] [LIMIT offset count]",
                SortedSetRangeCommands::zrangestore)
                .doc("6.2.0", "O(log(N)+M) with N being the number of elements in the sorted set and M the number of elements "
                        + "stored into the destination key.", "Stores members of a sorted set within a range in a key.")
                .flags(WRITE, DENYOOM)
                .keys(OW, UPDATE)
                .keys(RO, ACCESS),
        Command.of("ZCOUNT", "key min max",
                (SlotCall call) -> count(call, MemberRange.ByScore.of(call.request(), 2, 3)))
                .doc("2.0.0", "O(log(N)) with N being the number of elements in the sorted set.",
                        "Returns how many members of a sorted set have scores within a range.")
                .flags(READONLY, FAST)
                .keys(RO, ACCESS),
        Command.of("ZLEXCOUNT", "key min:string max:string",
                (SlotCall call) -> count(call, MemberRange.ByMember.of(call, 2, 3, false)))
                .doc("2.8.9", "O(log(N)) with N being the number of elements in the sorted set.",
                        "Returns how many members of a sorted set are between two others.")
                .flags(READONLY, FAST)
                .keys(RO, ACCESS),
        Command.of("ZREMRANGEBYRANK", "key start stop",
                (SlotCall call) -> remove(call, MemberRange.ByRank.of(call.request(), 2, 3), "zremrangebyrank"))
                .doc("2.0.0", REMOVAL_COMPLEXITY, "Removes members within a range of ranks, and the key with the last one.")
                .flags(WRITE)
                .keys(RW, DELETE),
        Command.of("ZREMRANGEBYSCORE", "key min max",
                (SlotCall call) -> remove(call, MemberRange.ByScore.of(call.request(), 2, 3), "zremrangebyscore"))
                .doc("1.2.0", REMOVAL_COMPLEXITY, "Removes members within a range of scores, and the key with the last one.")
                .flags(WRITE)
                .keys(RW, DELETE),
        Command.of("ZREMRANGEBYLEX", "key min:string max:string",
                (SlotCall call) -> remove(call, MemberRange.ByMember.of(call, 2, 3, false), "zremrangebylex"))
                .doc("2.8.9", REMOVAL_COMPLEXITY, "Removes members between two others, and the key with the last one.")
                .flags(WRITE)
                .keys(RW, DELETE));

    private SortedSetRangeCommands() {}

    private static void reply(SlotCall call, RangeQuery query) {
        SortedSetValue set = SortedSetValue.toRead(call, 1);
        if (set == null && query.tellsMissing()) {
            call.reply().nullArray();
        } else if (set == null) {
            call.reply().array(0);
        } else {
            new MemberReply(call, query.withScores()).all(query.select(set));
        }
    }

    private static void zrangestore(SlotCall call) {
        RangeQuery query = RangeQuery.zrangestore(call);
        SortedSetValue source = SortedSetValue.toRead(call, 2);
        try (SortedSetResult result = new SortedSetResult(call)) {
            if (source != null) {
                result.addAll(query.select(source));
                if (query.isAmbiguous(source)) {
                    result.repeatMembers();
                }
            }
            result.store(1, "zrangestore");
        }
    }

    private static void count(SlotCall call, MemberRange range) {
        SortedSetValue set = SortedSetValue.toRead(call, 1);
        call.reply().integer(set == null ? 0 : range.in(set).count());
    }

    private static void remove(SlotCall call, MemberRange range, String event) {
        SortedSetValue set = SortedSetValue.toWrite(call, 1);
        Ranks ranks = set == null ? new Ranks(0, 0) : range.in(set);
        if (set != null && ranks.count() > 0) {
            // Other versions and servers find other members if the scores differ.
            boolean ambiguous = range instanceof MemberRange.ByMember && !set.hasOneScore();
            MemberRemoval.remove(call, 1, set, ranks.from(), ranks.count(), event);
            if (ambiguous) {
                MemberRemoval.repeat(call, 1, ranks.from(), ranks.count());
            }
        }
        call.reply().integer(ranks.count());
    }
}
