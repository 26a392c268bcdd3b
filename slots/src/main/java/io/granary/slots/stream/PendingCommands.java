package io.granary.slots.stream;

import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.resp.ReplyWriter;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.memory.MemoryExhaustedException;
import java.util.List;

/** XACK and XPENDING: the commands that acknowledge and list pending entries. */
public final class PendingCommands {

    private static final int KEY = 1;
    private static final int GROUP = 2;
    private static final int IDS = 3;

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.STREAM,
        Command.of("XACK", "key group id [id ...]", PendingCommands::ack)
                .doc("5.0.0", "O(1) for each message ID processed.",
                        "Returns the number of messages that were successfully acknowledged by the consumer group member of a "
                        + "stream.")
                .flags(WRITE, FAST)
                .keys(RW, UPDATE),
        Command.of("XPENDING", "key group [[IDLE min-idle-time:integer] start:string end:string count [consumer]]",
                PendingCommands::pending)
                .doc("5.0.0", "O(N) with N being the number of elements returned, so asking for a small fixed number of entries "
                        + "per call is O(1). O(M), where M is the total number of entries scanned when used with the IDLE "
                        + "filter. When the command returns just the summary and the list of consumers is small, it runs in "
                        + "O(1) time; otherwise, an additional O(N) time for iterating every consumer.",
                        "Returns the information and entries from a stream consumer group's pending entries list.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .tips("nondeterministic_output")
                .history("6.2.0", "Added the `IDLE` option and exclusive range intervals."));

    private PendingCommands() {}

    // -- XACK

    private static void ack(SlotCall call) {
        StreamValue stream = StreamValue.toRead(call, KEY);
        ConsumerGroup group = GroupArguments.find(call, stream, GROUP);
        if (stream == null || group == null) {
            call.reply().integer(0);
            return;
        }
        StreamId[] ids = new StreamId[call.argc() - IDS];
        for (int i = 0; i < ids.length; i++) {
            ids[i] = StreamId.parseStrictly(call.request(), i + IDS, 0);
        }
        call.store().keep(stream.record());
        PendingEntries pending = stream.consumerGroups().pending();
        for (int i = 0; i < ids.length; i++) {
            try {
                call.changedMany(pending.remove(group.number(), ids[i].ms(), ids[i].sequence()) ? 1 : 0);
            } catch (MemoryExhaustedException full) {
                call.repeatPart(i + IDS);
                throw full;
            }
        }
        call.reply().integer(call.changes());
    }

    // -- XPENDING

    private static void pending(SlotCall call) {
        if (call.argc() == IDS) {
            summary(call);
            return;
        }
        if (call.argc() < IDS + 3 || call.argc() > IDS + 6) {
            throw Errors.SYNTAX;
        }
        int start = IDS;
        long minIdleMs = 0;
        if (call.is(IDS, "IDLE")) {
            minIdleMs = call.integerArg(IDS + 1);
            start += 2;
            if (call.argc() < start + 3) {
                throw Errors.SYNTAX;
            }
        }
        long count = call.integerArg(start + 2);
        StreamId from = StreamInterval.start(call.request(), start);
        StreamId to = StreamInterval.end(call.request(), start + 1);
        ConsumerGroup group = group(call);
        int owner = group.number();
        if (start + 3 < call.argc()) {
            Consumer consumer = GroupArguments.consumer(call, group, start + 3);
            if (consumer == null || consumer.isReleaseList()) {
                call.reply().array(0);
                return;
            }
            owner = consumer.number();
        }
        entries(call, group, owner, from, to, count, minIdleMs);
    }

    private static ConsumerGroup group(SlotCall call) {
        return GroupArguments.group(call, GroupArguments.stream(call, KEY, GROUP, ""), KEY, GROUP, "");
    }

    private static void entries(
            SlotCall call, ConsumerGroup group, int owner, StreamId from, StreamId to, long count, long minIdleMs) {
        ReplyWriter reply = call.reply();
        PendingEntries pending = group.pending();
        long mark = reply.buffer().mark();
        long replied = 0;
        boolean more = replied < count && pending.seek(group.number(), owner, from.ms(), from.sequence());
        while (more && StreamId.compare(pending.ms(), pending.sequence(), to.ms(), to.sequence()) <= 0) {
            long idleMs = call.nowMs() - pending.deliveredMs();
            if (minIdleMs == 0 || idleMs >= minIdleMs) {
                reply.array(4);
                StreamReply.id(call, pending.ms(), pending.sequence());
                Consumer receiver = group.consumer(pending.consumer());
                StreamReply.name(call, receiver.name());
                reply.integer(receiver.isReleaseList() ? -1 : Math.max(0, idleMs));
                reply.integer(pending.deliveries());
                replied++;
            }
            more = replied < count && pending.next();
        }
        reply.arrayBefore(mark, replied);
    }

    private static void summary(SlotCall call) {
        ConsumerGroup group = group(call);
        ReplyWriter reply = call.reply();
        reply.array(4);
        reply.integer(group.pendingCount());
        PendingEntries pending = group.pending();
        if (!pending.seek(group.number(), 0, 0)) {
            reply.nullBulk();
            reply.nullBulk();
            reply.nullArray();
            return;
        }
        StreamReply.id(call, pending.ms(), pending.sequence());
        pending.last(group.number());
        StreamReply.id(call, pending.ms(), pending.sequence());
        List<ConsumerGroup.Listed> consumers = group.consumersWithPending();
        reply.array(consumers.size());
        for (ConsumerGroup.Listed consumer : consumers) {
            reply.array(2);
            StreamReply.name(call, consumer.name());
            reply.bulkInteger(consumer.pendingCount());
        }
    }
}
