package io.granary.slots.sortedset;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.DELETE;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.slots.command.Command;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The commands on members of a sorted set that the arguments name. */
public final class SortedSetCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.SORTED_SET,
        Command.of("ZADD", "key [NX | XX] [GT | LT] [CH] [INCR] score member [score member ...]",
                (SlotCall call) -> ScoreUpdate.zadd(call, false).run())
                .doc("1.2.0", "O(log(N)) for each item added, where N is the number of elements in the sorted set.",
                        "Adds members to a sorted set, or changes their scores. The key is created if it is missing.")
                .flags(WRITE, DENYOOM, FAST)
                .keys(RW, UPDATE)
                .history("2.4.0", "Accepts multiple elements.")
                .history("3.0.2", "Added the `XX`, `NX`, `CH` and `INCR` options.")
                .history("6.2.0", "Added the `GT` and `LT` options."),
        Command.of("ZINCRBY", "key increment member", (SlotCall call) -> ScoreUpdate.zadd(call, true).run())
                .doc("1.2.0", "O(log(N)) where N is the number of elements in the sorted set.",
                        "Adds to the score of a member of a sorted set; a missing member counts as 0.")
                .flags(WRITE, DENYOOM, FAST)
                .keys(RW, ACCESS, UPDATE),
        Command.of("ZREM", "key member [member ...]", SortedSetMembers.FAMILY::remove)
                .doc("1.2.0", "O(M*log(N)) with N being the number of elements in the sorted set and M the number of "
                        + "elements to be removed.", "Removes members from a sorted set, and the key with the last one.")
                .flags(WRITE, FAST)
                .keys(RW, DELETE)
                .history("2.4.0", "Accepts multiple elements."),
        Command.of("ZCARD", "key", SortedSetCommands::zcard)
                .doc("1.2.0", "O(1)", "Returns the number of members in a sorted set.")
                .flags(READONLY, FAST)
                .keys(RO),
        Command.of("ZSCORE", "key member", SortedSetCommands::zscore)
                .doc("1.2.0", "O(1)", "Returns the score of a member of a sorted set.")
                .flags(READONLY, FAST)
                .keys(RO, ACCESS),
        Command.of("ZMSCORE", "key member [member ...]", SortedSetCommands::zmscore)
                .doc("6.2.0", "O(N) where N is the number of members being requested.",
                        "Returns the scores of several members of a sorted set.")
                .flags(READONLY, FAST)
                .keys(RO, ACCESS));

    private SortedSetCommands() {}

    private static void zcard(SlotCall call) {
        SortedSetValue set = SortedSetValue.toSearch(call, 1);
        // a replica counts what its other commands show
        call.reply().integer(set == null ? 0 : call.mayRemoveExpired() ? set.visibleSize() : set.size());
    }

    private static void zscore(SlotCall call) {
        replyScore(call, SortedSetValue.toSearch(call, 1), 2);
    }

    /** Replies the score of the member in an argument, or null if the member is missing. */
    private static void replyScore(SlotCall call, @Nullable SortedSetValue set, int memberArg) {
        double score = set != null && set.find(call.request(), memberArg) ? set.score() : Double.NaN;
        if (Double.isNaN(score)) {
            call.reply().nullBulk();
        } else {
            call.reply().dbl(score);
        }
    }

    private static void zmscore(SlotCall call) {
        SortedSetValue set = SortedSetValue.toSearch(call, 1);
        call.reply().array(call.argc() - 2L);
        for (int i = 2; i < call.argc(); i++) {
            replyScore(call, set, i);
        }
    }
}
