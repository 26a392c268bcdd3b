package io.granary.slots.stream;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.Encoding;
import java.util.List;

/** XCFGSET and XIDMPRECORD of Redis 8.6: the idempotent IDs that a stream keeps for its producers. */
public final class ProducerCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.STREAM,
        Command.of("XCFGSET", "key [IDMP-DURATION seconds] [IDMP-MAXSIZE entries]", ProducerCommands::configure)
                .doc("8.6.0", "O(N) where N is the number of idempotent IDs that are removed.",
                        "Sets how many idempotent IDs of each producer a stream keeps, and for how long.")
                .flags(WRITE, FAST)
                .keys(RW, UPDATE)
                .since(FeatureLevel.V0_7_0),
        Command.of("XIDMPRECORD", "key producer:string idempotent-id:string id", ProducerCommands::record)
                .doc("8.6.2", "O(1)", "Sets the idempotent ID of an entry. Masters and append-only files use it.")
                .flags(WRITE, DENYOOM, FAST)
                .keys(RW, UPDATE)
                .since(FeatureLevel.V0_7_0));

    private static final int KEY = 1;
    private static final int PRODUCER = 2;
    private static final int IDEMPOTENT_ID = 3;
    private static final int ENTRY = 4;
    private static final long SECONDS_MAX = 86_400;
    private static final long ENTRIES_MAX = 10_000;

    private ProducerCommands() {}

    private static StreamValue stream(SlotCall call) {
        StreamValue stream = StreamValue.toWrite(call, KEY);
        if (stream == null) {
            throw Errors.NO_SUCH_KEY;
        }
        return stream;
    }

    private static void configure(SlotCall call) {
        IdempotentIds ids = new IdempotentIds(stream(call));
        long seconds = 0;
        long entries = 0;
        for (int i = 2; i < call.argc(); i += 2) {
            boolean more = i + 1 < call.argc();
            if (more && call.is(i, "IDMP-DURATION")) {
                seconds = setting(call, i, seconds, SECONDS_MAX, " seconds");
            } else if (more && call.is(i, "IDMP-MAXSIZE")) {
                entries = setting(call, i, entries, ENTRIES_MAX, " entries");
            } else {
                throw Errors.SYNTAX;
            }
        }
        if (seconds == 0 && entries == 0) {
            throw Errors.err("At least one parameter must be specified");
        }
        if (ids.configure(seconds == 0 ? ids.seconds() : seconds, entries == 0 ? ids.maximum() : entries)) {
            call.changed(KEY, null);
        }
        call.store().encoding(call.lookupWrite(KEY), Encoding.STREAM_IDEMPOTENT.code);
        call.reply().ok();
    }

    private static long setting(SlotCall call, int arg, long before, long max, String unit) {
        String name = call.is(arg, "IDMP-DURATION") ? "IDMP-DURATION" : "IDMP-MAXSIZE";
        if (before != 0) {
            throw Errors.err(name + " specified multiple times");
        }
        long value = call.integerArg(arg + 1);
        if (value < 1 || value > max) {
            throw Errors.err(name + " must be between 1 and " + max + unit);
        }
        return value;
    }

    private static void record(SlotCall call) {
        Request request = call.request();
        StreamId entry = StreamId.parseStrictly(request, ENTRY, 0);
        if (request.length(PRODUCER) == 0) {
            throw Errors.err("producer ID must be non-empty");
        }
        if (request.length(IDEMPOTENT_ID) == 0) {
            throw Errors.err("idempotent ID must be non-empty");
        }
        StreamValue stream = stream(call);
        // a primary also remembers the IDs of entries that it has deleted
        if (!call.settings().streamed() && !stream.entries().find(entry.ms(), entry.sequence())) {
            throw Errors.err("No such message in stream");
        }
        IdempotentIds ids = new IdempotentIds(stream);
        // a master that has forgotten an older entry with this ID may already use it again
        StreamId known = call.settings().streamed() ? null : ids.find(
                request.bytes(), request.offset(PRODUCER), request.length(PRODUCER),
                request.bytes(), request.offset(IDEMPOTENT_ID), request.length(IDEMPOTENT_ID), call.nowMs());
        if (known != null && !known.equals(entry)) {
            throw Errors.err("IID already exists for this producer with a different stream ID");
        }
        if (known == null) {
            ids.add(request.bytes(), request.offset(PRODUCER), request.length(PRODUCER),
                    request.bytes(), request.offset(IDEMPOTENT_ID), request.length(IDEMPOTENT_ID), entry, call.nowMs());
            call.store().encoding(stream.record(), Encoding.STREAM_IDEMPOTENT.code);
            call.changed(KEY, null);
        }
        call.reply().ok();
    }
}
