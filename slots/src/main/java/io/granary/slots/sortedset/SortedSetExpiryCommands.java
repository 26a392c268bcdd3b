package io.granary.slots.sortedset;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.slots.command.Command;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.members.Addition;
import io.granary.slots.members.MemberExpiryCommands;
import io.granary.slots.packed.PackedElement;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The commands on the expiry of members of sorted sets: ZEXPIRE and its family, and ZADDEX. They correspond to those that Redis 8.12 has
 * for sets.
 */
public final class SortedSetExpiryCommands {

    public static final List<Command<SlotCall>> TABLE = Stream.concat(
            new MemberExpiryCommands(SortedSetMembers.FAMILY).table().stream(),
            Command.family(
                    Group.SORTED_SET,
                Command.of("ZADDEX",
                        "key [MNX | MXX] [EX seconds | PX milliseconds | EXAT unix-time-seconds | PXAT unix-time-milliseconds | "
                                + "KEEPTTL] MEMBERS <nummembers score member [score member ...]>",
                        (SlotCall call) -> new MemberAddition(call).run(SortedSetValue.toWrite(call, 1)))
                        .doc(SortedSetMembers.FAMILY.since(), "O(N*log(M)) where N is the number of members being added, and M the "
                                + "number of elements in the sorted set.",
                                "Adds members to a sorted set, or changes their scores, and sets their expiry.")
                        .flags(WRITE, DENYOOM, FAST)
                        .keys(RW, UPDATE)
                        .since(FeatureLevel.V0_7_0)).stream()).toList();

    private SortedSetExpiryCommands() {}

    /** A call of ZADDEX. */
    private static final class MemberAddition extends Addition<SortedSetValue> {

        private final PackedElement member = new PackedElement();

        MemberAddition(SlotCall call) {
            super(call, SortedSetMembers.FAMILY, 2);
            // all scores are checked first, so that a command with an invalid score changes nothing
            for (int i = 0; i < options.count(); i++) {
                call.floatArg(options.first() + 2 * i);
            }
        }

        @Override
        protected SortedSetValue toGrow(@Nullable SortedSetValue present) {
            SortedSetValue set = present != null ? present : SortedSetValue.create(call, 1);
            set.expect(options.count(), call.settings().limits());
            return set;
        }

        @Override
        protected void add(SortedSetValue set, int arg) {
            member.read(request.bytes(), request.offset(arg), request.length(arg));
            boolean keeps = options.keepsExpiries() && set.find(member.bytes(), member.offset(), member.length());
            set.put(member, call.floatArg(arg - 1), keeps ? set.expiryMs() : options.expiryMs(), call.settings().limits());
        }

        @Override
        protected void repeatPart(SortedSetValue set, int arg) {
            SortedSetMembers.repeatState(call, 1, set, member.read(request.bytes(), request.offset(arg), request.length(arg)), false);
        }
    }
}
