package io.granary.slots.keys;

import static io.granary.slots.command.CommandFlag.FAST;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.TOUCHES_ARBITRARY_KEYS;
import static io.granary.slots.command.CommandFlag.WHOLE_KEYSPACE;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.Group;
import io.granary.slots.command.Reach;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.SlotStore;
import java.util.List;

/** The subcommands of BLESS: they protect keys from eviction. */
public final class BlessCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.GENERIC,
        Command.<SlotCall>container("BLESS")
                .doc("8.12.0", "Depends on subcommand.", "A container for commands that protect keys from eviction."),
        Command.of("BLESS SET", "key NO-EVICT", (SlotCall call) -> bless(call, true))
                .doc("8.12.0", "O(1)", "Protects a key from eviction.")
                .flags(WRITE, FAST)
                .keys(RW, UPDATE)
                .since(FeatureLevel.V0_7_0),
        Command.of("BLESS CLEAR", "key NO-EVICT", (SlotCall call) -> bless(call, false))
                .doc("8.12.0", "O(1)", "Allows the eviction of a key again.")
                .flags(WRITE, FAST)
                .keys(RW, UPDATE)
                .since(FeatureLevel.V0_7_0),
        Command.of("BLESS GET", "key", BlessCommands::get)
                .doc("8.12.0", "O(1)", "Returns how a key is protected.")
                .flags(READONLY, FAST)
                .keys(RO),
        Command.of("BLESS SCAN", "cursor NO-EVICT [COUNT count]", BlessCommands::scan)
                .reach(Reach.FILTERED)
                .doc("8.12.0", "O(N) for a complete iteration, where N is the number of keys in the database.",
                        "Iterates over the keys that are protected from eviction.")
                .flags(READONLY, TOUCHES_ARBITRARY_KEYS, WHOLE_KEYSPACE)
                .tips("nondeterministic_output", "request_policy:special", "response_policy:special"));

    private BlessCommands() {}

    private static void requireFlag(SlotCall call, int argument) {
        if (!call.is(argument, "NO-EVICT")) {
            throw Errors.SYNTAX;
        }
    }

    private static void bless(SlotCall call, boolean on) {
        requireFlag(call, 3);
        long record = call.lookupWrite(2);
        if (record == SlotStore.NONE) {
            throw Errors.NO_SUCH_KEY;
        }
        boolean changes = call.store().notes().bless(record, on);
        if (changes) {
            call.changed(2, on ? "bless" : "unbless");
        }
        call.reply().integer(changes ? 1 : 0);
    }

    private static void get(SlotCall call) {
        long record = call.inspect(2);
        if (record == SlotStore.NONE) {
            throw Errors.NO_SUCH_KEY;
        }
        boolean blessed = call.store().notes().isBlessed(record);
        call.reply().array(blessed ? 1 : 0);
        if (blessed) {
            call.reply().bulk("NO-EVICT");
        }
    }

    /** Without COUNT, one call returns all keys. */
    private static void scan(SlotCall call) {
        long cursor = Arguments.cursor(call.request(), 2);
        requireFlag(call, 3);
        long count = Integer.MAX_VALUE;
        if (call.argc() > 4) {
            if (call.argc() != 6 || !call.is(4, "COUNT")) {
                throw Errors.SYNTAX;
            }
            count = call.integerArg(5, 1, Errors.SYNTAX);
        }
        KeyFilter filter = new KeyFilter(call);
        filter.blessed();
        if (call.keyspace().blessedKeys() == 0) {
            call.reply().array(2);
            call.reply().bulk("0");
            call.reply().array(0);
            return;
        }
        KeyspaceCommands.scanFrom(call, cursor, (int) Math.min(count, Integer.MAX_VALUE), filter);
    }
}
