package io.granary.slots.stream;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.DELETE;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.resp.Request;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.memory.MemoryExhaustedException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The commands on the entries of one stream. */
public final class StreamCommands {

    private static final CommandException ID_IS_ZERO = Errors.err("The ID specified in XADD must be greater than 0-0");
    private static final CommandException ID_IS_TOO_SMALL =
            Errors.err("The ID specified in XADD is equal or smaller than the target stream top item");

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.STREAM,
        Command.of("XADD", "key [NOMKSTREAM] [KEEPREF | DELREF | ACKED] "
                        + "[IDMPAUTO producer:string | IDMP producer:string idempotent-id:string] [<MAXLEN | MINID> [= | ~] threshold "
                        + "[LIMIT count]] <* | id> field value [field value ...]", StreamCommands::xadd)
                .doc("5.0.0", "O(1) when adding a new entry, O(N) when trimming where N being the number of entries evicted.",
                        "Adds an entry to a stream, which is created if the key is missing.")
                .flags(WRITE, DENYOOM, FAST)
                .keys(RW, UPDATE)
                .keyNotes("UPDATE instead of INSERT because of the optional trimming feature")
                .tips("nondeterministic_output")
                .history("6.2.0", "Added the `NOMKSTREAM` option, `MINID` trimming strategy and the `LIMIT` option.")
                .history("7.0.0", "Added support for the `<ms>-*` explicit ID form.")
                .history("8.2.0", "Added the `KEEPREF`, `DELREF` and `ACKED` options.")
                .history("8.6.0", "Added the `IDMP` and `IDMPAUTO` options."),
        Command.of("XLEN", "key", StreamCommands::xlen)
                .doc("5.0.0", "O(1)", "Returns the number of entries in a stream.")
                .flags(READONLY, FAST)
                .keys(RO),
        Command.of("XRANGE", "key start:string end:string [COUNT count]", (SlotCall call) -> range(call, false))
                .doc("5.0.0", "O(N) with N being the number of elements being returned. If N is constant (e.g. always asking "
                        + "for the first 10 elements with COUNT), you can consider it O(1).",
                        "Returns the entries of a stream from one ID to another.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .history("6.2.0", "Added exclusive ranges."),
        Command.of("XREVRANGE", "key end:string start:string [COUNT count]", (SlotCall call) -> range(call, true))
                .doc("5.0.0", "O(N) with N being the number of elements returned. If N is constant (e.g. always asking for the "
                        + "first 10 elements with COUNT), you can consider it O(1).",
                        "Returns the entries of a stream from one ID down to another.")
                .flags(READONLY)
                .keys(RO, ACCESS)
                .history("6.2.0", "Added exclusive ranges."),
        Command.of("XDEL", "key id [id ...]", StreamCommands::xdel)
                .doc("5.0.0", "O(1) for each single item to delete in the stream, regardless of the stream size.",
                        "Deletes entries of a stream by their IDs.")
                .flags(WRITE, FAST)
                .keys(RW, DELETE),
        Command.of("XTRIM", "key <MAXLEN | MINID> [= | ~] threshold [LIMIT count] [KEEPREF | DELREF | ACKED]",
                        StreamCommands::xtrim)
                .doc("5.0.0", "O(N), with N being the number of evicted entries. Constant times are very small however, since "
                        + "entries are organized in macro nodes containing multiple entries that can be released with a single "
                        + "deallocation.", "Removes the oldest entries of a stream.")
                .flags(WRITE)
                .keys(RW, DELETE)
                .tips("nondeterministic_output")
                .history("6.2.0", "Added the `MINID` trimming strategy and the `LIMIT` option.")
                .history("8.2.0", "Added the `KEEPREF`, `DELREF` and `ACKED` options."),
        Command.of("XSETID", "key last-id [ENTRIESADDED entries-added] [MAXDELETEDID max-deleted-id]", StreamCommands::xsetid)
                .doc("5.0.0", "O(1)", "Sets the last ID of a stream: an internal command for replication.")
                .flags(WRITE, DENYOOM, FAST)
                .keys(RW, UPDATE)
                .history("7.0.0", "Added the `entries_added` and `max_deleted_entry_id` arguments."));

