package io.granary.modules.search.suggestion;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.DELETE;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.hash.HashValue;
import io.granary.slots.hash.LiveFields;
import io.granary.slots.members.MemberFamily;
import io.granary.slots.memory.MemoryExhaustedException;
import java.lang.foreign.MemorySegment;
import java.util.List;

/**
 * FT.SUGADD and its relatives: texts that complete what a user types. Redis has a type of its own for them. Here they are the fields of a
 * hash, so replicas, files and moves of slots need to know nothing of them. See {@link Suggestion} for the value of a field.
 */
public final class SuggestionCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.SEARCH,
        Command.of("FT.SUGADD", "key string score:double [INCR] [PAYLOAD payload:string]", SuggestionCommands::add)
                .doc("1.0.0", "O(1)", "Adds a suggestion, or changes its score.")
                .flags(WRITE, DENYOOM)
                .keys(RW, UPDATE),
        Command.of("FT.SUGGET", "key prefix [FUZZY] [WITHSCORES] [WITHPAYLOADS] [MAX max:integer]", SuggestionCommands::get)
                .doc("1.0.0", "O(N) where N is the number of suggestions in the key.",
                        "Returns the best suggestions that begin with a text.")
                .flags(READONLY)
                .keys(RO, ACCESS),
        Command.of("FT.SUGDEL", "key string", SuggestionCommands::delete)
                .doc("1.0.0", "O(1)", "Deletes a suggestion.")
                .flags(WRITE)
                .keys(RW, DELETE),
        Command.of("FT.SUGLEN", "key", SuggestionCommands::length)
                .doc("1.0.0", "O(1)", "Returns the number of suggestions in a key.")
                .flags(READONLY)
                .keys(RO));

    private static final int RESULTS_DEFAULT = 5;
    /** The results are in the heap at the same time. */
    private static final int RESULTS_MAX = 100_000;

    private SuggestionCommands() {}

    private static void add(SlotCall call) {
        Request request = call.request();
        double score = call.floatArg(3);
        boolean adds = false;
        int payload = 0;
        for (int i = 4; i < call.argc(); i++) {
            if (call.is(i, "INCR")) {
                adds = true;
            } else if (call.is(i, "PAYLOAD") && i + 1 < call.argc()) {
                payload = ++i;
            } else {
                throw Errors.SYNTAX;
            }
        }
        Suggestion.requireHeap(payload == 0 ? 0 : request.length(payload));
        HashValue hash = HashValue.toWriteOrCreate(call, 1);
        byte[] earlier = null;
        if (LiveFields.findToSet(call, hash, 2)) {
            score += adds ? Suggestion.scoreIn(hash.value()) : 0;
            earlier = Suggestion.payloadIn(hash.value());
        }
        byte[] value = Suggestion.value(score, payload == 0 ? earlier : request.toBytes(payload));
        MemorySegment bytes = call.scratchCopy(value);
        hash.expect(1, Math.max(value.length, request.length(2)), call.settings().limits());
        try {
            hash.put(request.bytes(), request.offset(2), request.length(2), bytes, 0, value.length, HashValue.NO_EXPIRY,
                    call.settings().limits());
        } catch (MemoryExhaustedException full) {
            MemberFamily.removeIfEmpty(call, 1, hash);
            throw full;
        }
        call.field(2);
        call.changed(1, "hset");
        if (call.recording()) {
            call.rewrite(4).arg("HSET").arg(request, 1).arg(request, 2).arg(bytes, 0, value.length);
        }
        call.reply().integer(hash.size());
    }

    private static void delete(SlotCall call) {
        Request request = call.request();
        HashValue hash = HashValue.toWrite(call, 1);
        boolean found = hash != null && hash.remove(request.bytes(), request.offset(2), request.length(2));
        if (hash != null && found) {
            call.field(2);
            call.changed(1, "hdel");
            MemberFamily.removeIfEmpty(call, 1, hash);
            if (call.recording()) {
                call.rewrite(3).arg("HDEL").arg(request, 1).arg(request, 2);
            }
        }
        call.reply().integer(found ? 1 : 0);
    }

    private static void length(SlotCall call) {
        HashValue hash = HashValue.toRead(call, 1);
        call.reply().integer(hash == null ? 0 : hash.size());
    }

    private static void get(SlotCall call) {
        boolean fuzzy = false;
        boolean withScores = false;
        boolean withPayloads = false;
        int wanted = RESULTS_DEFAULT;
        for (int i = 3; i < call.argc(); i++) {
            if (call.is(i, "FUZZY")) {
                fuzzy = true;
            } else if (call.is(i, "WITHSCORES")) {
                withScores = true;
            } else if (call.is(i, "WITHPAYLOADS")) {
                withPayloads = true;
            } else if (call.is(i, "MAX") && i + 1 < call.argc()) {
                wanted = Math.clamp(call.integerArg(++i), 1, RESULTS_MAX);
            } else {
                throw Errors.SYNTAX;
            }
        }
        HashValue hash = HashValue.toRead(call, 1);
        if (hash == null) {
            call.reply().array(0);
            return;
        }
        Suggestion.requireHeap(call.request().length(2));
        List<Suggestion> found = new SuggestionSearch(call.request().toBytes(2), fuzzy, wanted).in(hash.cursor());
        call.reply().array(found.size() * (1L + (withScores ? 1 : 0) + (withPayloads ? 1 : 0)));
        for (Suggestion each : found) {
            call.reply().bulk(each.text());
            if (withScores) {
                call.reply().dbl(each.score());
            }
            if (withPayloads && each.payload() != null) {
                call.reply().bulk(each.payload());
            } else if (withPayloads) {
                call.reply().nullBulk();
            }
        }
    }
}
