package io.granary.tools.surplus;

import io.granary.modules.DataCommands;
import io.granary.node.replay.SlotTrim;
import io.granary.resp.Request;
import io.granary.resp.RequestDecoder;
import io.granary.resp.RequestLimits;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.CommandTable;
import io.granary.slots.command.KeyFlag;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.ReservedKeys;
import io.granary.slots.keyspace.StandaloneDatabases;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;

/** Finds the keys that a saved log changes. It runs no command. A change whose keys the log does not name is a gap. */
final class ChangedKeys {

    private static final RequestLimits LIMITS = new RequestLimits(Integer.MAX_VALUE, Integer.MAX_VALUE, 64 * 1024, Long.MAX_VALUE, true);
    private static final int NAME_CHARS_MAX = 64;

    private final CommandTable<SlotCall> table = new CommandTable<>(DataCommands.FAMILIES);
    private final Request request = new Request();
    private final SavedLog log;
    private final KeySet keys;
    /** The slots of the gaps by their reasons. */
    private final Map<String, SlotSet> unnamed = new LinkedHashMap<>();
    /** By its number in RDBs. */
    private int database;

    private ChangedKeys(SavedLog log, KeySet keys) {
        this.log = log;
        this.keys = keys;
        database = log.database();
    }

    static void find(Path folder, SavedLog log, KeySet keys, Consumer<Gap> gaps) throws IOException {
        ChangedKeys search = new ChangedKeys(log, keys);
        Path file = folder.resolve(log.file());
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ); Arena arena = Arena.ofConfined()) {
            if (channel.size() != log.bytes()) {
                throw new IOException(file + " is damaged: it has " + channel.size() + " bytes instead of " + log.bytes());
            }
            search.read(channel.map(FileChannel.MapMode.READ_ONLY, 0, log.bytes(), arena));
        }
        search.unnamed.forEach((reason, slots) -> gaps.accept(Gap.unlisted(slots, reason)));
    }

    private void read(MemorySegment bytes) {
        RequestDecoder decoder = new RequestDecoder(LIMITS);
        for (long at = 0; at < bytes.byteSize(); at += decoder.consumed()) {
            int length = (int) Math.min(Integer.MAX_VALUE, bytes.byteSize() - at);
            if (decoder.decode(bytes.asSlice(at, length), 0, length, request) != RequestDecoder.Result.COMPLETE) {
                gap(SlotSet.ALL, "the log of " + log.primary() + " cannot be read after " + at + " bytes");
                return;
            }
            take();
        }
    }

    private void take() {
        String name = request.toText(0, NAME_CHARS_MAX).toUpperCase(Locale.ROOT);
        SlotSet moved = SlotTrim.givenUp(request);
        if (moved != null) {
            gap(moved, "they have left " + log.primary() + " and have come back");
            return;
        }
        switch (name) {
            case "MULTI", "EXEC", "PING", "REPLCONF", "CLUSTER", "PUBLISH", "SPUBLISH", "SCRIPT", "FUNCTION", "COMPRESSION" -> { }
            case "SELECT" -> database = number(1);
            case StandaloneDatabases.SELECT -> database = StandaloneDatabases.inFile(StandaloneDatabases.FIRST + number(1));
            case "RESTORE", "RESTORE-ASKING" -> add(database, 1);
            case "MOVE" -> {
                add(database, 1);
                add(neighbour(number(2)), 1);
            }
            case "COPY" -> add(databaseOfCopy(), 2);
            default -> takeDataCommand(name);
        }
    }

    private void takeDataCommand(String name) {
        Command<SlotCall> command = table.find(request);
        if (command == null || !command.accepts(request.count())) {
            gap(SlotSet.ALL, "the log of " + log.primary() + " has the command " + name + ", which this tool does not know");
        } else if (command.is(CommandFlag.WHOLE_KEYSPACE)) {
            gap(StandaloneDatabases.isInFile(database) ? SlotSet.of(slotOfServer(database)) : SlotSet.ALL,
                    log.primary() + " has run " + name + ", which does not name its keys");
        } else {
            command.keys(request, (argument, flags) -> {
                if ((flags & KeyFlag.RO.bit()) == 0) {
                    add(database, argument);
                }
            });
        }
    }

    private int databaseOfCopy() {
        int target = database;
        for (int i = 3; i + 1 < request.count(); i++) {
            target = request.is(i, "DB") ? neighbour(number(i + 1)) : target;
        }
        return target;
    }

    /** A database of the server that is selected, by the number that its clients use. */
    private int neighbour(int number) {
        return !StandaloneDatabases.isInFile(database) ? number : StandaloneDatabases.inFile(
                StandaloneDatabases.firstOfServer(StandaloneDatabases.serverOf(StandaloneDatabases.fromFile(database))) + number);
    }

    private static int slotOfServer(int database) {
        return StandaloneDatabases.slotOf(StandaloneDatabases.fromFile(database));
    }

    private int number(int argument) {
        return Integer.parseInt(request.toText(argument, NAME_CHARS_MAX));
    }

    private void add(int inDatabase, int argument) {
        MemorySegment key = request.bytes().asSlice(request.offset(argument), request.length(argument));
        int slot = StandaloneDatabases.isInFile(inDatabase) ? slotOfServer(inDatabase) : Slot.of(key, 0, request.length(argument));
        // the log also has the keys of slots that have arrived or left
        if (log.slots().contains(slot) && !ReservedKeys.contains(key, 0, request.length(argument))) {
            keys.add(inDatabase, key);
        }
    }

    private void gap(SlotSet slots, String reason) {
        if (slots.intersects(log.slots())) {
            unnamed.merge(reason, slots.and(log.slots()), SlotSet::plus);
        }
    }
}
