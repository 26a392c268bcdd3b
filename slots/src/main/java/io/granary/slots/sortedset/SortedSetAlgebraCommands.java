package io.granary.slots.sortedset;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.OW;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.slots.command.Command;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.sortedset.SetOperation.Options;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * The commands that unite, intersect and subtract sorted sets and sets. A result is built outside of the keyspace, and stored
 * when it is complete.
 */
public final class SortedSetAlgebraCommands {

    private static final String UNION_COMPLEXITY =
            "O(N)+O(M*log(M)) with N being the sum of the sizes of the input sorted sets, and M being the number of elements in "
                    + "the resulting sorted set.";
    private static final String INTERSECTION_COMPLEXITY =
            "O(N*K)+O(M*log(M)) worst case with N being the smallest input sorted set, K being the number of input sorted sets "
                    + "and M being the number of elements in the resulting sorted set.";
    private static final String DIFFERENCE_COMPLEXITY =
            "O(N*K)+O(M*log(M)) worst case with N being the size of the first set, K being the number of sets and M being the "
                    + "number of elements in the resulting sorted set.";

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.SORTED_SET,
        Command.of("ZUNION", "numkeys key [key ...] [WEIGHTS weight [weight ...]] [AGGREGATE <SUM | MIN | MAX | COUNT>] [WITHSCORES]",
                (SlotCall call) -> reply(call, "zunion", Options.REPLY, SetOperation::unite))
                .doc("6.2.0", UNION_COMPLEXITY, "Returns the members of several sorted sets with combined scores.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .history("8.8.0", "Added the `COUNT` aggregate function."),
        Command.of("ZINTER", "numkeys key [key ...] [WEIGHTS weight [weight ...]] [AGGREGATE <SUM | MIN | MAX | COUNT>] [WITHSCORES]",
                (SlotCall call) -> reply(call, "zinter", Options.REPLY, SetOperation::intersect))
                .doc("6.2.0", INTERSECTION_COMPLEXITY,
                        "Returns the members that all of several sorted sets have, with combined scores.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .history("8.8.0", "Added the `COUNT` aggregate function."),
        Command.of("ZDIFF", "numkeys key [key ...] [WITHSCORES]",
                (SlotCall call) -> reply(call, "zdiff", Options.REPLY_DIFFERENCE, SetOperation::subtract))
                .doc("6.2.0", DIFFERENCE_COMPLEXITY,
                        "Returns the members of the first of several sorted sets that no other has.")
                .flags(READONLY)
                .keys(RO, ACCESS),
        Command.of("ZINTERCARD", "numkeys key [key ...] [LIMIT limit]", SortedSetAlgebraCommands::zintercard)
                .doc("7.0.0", "O(N*K) worst case with N being the smallest input sorted set, K being the number of input sorted "
                        + "sets.", "Returns the number of members that all of several sorted sets have.")
                .flags(READONLY)
                .keys(RO, ACCESS),
        Command.of("ZUNIONSTORE",
                "destination numkeys key [key ...] [WEIGHTS weight [weight ...]] [AGGREGATE <SUM | MIN | MAX | COUNT>]",
                (SlotCall call) -> store(call, "zunionstore", Options.STORE, SetOperation::unite))
                .doc("2.0.0", UNION_COMPLEXITY, "Stores the members of several sorted sets with combined scores in a key.")
                .flags(WRITE, DENYOOM)
                .keys(OW, UPDATE)
                .keys(RO, ACCESS)
                .history("8.8.0", "Added the `COUNT` aggregate function."),
        Command.of("ZINTERSTORE",
                "destination numkeys key [key ...] [WEIGHTS weight [weight ...]] [AGGREGATE <SUM | MIN | MAX | COUNT>]",
                (SlotCall call) -> store(call, "zinterstore", Options.STORE, SetOperation::intersect))
                .doc("2.0.0", INTERSECTION_COMPLEXITY,
                        "Stores the members that all of several sorted sets have, with combined scores, in a key.")
                .flags(WRITE, DENYOOM)
                .keys(OW, UPDATE)
                .keys(RO, ACCESS)
                .history("8.8.0", "Added the `COUNT` aggregate function."),
        Command.of("ZDIFFSTORE", "destination numkeys key [key ...]",
                (SlotCall call) -> store(call, "zdiffstore", Options.STORE_DIFFERENCE, SetOperation::subtract))
                .doc("6.2.0", DIFFERENCE_COMPLEXITY,
                        "Stores the members of the first of several sorted sets that no other has in a key.")
                .flags(WRITE, DENYOOM)
                .keys(OW, UPDATE)
                .keys(RO, ACCESS));

    private SortedSetAlgebraCommands() {}

    private static void reply(
            SlotCall call, String name, Options options, BiConsumer<SetOperation, SortedSetResult> combination) {
        SetOperation operation = new SetOperation(call, name, 1, options);
        try (SortedSetResult result = new SortedSetResult(call)) {
            combination.accept(operation, result);
            result.reply(operation.withScores());
        }
    }

    private static void zintercard(SlotCall call) {
        call.reply().integer(new SetOperation(call, "zintercard", 1, Options.COUNT).countCommon());
    }

    /** Stores the result in the first key. The keyspace event has the name of the command. */
    private static void store(
            SlotCall call, String name, Options options, BiConsumer<SetOperation, SortedSetResult> combination) {
        SetOperation operation = new SetOperation(call, name, 2, options);
        try (SortedSetResult result = new SortedSetResult(call)) {
            combination.accept(operation, result);
            if (operation.isNew()) {
                result.repeatMembers();
            }
            result.store(1, name);
        }
    }
}
