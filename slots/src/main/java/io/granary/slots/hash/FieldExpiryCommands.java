package io.granary.slots.hash;

import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.slots.command.Body;
import io.granary.slots.command.Command;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.members.MemberExpiryCommands;
import java.util.List;

/** The commands that set and read the expiries of hash fields. */
public final class FieldExpiryCommands {

    private static final String COMPLEXITY = "O(N) where N is the number of specified fields";
    private static final String SYNOPSIS = " [NX | XX | GT | LT] FIELDS <numfields field [field ...]>";

    private static final MemberExpiryCommands FIELDS = new MemberExpiryCommands(HashFields.FAMILY);

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.HASH,
        setting("HEXPIRE", "seconds", "Sets the expiry of fields in seconds.", call -> FIELDS.expire(call, 1000, call.nowMs())),
        setting("HPEXPIRE", "milliseconds", "Sets the expiry of fields in milliseconds.",
                call -> FIELDS.expire(call, 1, call.nowMs())),
        setting("HEXPIREAT", "unix-time-seconds", "Sets the expiry of fields to a Unix timestamp in seconds.",
                call -> FIELDS.expire(call, 1000, 0)),
        setting("HPEXPIREAT", "unix-time-milliseconds", "Sets the expiry of fields to a Unix timestamp in milliseconds.",
                call -> FIELDS.expire(call, 1, 0)),
        reading("HTTL", "Returns the time to live of fields in seconds.",
                call -> FIELDS.tell(call, expiryMs -> (expiryMs + 999 - call.nowMs()) / 1000)),
        reading("HPTTL", "Returns the time to live of fields in milliseconds.",
                call -> FIELDS.tell(call, expiryMs -> expiryMs - call.nowMs())),
        reading("HEXPIRETIME", "Returns the expiry of fields as a Unix timestamp in seconds.",
                call -> FIELDS.tell(call, expiryMs -> (expiryMs + 999) / 1000)),
        reading("HPEXPIRETIME", "Returns the expiry of fields as a Unix timestamp in milliseconds.",
                call -> FIELDS.tell(call, expiryMs -> expiryMs)),
        Command.of("HPERSIST", "key FIELDS <numfields field [field ...]>", FIELDS::persist)
                .doc("7.4.0", COMPLEXITY, "Removes the expiry of fields.")
                .flags(WRITE, FAST)
                .keys(RW, UPDATE));

    private FieldExpiryCommands() {}

    private static Command<SlotCall> setting(String name, String time, String summary, Body<SlotCall> body) {
        return Command.of(name, "key " + time + SYNOPSIS, body)
                .doc("7.4.0", COMPLEXITY, summary)
                .flags(WRITE, FAST)
                .keys(RW, UPDATE);
    }

    private static Command<SlotCall> reading(String name, String summary, Body<SlotCall> body) {
        return Command.of(name, "key FIELDS <numfields field [field ...]>", body)
                .doc("7.4.0", COMPLEXITY, summary)
                .flags(READONLY, FAST)
                .keys(RO, ACCESS);
    }
}
