package io.granary.slots.stream;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.LOADING;
import static io.granary.slots.command.CommandFlag.STALE;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.DELETE;
import static io.granary.slots.command.KeyFlag.INSERT;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.HelpText;
import io.granary.slots.command.SlotCall;
import io.granary.slots.memory.MemoryExhaustedException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** XGROUP: consumer groups and their consumers. */
public final class GroupCommands {

    private static final int KEY = 2;
    private static final int GROUP = 3;
    private static final int ID = 4;
    private static final int CONSUMER = 4;
    private static final int OPTIONS = 5;

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.STREAM,
        Command.<SlotCall>container("XGROUP")
                .doc("5.0.0", "Depends on subcommand.", "A container for consumer groups commands."),
        Command.of("XGROUP CREATE", "key group <id | $> [MKSTREAM] [ENTRIESREAD entries-read]", GroupCommands::create)
                .doc("5.0.0", "O(1)", "Creates a consumer group.")
                .flags(WRITE, DENYOOM)
                .keys(RW, INSERT)
                .history("7.0.0", "Added the `entries_read` named argument."),
        Command.of("XGROUP CREATECONSUMER", "key group consumer", GroupCommands::createConsumer)
                .doc("6.2.0", "O(1)", "Creates a consumer in a consumer group.")
                .flags(WRITE, DENYOOM)
                .keys(RW, INSERT),
        Command.of("XGROUP DELCONSUMER", "key group consumer", GroupCommands::deleteConsumer)
                .doc("5.0.0", "O(1)", "Deletes a consumer from a consumer group.")
                .flags(WRITE)
                .keys(RW, DELETE),
        Command.of("XGROUP DESTROY", "key group", GroupCommands::destroy)
                .doc("5.0.0", "O(N) where N is the number of entries in the group's pending entries list (PEL).",
                        "Destroys a consumer group.")
                .flags(WRITE)
                .keys(RW, DELETE),
        Command.of("XGROUP HELP", "", GroupCommands::help)
                .doc("5.0.0", "O(1)", "Returns helpful text about the different subcommands.")
                .flags(LOADING, STALE),
        Command.of("XGROUP SETID", "key group <id | $> [ENTRIESREAD entries-read]", GroupCommands::setId)
                .doc("5.0.0", "O(1)", "Sets the last-delivered ID of a consumer group.")
                .flags(WRITE)
                .keys(RW, UPDATE)
                .history("7.0.0", "Added the optional `entries_read` argument."));

    private static final CommandException NO_KEY = Errors.err("The XGROUP subcommand requires the key to exist. Note that for "
            + "CREATE you may want to use the MKSTREAM option to create an empty stream automatically.");

    private static final HelpText HELP = new HelpText(
            "CREATE <key> <groupname> <id|$> [option]",
            "    Create a new consumer group. Options are:",
            "    * MKSTREAM",
            "      Create the empty stream if it does not exist.",
            "    * ENTRIESREAD entries_read",
            "      Set the group's entries_read counter (internal use).",
            "CREATECONSUMER <key> <groupname> <consumer>",
            "    Create a new consumer in the specified group.",
            "DELCONSUMER <key> <groupname> <consumer>",
            "    Remove the specified consumer.",
            "DESTROY <key> <groupname>",
            "    Remove the specified group.",
            "SETID <key> <groupname> <id|$> [ENTRIESREAD entries_read]",
            "    Set the current group ID and entries_read counter.");

    private GroupCommands() {}

    private static void help(SlotCall call) {
        HELP.write(call.request(), call.reply());
    }

    // -- groups

    private static void create(SlotCall call) {
        long entriesRead = ConsumerGroup.UNKNOWN;
        boolean makesStream = false;
        for (int i = OPTIONS; i < call.argc(); i++) {
            if (call.is(i, "MKSTREAM")) {
                makesStream = true;
            } else {
                entriesRead = entriesReadOption(call, i++);
            }
        }
        StreamValue found = StreamValue.toWrite(call, KEY);
        if (found == null && !makesStream) {
            throw NO_KEY;
        }
        if (call.argc() > OPTIONS + 3) {
            throw Errors.subcommandSyntax(call.request());
        }
        StreamId lastId = isLast(call) ? lastId(found) : StreamId.parseStrictly(call.request(), ID, 0);
        if (GroupArguments.find(call, found, GROUP) != null) {
            throw new CommandException("BUSYGROUP Consumer Group name already exists");
        }
        StreamValue stream = createGroup(call, found, lastId, entriesRead);
        if (found == null) {
            call.changed(KEY, "xgroup-create");
            if (NewStreamLimits.set(call, stream)) {
                NewStreamLimits.repeat(call, KEY);
            }
        } else {
            call.changedUnwatched(KEY, "xgroup-create");
        }
        call.reply().ok();
    }

    private static StreamValue createGroup(SlotCall call, @Nullable StreamValue found, StreamId lastId, long entriesRead) {
        StreamValue stream = found != null ? found : StreamValue.create(call, KEY);
        Request request = call.request();
        try {
            stream.consumerGroups().create(
                    request.bytes(), request.offset(GROUP), request.length(GROUP), lastId, Math.min(entriesRead, stream.entriesAdded()));
        } catch (MemoryExhaustedException full) {
            if (found == null) {
                call.store().remove(stream.record(), call.hash(KEY));
            }
            throw full;
        }
        return stream;
    }

    private static long entriesReadOption(SlotCall call, int arg) {
        if (!call.is(arg, "ENTRIESREAD") || arg + 1 == call.argc()) {
            throw Errors.subcommandSyntax(call.request());
        }
        long entriesRead = call.integerArg(arg + 1);
        if (entriesRead < ConsumerGroup.UNKNOWN) {
            throw Errors.err("value for ENTRIESREAD must be positive or -1");
        }
        return entriesRead;
    }

    /** Whether the ID is that of the last entry. */
    private static boolean isLast(SlotCall call) {
        return call.is(ID, "$");
    }

    private static StreamId lastId(@Nullable StreamValue stream) {
        return stream == null ? StreamId.MIN : stream.lastId();
    }

    private static void setId(SlotCall call) {
        long entriesRead = ConsumerGroup.UNKNOWN;
        for (int i = OPTIONS; i < call.argc(); i += 2) {
            entriesRead = entriesReadOption(call, i);
        }
        StreamValue stream = toWrite(call);
        ConsumerGroup group = GroupArguments.require(call, stream, KEY, GROUP);
        if (call.argc() > OPTIONS + 2) {
            throw Errors.subcommandSyntax(call.request());
        }
        group.read(isLast(call) ? stream.lastId() : StreamId.parse(call.request(), ID, 0),
                Math.min(entriesRead, stream.entriesAdded()));
        call.changedUnwatched(KEY, "xgroup-setid");
        call.reply().ok();
    }

    private static StreamValue toWrite(SlotCall call) {
        StreamValue stream = StreamValue.toWrite(call, KEY);
        if (stream == null) {
            throw NO_KEY;
        }
        return stream;
    }

    private static void destroy(SlotCall call) {
        StreamValue stream = toWrite(call);
        ConsumerGroup group = GroupArguments.find(call, stream, GROUP);
        if (group != null) {
            stream.consumerGroups().remove(group);
            call.changedUnwatched(KEY, "xgroup-destroy");
            call.wakeWaiting(KEY);
        }
        call.reply().integer(group == null ? 0 : 1);
    }

    // -- consumers

    private static void createConsumer(SlotCall call) {
        ConsumerGroup group = GroupArguments.require(call, toWrite(call), KEY, GROUP);
        boolean isNew = GroupArguments.consumer(call, group, CONSUMER) == null;
        if (isNew) {
            GroupArguments.createConsumer(call, group, KEY, CONSUMER);
        }
        call.reply().integer(isNew ? 1 : 0);
    }

    private static void deleteConsumer(SlotCall call) {
        ConsumerGroup group = GroupArguments.require(call, toWrite(call), KEY, GROUP);
        Consumer consumer = GroupArguments.consumer(call, group, CONSUMER);
        long pending = 0;
        if (consumer != null && !consumer.isReleaseList()) {
            pending = consumer.pendingCount();
            group.remove(consumer);
            call.changedUnwatched(KEY, "xgroup-delconsumer");
        }
        call.reply().integer(pending);
    }
}
