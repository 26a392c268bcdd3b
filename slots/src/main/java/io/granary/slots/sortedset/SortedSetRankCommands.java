package io.granary.slots.sortedset;

import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.RO;

import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import java.util.List;

/** ZRANK and ZREVRANK, also with ranks that members with equal scores share. */
public final class SortedSetRankCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.SORTED_SET,
        Command.of("ZRANK", "key member [WITHSCORE] [TIES <MIN | DENSE>]", (SlotCall call) -> rank(call, "zrank", false))
                .doc("2.0.0", "O(log(N))", "Returns how many members of a sorted set have lower scores than a member. Members with "
                        + "equal scores have different ranks, in the order of their bytes. With `TIES`, they share one: `MIN` gives "
                        + "ranks such as 0, 1, 1, 3, and `DENSE` 0, 1, 1, 2.")
                .flags(READONLY, FAST)
                .keys(RO, ACCESS)
                .history("7.2.0", "Added the optional `WITHSCORE` argument."),
        Command.of("ZREVRANK", "key member [WITHSCORE] [TIES <MIN | DENSE>]", (SlotCall call) -> rank(call, "zrevrank", true))
                .doc("2.0.0", "O(log(N))", "Returns how many members of a sorted set have higher scores than a member. `TIES` has the "
                        + "same meaning as for `ZRANK`.")
                .flags(READONLY, FAST)
                .keys(RO, ACCESS)
                .history("7.2.0", "Added the optional `WITHSCORE` argument."));

    /** How members with equal scores are ranked. */
    private enum Ties {
        /** By their bytes, so that each member has its own rank. */
        BYTES,
        /** All have the lowest of their ranks. */
        MIN,
        /** As {@link #MIN}, but the next score has the next rank. */
        DENSE;

        /** The rank of the member that the set has found. */
        long rank(SortedSetValue set, boolean fromHighest) {
            double score = set.score();
            return switch (this) {
                case BYTES -> fromHighest ? set.size() - 1 - set.rank() : set.rank();
                case MIN -> fromHighest ? set.size() - set.countBelow(score, true) : set.countBelow(score, false);
                case DENSE -> fromHighest
                        ? set.differentBelow(Double.POSITIVE_INFINITY, true) - set.differentBelow(score, true)
                        : set.differentBelow(score, false);
            };
        }
    }

    /** The arguments behind the member. */
    private record Options(boolean withScore, Ties ties) {

        static Options of(SlotCall call, String command) {
            boolean withScore = false;
            Ties ties = Ties.BYTES;
            int arg = 3;
            while (arg < call.argc()) {
                if (!withScore && call.is(arg, "WITHSCORE")) {
                    withScore = true;
                    arg++;
                } else if (ties == Ties.BYTES && call.is(arg, "TIES") && arg + 1 < call.argc()) {
                    ties = ties(call, arg + 1);
                    arg += 2;
                } else {
                    // without TIES, the errors are those of Redis
                    throw ties == Ties.BYTES && call.argc() > 4 ? Errors.wrongArity(command) : Errors.SYNTAX;
                }
            }
            return new Options(withScore, ties);
        }

        private static Ties ties(SlotCall call, int arg) {
            if (call.is(arg, "MIN")) {
                return Ties.MIN;
            }
            if (call.is(arg, "DENSE")) {
                return Ties.DENSE;
            }
            throw Errors.SYNTAX;
        }
    }

    private SortedSetRankCommands() {}

    private static void rank(SlotCall call, String command, boolean fromHighest) {
        Options options = Options.of(call, command);
        SortedSetValue set = SortedSetValue.toRead(call, 1);
        if (set == null || !set.find(call.request(), 2)) {
            if (options.withScore) {
                call.reply().nullArray();
            } else {
                call.reply().nullBulk();
            }
            return;
        }
        double score = set.score();
        if (options.withScore) {
            call.reply().array(2);
        }
        call.reply().integer(options.ties.rank(set, fromHighest));
        if (options.withScore) {
            call.reply().dbl(score);
        }
    }
}
