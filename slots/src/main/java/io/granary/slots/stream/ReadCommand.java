package io.granary.slots.stream;

import static io.granary.slots.command.CommandFlag.BLOCKING;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.RO;

import io.granary.resp.ReplyWriter;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.KeyWait;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.ValueType;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** XREAD: returns the entries of some streams after a given ID for each. If there are none, it waits for one. */
public final class ReadCommand {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.STREAM,
        Command.of("XREAD", "[COUNT count] [MAXCOUNT max-count:integer] [MAXSIZE max-size:integer] "
                        + "[BLOCK milliseconds] STREAMS <key [key ...] id [id ...]>", ReadCommand::run)
                .doc("5.0.0", "", "Returns the entries of some streams after the given IDs, and waits for one if there is none.")
                .flags(BLOCKING, READONLY)
                .keys(RO, ACCESS)
                .keyFinder(ReadOptions::findKeys)
                .history("8.10.0", "Added the `MAXCOUNT` and `MAXSIZE` options."));

    private static final CommandException NEW_FOR_GROUP = Errors.err("The > ID can be specified only when calling XREADGROUP "
            + "using the GROUP <group> <consumer> option.");

    private final SlotCall call;
    private final ReadOptions options;
    private final ReadPositions before;

    private ReadCommand(SlotCall call, ReadOptions options, ReadPositions before) {
        this.call = call;
        this.options = options;
        this.before = before;
    }

    private static void run(SlotCall call) {
        ReadOptions options = ReadOptions.parse(call, false);
        ReadPositions before = new ReadPositions(options.keys(), i -> {
            int key = options.firstKey() + i;
            return idBefore(call.request(), options.idArg(key), StreamValue.toRead(call, key));
        });
        new ReadCommand(call, options, before).reply();
    }

    private static @Nullable StreamId idBefore(Request request, int arg, @Nullable StreamValue stream) {
        if (request.is(arg, "$")) {
            return stream == null ? StreamId.MIN : stream.lastId();
        }
        if (request.is(arg, ">")) {
            throw NEW_FOR_GROUP;
        }
        return request.is(arg, "+") ? null : StreamId.parseStrictly(request, arg, 0);
    }

    private void reply() {
        ReplyWriter reply = call.reply();
        long mark = reply.buffer().mark();
        ReplyLimit limit = options.limit(call);
        int streams = 0;
        for (int i = 0; i < options.keys(); i++) {
            if (!limit.isReached() && read(options.firstKey() + i, before.get(i), limit)) {
                streams++;
            }
        }
        if (streams == 0) {
            await();
        } else if (reply.resp3()) {
            reply.mapBefore(mark, streams);
        } else {
            reply.arrayBefore(mark, streams);
        }
    }

    /** Replies the entries of a stream. Returns false if there are none. */
    private boolean read(int key, @Nullable StreamId behind, ReplyLimit limit) {
        StreamValue stream = StreamValue.toRead(call, key);
        if (stream == null || StreamId.MAX.equals(behind)) {
            return false;
        }
        StreamId first = behind == null ? stream.lastEntryId() : behind.next();
        if (!stream.entries(first, StreamId.MAX, false).next()) {
            return false;
        }
        long mark = call.reply().buffer().mark();
        if (!call.reply().resp3()) {
            call.reply().array(2);
        }
        call.reply().bulk(call.request().bytes(), call.request().offset(key), call.request().length(key));
        if (StreamReply.entries(call, stream.entries(first, StreamId.MAX, false), options.count(), limit) > 0) {
            return true;
        }
        call.reply().buffer().rewind(mark);
        return false;
    }

    /** A copy of an argument, or of the ID that {@code $} has stood for. */
    private byte[] resolved(Request request, int arg) {
        int stream = arg - options.idArg(options.firstKey());
        StreamId last = stream >= 0 && request.is(arg, "$") ? before.get(stream) : null;
        return last == null ? request.toBytes(arg) : last.toString().getBytes(StandardCharsets.ISO_8859_1);
    }

    /** Waits for an entry after the IDs that were the last ones at the time of the command. */
    private void await() {
        KeyWait wait = new KeyWait(
                options.firstKey(), options.firstKey() + options.keys(), ValueType.STREAM, options.timeoutMs(),
                again -> new ReadCommand(again, options, before).reply(), false, before, 0, this::resolved);
        if (options.timeoutMs() == ReadOptions.NONE || !call.await(wait)) {
            call.reply().nullArray();
        }
    }
}
