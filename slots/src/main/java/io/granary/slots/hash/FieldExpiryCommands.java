package io.granary.slots.hash;

import io.granary.slots.command.Command;
import io.granary.slots.command.SlotCall;
import io.granary.slots.members.MemberExpiryCommands;
import java.util.List;

/** The commands that set and read the expiries of hash fields: HEXPIRE and its family. */
public final class FieldExpiryCommands {

    public static final List<Command<SlotCall>> TABLE = new MemberExpiryCommands(HashFields.FAMILY).table();

    private FieldExpiryCommands() {}
}