    private StreamCommands() {}

    // -- add

    private static void xadd(SlotCall call) {
        Request request = call.request();
        TrimOptions options = TrimOptions.ofAdd(call);
        int idArg = options.idArg();
        boolean generated = idArg < call.argc() && call.is(idArg, '*');
        StreamId withoutSequence = generated || idArg == call.argc() ? null : StreamId.parseWithoutSequence(request, idArg);
        StreamId given = generated || withoutSequence != null || idArg == call.argc()
                ? null : StreamId.parseStrictly(request, idArg, 0);
        int behindId = call.argc() - idArg - 1;
        if (behindId < 2 || behindId % 2 == 1) {
            throw Errors.wrongArity("xadd");
        }
        if (given != null && given.equals(StreamId.MIN)) {
            throw ID_IS_ZERO;
        }
        StreamValue found = StreamValue.toWrite(call, 1);
        if (found == null && options.noMakeStream()) {
            call.reply().nullBulk();
            return;
        }
        IdempotentAdd idempotent = options.producerArg() == 0 ? null : new IdempotentAdd(call, options);
        if (idempotent != null && idempotent.isRepeated(found, generated)) {
            return;
        }
        StreamId last = found == null ? StreamId.MIN : found.lastId();
        StreamId id = idToAdd(call, last, withoutSequence, given);
        if (Arguments.bytes(request, idArg + 1) > NodeWriter.NODE_BYTES_MAX) {
            throw Errors.err("Elements are too large to be stored");
        }
        StreamValue stream = found != null ? found : StreamValue.create(call, 1);
        try {
            stream.append(id, request, idArg + 1, call.settings().limits());
        } catch (MemoryExhaustedException full) {
            if (found == null) {
                call.store().remove(stream.record(), call.hash(1));
            }
            throw full;
        }
        boolean hasOwnLimits = found == null && NewStreamLimits.set(call, stream);
        if (idempotent != null) {
            idempotent.keep(stream, id);
        }
        StreamReply.id(call, id);
        call.changed(1, "xadd");
        OlderEffects older = options.older();
        if (older != null) {
            older.added(id, idArg + 1);
        }
        if (options.trim(stream) > 0) {
            call.alsoChanged(call.store(), 1, "xtrim");
        }
        if (call.recording() && older == null && (given == null || options.isInexact())) {
            options.rewrite(stream, given == null ? id : null);
        }
        if (hasOwnLimits) {
            NewStreamLimits.repeat(call, 1);
        }
        if (idempotent != null) {
            idempotent.repeat(id);
        }
    }

    /** The ID of a new entry, which must be greater than the last ID of the stream. */
    private static StreamId idToAdd(
            SlotCall call, StreamId last, @Nullable StreamId withoutSequence, @Nullable StreamId given) {
        if (last.equals(StreamId.MAX)) {
            throw Errors.err("The stream has exhausted the last possible ID, unable to add more items");
        }
        if (given == null && withoutSequence == null) {
            return Long.compareUnsigned(call.nowMs(), last.ms()) > 0 ? new StreamId(call.nowMs(), 0) : last.next();
        }
        StreamId id = given;
        if (withoutSequence != null) {
            // If the sequence is at its maximum, it must not overflow into the next millisecond.
            id = withoutSequence.ms() == last.ms() && last.sequence() != -1 ? last.next() : withoutSequence;
        }
        if (id == null || !id.isAfter(last)) {
            throw ID_IS_TOO_SMALL;
        }
        return id;
    }

    // -- read

    private static void xlen(SlotCall call) {
        StreamValue stream = StreamValue.toRead(call, 1);
        call.reply().integer(stream == null ? 0 : stream.length());
    }

