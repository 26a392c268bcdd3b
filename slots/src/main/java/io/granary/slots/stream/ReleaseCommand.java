package io.granary.slots.stream;

import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import java.util.List;

/** XNACK of Redis 8.8: a consumer gives back entries that it cannot process, and other consumers can claim them at once. */
public final class ReleaseCommand {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.STREAM,
        Command.of("XNACK", "key group <SILENT | FAIL | FATAL> IDS <numids id [id ...]> [RETRYCOUNT count] [FORCE]",
                        (SlotCall call) -> new ReleaseCommand(call).run())
                .doc("8.8.0", "O(1) for each message ID processed.",
                        "Gives pending messages back to their consumer group, so that other consumers can claim them.")
                .flags(WRITE, FAST)
                .keys(RW, UPDATE));

    private static final int KEY = 1;
    private static final int GROUP = 2;
    private static final int MODE = 3;
    private static final long NONE = -1;
    private static final CommandException NOT_POSITIVE = Errors.err("numids must be a positive integer");

    private final SlotCall call;
    private final StreamValue stream;
    private final ConsumerGroup group;
    private int firstId;
    private int ids;
    private long deliveries = NONE;
    private boolean force;

    private ReleaseCommand(SlotCall call) {
        this.call = call;
        StreamValue found = StreamValue.toWrite(call, KEY);
        ConsumerGroup named = GroupArguments.find(call, found, GROUP);
        if (found == null || named == null) {
            throw GroupArguments.noKeyOrGroup(call.request(), KEY, GROUP, "");
        }
        stream = found;
        group = named;
        if (!call.is(MODE, "SILENT") && !call.is(MODE, "FAIL") && !call.is(MODE, "FATAL")) {
            throw Errors.err("mode must be SILENT, FAIL, or FATAL");
        }
        readOptions(call.request());
    }

    private void readOptions(Request request) {
        for (int i = MODE + 1; i < call.argc(); i++) {
            boolean more = i + 1 < call.argc();
            if (call.is(i, "IDS") && more) {
                long count = Arguments.between(1, Integer.MAX_VALUE, request, i + 1, NOT_POSITIVE);
                firstId = i + 2;
                if (count > call.argc() - firstId) {
                    throw Errors.err("number of IDs doesn't match numids");
                }
                ids = (int) count;
                i = firstId + ids - 1;
            } else if (call.is(i, "FORCE")) {
                force = true;
            } else if (call.is(i, "RETRYCOUNT") && more) {
                deliveries = Arguments.integer(request, ++i);
                if (deliveries < 0) {
                    throw Errors.err("Invalid RETRYCOUNT value, must be >= 0");
                }
            } else {
                throw Errors.err("Unrecognized XNACK option '" + Errors.text(request, i) + "'");
            }
        }
        if (firstId == 0) {
            throw Errors.err("syntax error, expected IDS keyword");
        }
    }

    private void run() {
        for (int i = 0; i < ids; i++) {
            StreamId.parseStrictly(call.request(), firstId + i, 0);
        }
        GroupEffects effects = new GroupEffects(call, KEY, GROUP);
        PendingEntries pending = group.pending();
        EntryCursor entries = stream.entries();
        call.repeatNothing();
        for (int i = 0; i < ids; i++) {
            StreamId id = StreamId.parseStrictly(call.request(), firstId + i, 0);
            boolean isPending = pending.find(group.number(), id.ms(), id.sequence());
            if (isPending || (force && entries.find(id.ms(), id.sequence()))) {
                group.release(id, deliveriesAfter(isPending ? pending.deliveries() : 0));
                effects.released(pending, group.lastId());
                call.changedMany(1);
            }
        }
        if (call.changes() > 0) {
            call.wakeWaiting(KEY);
        }
        call.reply().integer(call.changes());
    }

    private long deliveriesAfter(long before) {
        if (deliveries != NONE) {
            return deliveries;
        }
        return call.is(MODE, "FATAL") ? Long.MAX_VALUE : call.is(MODE, "SILENT") ? Math.max(0, before - 1) : before;
    }
}
