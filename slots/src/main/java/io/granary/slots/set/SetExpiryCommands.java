package io.granary.slots.set;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.slots.command.Arguments;
import io.granary.slots.command.CollectionLimits;
import io.granary.slots.command.Command;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.members.Addition;
import io.granary.slots.members.MemberExpiryCommands;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The commands on the expiry of set members, of Redis 8.12: SEXPIRE and its family, and SADDEX. */
public final class SetExpiryCommands {

    public static final List<Command<SlotCall>> TABLE = Stream.concat(
            new MemberExpiryCommands(SetMembers.FAMILY).table().stream(),
            Command.family(
                    Group.SET,
                Command.of("SADDEX",
                        "key [MNX | MXX] [EX seconds | PX milliseconds | EXAT unix-time-seconds | PXAT unix-time-milliseconds | "
                                + "KEEPTTL] MEMBERS <nummembers member [member ...]>",
                        (SlotCall call) -> new MemberAddition(call).run(SetValue.toWrite(call, 1)))
                        .doc("8.12.0", "O(N) where N is the number of members being added.",
                                "Adds members to a set, and sets their expiry.")
                        .flags(WRITE, DENYOOM, FAST)
                        .keys(RW, UPDATE)
                        .since(FeatureLevel.V0_7_0)).stream()).toList();

    private SetExpiryCommands() {}

    /** A call of SADDEX. */
    private static final class MemberAddition extends Addition<SetValue> {

        private final CollectionLimits limits;

        MemberAddition(SlotCall call) {
            super(call, SetMembers.FAMILY, 1);
            limits = call.settings().limits();
        }

        @Override
        protected SetValue toGrow(@Nullable SetValue present) {
            SetValue set = present != null ? present
                    : SetValue.create(call, 1, Arguments.isInteger(request, options.first()), options.count());
            set.expect(options.count(), limits);
            return set;
        }

        @Override
        protected void add(SetValue set, int arg) {
            SetMembers.FAMILY.removeIfExpired(call, 1, set, arg);
            set.add(request.bytes(), request.offset(arg), request.length(arg), limits);
            set.find(request.bytes(), request.offset(arg), request.length(arg));
            if (!options.keepsExpiries() && set.expiryMs() != options.expiryMs()) {
                set.expire(request.bytes(), request.offset(arg), request.length(arg), options.expiryMs(), limits);
            }
        }

        /** The member is there, although there was no memory for its new expiry. */
        @Override
        protected void repeatPart(SetValue set, int arg) {
            call.alsoChanged(call.store(), 1, "sadd");
            if (call.recording()) {
                call.rewrite(3).arg("SADD").arg(request, 1).arg(request, arg);
            }
        }
    }
}