    private static void range(SlotCall call, boolean backwards) {
        int lowArg = backwards ? 3 : 2;
        int highArg = backwards ? 2 : 3;
        StreamId low = StreamInterval.start(call.request(), lowArg);
        StreamId high = StreamInterval.end(call.request(), highArg);
        long count = -1;
        for (int i = 4; i < call.argc(); i += 2) {
            if (!call.is(i, "COUNT") || i + 1 == call.argc()) {
                throw Errors.SYNTAX;
            }
            count = Math.max(0, call.integerArg(i + 1));
        }
        StreamValue stream = StreamValue.toRead(call, 1);
        if (stream == null) {
            call.reply().array(0);
        } else if (count == 0) {
            call.reply().nullArray();
        } else {
            StreamReply.entries(call, stream.entries(low, high, backwards), Math.max(0, count));
        }
    }

    // -- remove

    private static void xdel(SlotCall call) {
        StreamValue stream = StreamValue.toWrite(call, 1);
        if (stream == null) {
            call.reply().integer(0);
            return;
        }
        for (int i = 2; i < call.argc(); i++) {
            StreamId.parseStrictly(call.request(), i, 0);
        }
        int i = 2;
        try {
            for (; i < call.argc(); i++) {
                if (stream.delete(StreamId.parseStrictly(call.request(), i, 0))) {
                    call.changedMany(1);
                }
            }
        } catch (MemoryExhaustedException full) {
            call.keepPart(stream.record(), false, i, "xdel");
            throw full;
        }
        if (call.changes() > 0) {
            call.alsoChanged(call.store(), 1, "xdel");
        }
        call.reply().integer(call.changes());
    }

    private static void xtrim(SlotCall call) {
        TrimOptions options = TrimOptions.ofTrim(call);
        StreamValue stream = StreamValue.toWrite(call, 1);
        long removed = stream == null ? 0 : options.trim(stream);
        if (stream != null && removed > 0) {
            call.changed(1, "xtrim", removed);
            if (call.recording() && options.older() == null && options.isInexact()) {
                options.rewrite(stream, null);
            }
        }
        call.reply().integer(removed);
    }

    // -- the last ID

    private static void xsetid(SlotCall call) {
        Request request = call.request();
        StreamId id = StreamId.parseStrictly(request, 2, 0);
        long added = -1;
        StreamId maxDeleted = StreamId.MIN;
        for (int i = 3; i < call.argc(); i += 2) {
            boolean more = i + 1 < call.argc();
            if (more && call.is(i, "ENTRIESADDED")) {
                added = call.integerArg(i + 1);
                if (added < 0) {
                    throw Errors.err("entries_added must be positive");
                }
            } else if (more && call.is(i, "MAXDELETEDID")) {
                maxDeleted = StreamId.parseStrictly(request, i + 1, 0);
                if (maxDeleted.isAfter(id)) {
                    throw Errors.err("The ID specified in XSETID is smaller than the provided max_deleted_entry_id");
                }
            } else {
                throw Errors.SYNTAX;
            }
        }
        StreamValue stream = StreamValue.toWrite(call, 1);
        if (stream == null) {
            throw Errors.NO_SUCH_KEY;
        }
        check(stream, id, added);
        new NodeWriter(stream.tree()).forgetDeletedAfter(id);
        if (!maxDeleted.equals(StreamId.MIN)) {
            stream.maxDeletedId(maxDeleted);
        }
        stream.lastId(id);
        if (added != -1) {
            stream.entriesAdded(added);
        }
        call.changedUnwatched(1, "xsetid");
        call.reply().ok();
    }

    private static void check(StreamValue stream, StreamId lastId, long added) {
        if (stream.maxDeletedId().isAfter(lastId)) {
            throw Errors.err("The ID specified in XSETID is smaller than current max_deleted_entry_id");
        }
        if (stream.length() > 0 && stream.lastEntryId().isAfter(lastId)) {
            throw Errors.err("The ID specified in XSETID is smaller than the target stream top item");
        }
        if (stream.length() > 0 && added != -1 && stream.length() > added) {
            throw Errors.err("The entries_added specified in XSETID is smaller than the target stream length");
        }
    }
}
