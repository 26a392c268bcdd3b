package io.granary.slots.stream;

import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.DELETE;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import java.util.ArrayList;
import java.util.List;

/** The commands that assign pending entries to another consumer. */
public final class ClaimCommands {

    private static final int KEY = 1;
    private static final int GROUP = 2;
    private static final int MIN_IDLE = 4;
    private static final int IDS = 5;

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.STREAM,
        Command.of("XCLAIM", "key group consumer min-idle-time id [id ...] [IDLE ms] [TIME unix-time-milliseconds] "
                        + "[RETRYCOUNT count] [FORCE] [JUSTID] [LASTID lastid]", ClaimCommands::claim)
                .doc("5.0.0", "O(log N) with N being the number of messages in the PEL of the consumer group.",
                        "Changes, or acquires, ownership of a message in a consumer group, as if the message was delivered a "
                        + "consumer group member.")
                .flags(WRITE, FAST)
                .keys(RW, UPDATE)
                .tips("nondeterministic_output"),
        Command.of("XAUTOCLAIM", "key group consumer min-idle-time start:string [COUNT count] [JUSTID]", ClaimCommands::autoclaim)
                .doc("6.2.0", "O(1) if COUNT is small.",
                        "Changes, or acquires, ownership of messages in a consumer group, as if the messages were delivered to "
                        + "as consumer group member.")
                .flags(WRITE, FAST)
                .keys(RW, DELETE)
                .tips("nondeterministic_output")
                .history("7.0.0", "Added an element to the reply array, containing deleted entries the command cleared from the "
                        + "PEL"));

    /** The maximum number of entries that XAUTOCLAIM claims without COUNT. */
    private static final long DEFAULT_COUNT = 100;

    /** XAUTOCLAIM examines at most this many entries for each entry that it may claim. */
    private static final int ATTEMPTS_FACTOR = 10;

    private static final long COUNT_MAX = Long.MAX_VALUE / 16;
    private static final CommandException COUNT_OUT_OF_RANGE = Errors.err("COUNT must be > 0");

    private ClaimCommands() {}

    private static long minIdleMs(SlotCall call, String command) {
        return Math.max(0, Arguments.integer(
                call.request(), MIN_IDLE, Errors.err("Invalid min-idle-time argument for " + command)));
    }

    private static void claim(SlotCall call) {
        StreamValue stream = GroupArguments.stream(call, KEY, GROUP, "");
        ConsumerGroup group = GroupArguments.group(call, stream, KEY, GROUP, "");
        long minIdleMs = minIdleMs(call, "XCLAIM");
        List<StreamId> ids = new ArrayList<>();
        while (ids.size() + IDS < call.argc()) {
            try {
                ids.add(StreamId.parseStrictly(call.request(), ids.size() + IDS, 0));
            } catch (CommandException _) {
                break;
            }
        }
        ClaimOptions options = ClaimOptions.parse(call, ids.size() + IDS);
        StreamId lastId = group.lastId();
        boolean moved = options.lastId().isAfter(lastId);
        Claim claim = new Claim(call, stream, group, options);
        if (moved) {
            lastId = options.lastId();
            group.read(lastId, group.entriesRead());
        }
        long mark = call.reply().buffer().mark();
        for (StreamId id : ids) {
            if (group.pending().find(group.number(), id.ms(), id.sequence())) {
                claim.pending(minIdleMs);
            } else if (options.force()) {
                claim.missing(id);
            }
        }
        call.reply().arrayBefore(mark, claim.claimed());
        if (moved && !claim.isRepeated()) {
            claim.effects().read(lastId, group.entriesRead());
            call.changedMany(1);
        }
        claim.end();
    }

    /** As {@link GroupReadCommand#requireFirstEntry}, for XAUTOCLAIM. */
    public static void requireFirstEntry(SlotCall call) {
        StreamId start = StreamInterval.start(call.request(), IDS);
        StreamValue stream = GroupArguments.stream(call, KEY, GROUP, "");
        ConsumerGroup group = GroupArguments.group(call, stream, KEY, GROUP, "");
        if (group.pending().seek(group.number(), start.ms(), start.sequence())) {
            call.requireMemory(Claim.entryBytes(stream.entries(), group.pending()));
        }
    }

    private static void autoclaim(SlotCall call) {
        long minIdleMs = minIdleMs(call, "XAUTOCLAIM");
        StreamId start = StreamInterval.start(call.request(), IDS);
        long count = DEFAULT_COUNT;
        boolean justId = false;
        for (int i = IDS + 1; i < call.argc(); i++) {
            if (call.is(i, "COUNT") && i + 1 < call.argc()) {
                count = Arguments.between(1, COUNT_MAX, call.request(), ++i, COUNT_OUT_OF_RANGE);
            } else if (call.is(i, "JUSTID")) {
                justId = true;
            } else {
                throw Errors.SYNTAX;
            }
        }
        StreamValue stream = GroupArguments.stream(call, KEY, GROUP, "");
        ConsumerGroup group = GroupArguments.group(call, stream, KEY, GROUP, "");
        Claim claim = new Claim(call, stream, group, ClaimOptions.justNow(call, justId));
        PendingEntries pending = group.pending();
        call.reply().array(3);
        long mark = call.reply().buffer().mark();
        boolean more = pending.seek(group.number(), start.ms(), start.sequence());
        for (long attempts = count * ATTEMPTS_FACTOR;
                more && attempts > 0 && claim.claimed() + claim.deleted().size() < count; attempts--) {
            claim.pending(minIdleMs);
            more = pending.next();
            if (more && !claim.hasMemory(mark)) {
                break;
            }
        }
        StreamId next = more ? pending.id() : StreamId.MIN;
        call.reply().arrayBefore(mark, claim.claimed());
        call.reply().bulkBefore(mark, next.toString());
        call.reply().array(claim.deleted().size());
        claim.deleted().forEach(id -> StreamReply.id(call, id));
        claim.end();
    }
}
