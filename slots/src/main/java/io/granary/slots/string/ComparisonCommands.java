package io.granary.slots.string;

import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.DELETE;
import static io.granary.slots.command.KeyFlag.RM;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.VARIABLE_FLAGS;

import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.KeyFlag;
import io.granary.slots.command.KeyVisitor;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.SlotStore;
import java.util.List;

/** The commands that delete a key only if its string is the expected one, and DIGEST, which returns the digest to expect. */
public final class ComparisonCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.STRING,
        Command.of("DELEX",
                "key [IFEQ ifeq-value | IFNE ifne-value | IFDEQ ifdeq-digest:integer | IFDNE ifdne-digest:integer]",
                ComparisonCommands::delex)
                .doc("8.4.0", "O(1) for IFEQ and IFNE, O(N) for IFDEQ and IFDNE, N bytes in the string.",
                        "Deletes a key if its string, or the digest of its string, is the expected one.")
                .flags(WRITE, FAST)
                .keys(RW, DELETE, VARIABLE_FLAGS)
                .keyFinder(ComparisonCommands::keysOfDelex),
        Command.of("DELIFEQ", "key value", ComparisonCommands::delifeq)
                .doc("Valkey 9.0.0", "O(1)", "Deletes a key if its string is the expected one.")
                .flags(WRITE, FAST)
                .keys(RM, DELETE),
        Command.of("DIGEST", "key", ComparisonCommands::digest)
                .doc("8.4.0", "O(N), N bytes in the string.", "Returns the XXH3 hash of a string as hexadecimal digits.")
                .flags(READONLY, FAST)
                .keys(RO, ACCESS));

    private ComparisonCommands() {}

    /** DELEX reads the old value only to compare it. */
    private static int keysOfDelex(Request request, KeyVisitor visitor) {
        boolean reads = false;
        for (int i = 2; i < request.count(); i++) {
            reads |= StringCondition.at(request, i) != null;
        }
        visitor.visit(1, KeyFlag.bits(reads ? RW : RM, DELETE));
        return 1;
    }

    private static void delex(SlotCall call) {
        if (call.argc() != 2 && call.argc() != 4) {
            throw Errors.wrongArity("delex");
        }
        long record = call.argc() == 2 ? call.lookupWrite(1) : call.lookupRead(1);
        if (record == SlotStore.NONE && call.argc() == 2) {
            call.absent(1);
        }
        if (record == SlotStore.NONE || (call.argc() == 4 && !holds(call, record))) {
            call.reply().integer(0);
        } else {
            call.deleteFirstKey(record, false);
            call.reply().integer(1);
        }
    }

    private static boolean holds(SlotCall call, long record) {
        if (!call.isString(record)) {
            throw Errors.err("Key should be of string type if conditions are specified");
        }
        StringCondition condition = StringCondition.at(call.request(), 2);
        if (condition == null) {
            throw Errors.err("Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE");
        }
        return condition.holds(call, record, 3);
    }

    private static void delifeq(SlotCall call) {
        long record = call.lookupWrite(1);
        call.requireString(record);
        if (record == SlotStore.NONE || !StringCondition.IFEQ.holds(call, record, 2)) {
            call.reply().integer(0);
        } else {
            call.deleteFirstKey(record, false);
            call.reply().integer(1);
        }
    }

    private static void digest(SlotCall call) {
        long record = call.lookupRead(1);
        if (record == SlotStore.NONE) {
            call.reply().nullBulk();
        } else {
            call.requireString(record);
            call.reply().bulk(StringCondition.digest(call, record));
        }
    }
}
