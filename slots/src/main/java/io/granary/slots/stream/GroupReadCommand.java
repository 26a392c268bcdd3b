package io.granary.slots.stream;

import static io.granary.slots.command.CommandFlag.BLOCKING;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.RO;

import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.HeapRoom;
import io.granary.slots.command.KeyWait;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.ValueType;
import java.nio.ByteBuffer;
import java.util.List;

/** XREADGROUP: returns entries to a consumer. These are entries that its group has not read, or pending entries of the consumer. */
public final class GroupReadCommand {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.STREAM,
        Command.of("XREADGROUP", "GROUP <group consumer> [COUNT count] [MAXCOUNT max-count:integer] [MAXSIZE max-size:integer] "
                        + "[BLOCK milliseconds] [CLAIM min-idle-time] [NOACK] STREAMS <key [key ...] id [id ...]>", GroupReadCommand::run)
                .doc("5.0.0", "For each stream mentioned: O(M) with M being the number of elements returned. If M is constant "
                        + "(e.g. always asking for the first 10 elements with COUNT), you can consider it O(1). On the other "
                        + "side when XREADGROUP blocks, XADD will pay the O(N) time in order to serve the N clients blocked on "
                        + "the stream getting new data.",
                        "Returns new or historical messages from a stream for a consumer in a group. Blocks until a message is "
                        + "available otherwise.")
                .flags(WRITE, BLOCKING)
                .keys(RO, ACCESS)
                .keyFinder(ReadOptions::findKeys)
                .history("8.10.0", "Added the `MAXCOUNT` and `MAXSIZE` options."));

    private static final String WHERE = " in XREADGROUP with GROUP option";
    private static final String EMPTY_RESULT = " is meaningless in the context of XREADGROUP: you want to read the history of "
            + "this consumer by specifying a proper ID, or use the > ID to get new messages. The ";
    private static final CommandException LAST_ID =
            Errors.err("The $ ID" + EMPTY_RESULT + "$ ID would just return an empty result set.");
    private static final CommandException LAST_ENTRY =
            Errors.err("The + ID" + EMPTY_RESULT + "+ ID would just return an empty result set.");

    private final SlotCall call;
    private final ReadOptions options;

    /** The number of streams in the reply. */
    private int streams;

    /** For CLAIM: the earliest unix time when a pending entry can be claimed. */
    private long claimableAtMs;

    private GroupReadCommand(SlotCall call) {
        this.call = call;
        this.options = ReadOptions.parse(call, true);
    }

    private static void run(SlotCall call) {
        new GroupReadCommand(call).reply();
    }

    /** Asks for the memory of the entries with which the reply may begin, and changes nothing. All further entries can be left out. */
    public static void requireFirstEntry(SlotCall call) {
        GroupReadCommand read = new GroupReadCommand(call);
        for (int key = read.options.firstKey(); key < read.options.firstKey() + read.options.keys(); key++) {
            StreamValue stream = read.stream(key);
            ConsumerGroup group = read.group(stream, key);
            StreamId before = read.idBefore(key);
            if (before.equals(StreamId.MAX)) {
                EntryCursor entries = stream.entries(group.lastId().next(), StreamId.MAX, false);
                call.requireMemory(entries.next() ? entries.bytes() : 0);
                if (read.options.minIdleMs() != ReadOptions.NONE && group.pending().seek(group.number(), 0, 0)) {
                    call.requireMemory(Claim.entryBytes(stream.entries(), group.pending()));
                }
            } else {
                Consumer consumer = GroupArguments.consumer(call, group, read.options.consumerArg());
                StreamId from = before.next();
                if (consumer != null && group.pending().seek(group.number(), consumer.number(), from.ms(), from.sequence())) {
                    call.requireMemory(Claim.entryBytes(stream.entries(), group.pending()));
                }
            }
        }
    }

    private void reply() {
        int firstKey = options.firstKey();
        int behindKeys = firstKey + options.keys();
        StreamValue stream = stream(firstKey);
        ConsumerGroup group = group(stream, firstKey);
        idBefore(firstKey);
        for (int key = firstKey + 1; key < behindKeys; key++) {
            group(stream(key), key);
            idBefore(key);
        }
        call.repeatNothing();
        ReplyWriter reply = call.reply();
        long mark = reply.buffer().mark();
        ReplyLimit limit = options.limit(call);
        for (int key = firstKey; key < behindKeys && !limit.isReached(); key++) {
            if (options.keys() > 1) {
                stream = stream(key);
                group = group(stream, key);
            }
            read(key, stream, group, limit);
        }
        if (streams == 0) {
            if (options.timeoutMs() == ReadOptions.NONE || !call.await(new KeyWait(firstKey, behindKeys, ValueType.STREAM,
                    options.timeoutMs(), GroupReadCommand::run, true, terms(), claimableAtMs, Request::toBytes))) {
                reply.nullArray();
            }
        } else if (reply.resp3()) {
            reply.mapBefore(mark, streams);
        } else {
            reply.arrayBefore(mark, streams);
        }
    }

    /** The consumers of a group find the same entries, unless they claim after different times. */
    private Object terms() {
        return List.of(ByteBuffer.wrap(HeapRoom.copy(call.request(), options.groupArg())), options.minIdleMs());
    }

    private StreamValue stream(int key) {
        return GroupArguments.stream(call, key, options.groupArg(), WHERE);
    }

    private ConsumerGroup group(StreamValue stream, int key) {
        return GroupArguments.group(call, stream, key, options.groupArg(), WHERE);
    }

    /** The ID after which a stream is read. {@link StreamId#MAX} stands for the entries that the group has not read yet. */
    private StreamId idBefore(int key) {
        Request request = call.request();
        int arg = options.idArg(key);
        if (request.is(arg, "$")) {
            throw LAST_ID;
        }
        if (request.is(arg, "+")) {
            throw LAST_ENTRY;
        }
        return request.is(arg, ">") ? StreamId.MAX : StreamId.parseStrictly(request, arg, 0);
    }

    private void read(int key, StreamValue stream, ConsumerGroup group, ReplyLimit limit) {
        call.store().keep(stream.record());
        Consumer consumer = GroupArguments.consumer(call, group, options.consumerArg());
        boolean isNew = consumer == null;
        if (consumer == null) {
            consumer = GroupArguments.createConsumer(call, group, key, options.consumerArg());
        }
        GroupEffects effects = new GroupEffects(call, key, options.groupArg());
        if (isNew && options.noAck()) {
            effects.consumerCreated(options.consumerArg());
        }
        StreamId before = idBefore(key);
        boolean delivered = false;
        long mark = call.reply().buffer().mark();
        int streamsBefore = streams;
        if (!before.equals(StreamId.MAX)) {
            beginStream(key);
            replyPending(stream, group, consumer, before.next(), limit);
        } else {
            delivered = new Delivery(call, options, stream, group, consumer, effects, limit).run(() -> beginStream(key));
            if (!delivered && streams > streamsBefore) {
                // the first entry did not fit into the reply
                streams = streamsBefore;
                call.reply().buffer().rewind(mark);
            }
        }
        if (options.minIdleMs() != ReadOptions.NONE) {
            long atMs = Math.max(1, group.deliveredSinceMs() + options.minIdleMs());
            claimableAtMs = claimableAtMs == 0 ? atMs : Math.min(claimableAtMs, atMs);
        }
        boolean pending = delivered && !options.noAck();
        consumer.times(call.nowMs(), pending ? call.nowMs() : consumer.activeMs());
        if (isNew && !pending && !options.noAck()) {
            effects.consumerCreated(options.consumerArg());
        }
    }

    private void beginStream(int key) {
        streams++;
        if (!call.reply().resp3()) {
            call.reply().array(2);
        }
        call.reply().bulk(call.request().bytes(), call.request().offset(key), call.request().length(key));
    }

    /** Replies the pending entries of the consumer, and counts another delivery for each. As in Redis, this is not replicated. */
    private void replyPending(StreamValue stream, ConsumerGroup group, Consumer consumer, StreamId from, ReplyLimit limit) {
        PendingEntries pending = group.pending();
        EntryCursor entries = stream.entries();
        ReplyWriter reply = call.reply();
        long mark = reply.buffer().mark();
        long replied = 0;
        boolean more = pending.seek(group.number(), consumer.number(), from.ms(), from.sequence());
        while (more && !limit.isReached()) {
            long before = reply.buffer().mark();
            boolean present = entries.find(pending.ms(), pending.sequence());
            if (present && !limit.mayDeliver(entries)) {
                break;
            }
            if (present) {
                StreamReply.entry(call, entries);
            } else {
                reply.array(2);
                StreamReply.id(call, pending.ms(), pending.sequence());
                reply.nullArray();
            }
            if (!limit.admits(before)) {
                break;
            }
            if (present) {
                pending.deliveredAgain(call.nowMs());
            }
            replied++;
            more = replied != options.count() && pending.next();
        }
        reply.arrayBefore(mark, replied);
    }
}
