package io.granary.node.dispatch;

import io.granary.modules.DataTypes;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.Group;
import io.granary.slots.keyspace.SlotStore;
import java.util.List;

/** The keys that a command may use although it does not name them, such as the destinations of a time series. */
final class LinkedKeys {

    private LinkedKeys() {}

    static boolean concern(Command<?> command) {
        return command.group() == Group.TIMESERIES || command.is(CommandFlag.RUNS_SCRIPT) || command.name().startsWith("RENAME");
    }

    /** Those of the key in an argument. The lock of its slot is held. */
    static List<byte[]> of(SlotStore store, Request request, int argument) {
        long record = store.find(request.bytes(), request.offset(argument), request.length(argument));
        return record == SlotStore.NONE || store.notes().isDamaged(record) ? List.of()
                : DataTypes.KINDS.of(store, record).linkedKeys(store, record);
    }
}
