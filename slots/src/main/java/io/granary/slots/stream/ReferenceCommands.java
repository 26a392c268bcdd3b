package io.granary.slots.stream;

import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.DELETE;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.Effects;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.memory.MemoryExhaustedException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** XACKDEL and XDELEX: the commands that delete entries depending on the groups that refer to them. */
public final class ReferenceCommands {

    private static final int KEY = 1;
    private static final int GROUP = 2;

    // The results for an entry:
    private static final int NOT_FOUND = -1;
    private static final int DELETED = 1;
    private static final int REFERRED_TO = 2;

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.STREAM,
        Command.of("XACKDEL", "key group [KEEPREF | DELREF | ACKED] IDS <numids id [id ...]>",
                        (SlotCall call) -> new ReferenceCommands(call, true).run())
                .doc("8.2.0", "O(1) for each message ID processed.",
                        "Acknowledges and deletes one or multiple messages for a stream consumer group.")
                .flags(WRITE, FAST)
                .keys(RW, UPDATE, DELETE),
        Command.of("XDELEX", "key [KEEPREF | DELREF | ACKED] IDS <numids id [id ...]>",
                        (SlotCall call) -> new ReferenceCommands(call, false).run())
                .doc("8.2.0", "O(1) for each single item to delete in the stream, regardless of the stream size.",
                        "Deletes one or multiple entries from the stream.")
                .flags(WRITE, FAST)
                .keys(RW, DELETE));

    private final SlotCall call;

    /** Whether the command first acknowledges the entries. Then it ignores entries that are not pending for the group. */
    private final boolean acknowledges;
    private final @Nullable OlderEffects older;

    private ReferenceCommands(SlotCall call, boolean acknowledges) {
        this.call = call;
        this.acknowledges = acknowledges;
        this.older = OlderEffects.ifNeeded(call);
    }

    private void run() {
        Request request = call.request();
        StreamValue stream = acknowledges ? StreamValue.toRead(call, KEY) : StreamValue.toWrite(call, KEY);
        DeletionOptions options = DeletionOptions.parse(call, acknowledges ? GROUP + 1 : KEY + 1);
        ConsumerGroup group = acknowledges ? GroupArguments.find(call, stream, GROUP) : null;
        if (stream == null || (acknowledges && group == null)) {
            call.reply().array(options.ids());
            for (int i = 0; i < options.ids(); i++) {
                call.reply().integer(NOT_FOUND);
            }
            return;
        }
        for (int i = 0; i < options.ids(); i++) {
            StreamId.parseStrictly(request, options.firstId() + i, 0);
        }
        call.reply().array(options.ids());
        call.store().keep(stream.record());
        long before = stream.length();
        for (int i = 0; i < options.ids(); i++) {
            StreamId id = StreamId.parseStrictly(request, options.firstId() + i, 0);
            try {
                call.reply().integer(group == null || acknowledge(group, id) ? delete(stream, options, id) : NOT_FOUND);
            } catch (MemoryExhaustedException full) {
                if (older == null) {
                    repeat(options, i);
                    GroupEffects.repeatForgotten(call, stream, id);
                }
                if (stream.length() < before) {
                    call.alsoChanged(call.store(), KEY, "xdel");
                }
                throw full;
            }
        }
        if (stream.length() < before) {
            call.alsoChanged(call.store(), KEY, "xdel");
        }
    }

    private boolean acknowledge(ConsumerGroup group, StreamId id) {
        boolean found = group.pending().remove(group.number(), id.ms(), id.sequence());
        call.changedMany(found ? 1 : 0);
        if (found && older != null) {
            older.acknowledged(group, id);
        }
        return found;
    }

    private int delete(StreamValue stream, DeletionOptions options, StreamId id) {
        switch (options.references()) {
            case ACKED -> {
                if (stream.consumerGroups().refersTo(id)) {
                    return REFERRED_TO;
                }
            }
            case DELREF -> call.changedMany(stream.consumerGroups().forget(id, older));
            case KEEPREF -> { }
        }
        boolean deleted = stream.delete(id);
        call.changedMany(deleted ? 1 : 0);
        if (deleted && older != null) {
            older.deleted(id);
        }
        return deleted || acknowledges ? DELETED : NOT_FOUND;
    }

    /** Replicates the command for the first IDs only, because memory ran out for the others. */
    private void repeat(DeletionOptions options, int ids) {
        if (call.recording() && ids > 0 && call.changes() > 0) {
            Request request = call.request();
            Effects effects = call.rewrite((acknowledges ? 6 : 5) + ids).arg(request, 0).arg(request, KEY);
            if (acknowledges) {
                effects.arg(request, GROUP);
            }
            effects.arg(options.references().name()).arg("IDS").arg(ids).args(request, options.firstId(), options.firstId() + ids);
        }
    }
}
