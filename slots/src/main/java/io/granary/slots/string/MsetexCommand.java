package io.granary.slots.string;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.WRITE;

import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Effects;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.KeyFlag;
import io.granary.slots.command.KeySpec;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.SlotStore;
import java.util.List;

/** MSETEX: several strings with one expiry. */
public final class MsetexCommand {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.STRING,
        Command.of("MSETEX",
                "numkeys key value [key value ...] [NX | XX] [EX seconds | PX milliseconds | EXAT unix-time-seconds | PXAT "
                        + "unix-time-milliseconds | KEEPTTL]",
                MsetexCommand::msetex)
                .doc("8.4.0", "O(N) where N is the number of keys to set.",
                        "Sets several strings with the same expiry, if the condition holds for all keys.")
                .flags(WRITE, DENYOOM)
                .keySpec(new KeySpec(KeyFlag.bits(KeyFlag.OW, KeyFlag.UPDATE), null,
                        new KeySpec.Index(1), new KeySpec.KeyCount(0, 1, 2)))
                .tips("request_policy:multi_shard", "response_policy:all_succeeded"));

    private static final int FIRST_KEY = 2;
    private static final CommandException INVALID_COUNT = Errors.err("invalid numkeys value");

    private MsetexCommand() {}

    private static void msetex(SlotCall call) {
        int end = endOfPairs(call);
        StringOptions options = StringOptions.ofMsetex(call, end);
        long expiryMs = options.hasExpiry() ? options.expiryMs(call, "msetex") : SlotCall.NO_EXPIRY;
        for (int i = FIRST_KEY; i < end; i += 2) {
            if (options.isConditional() && options.forbids(call.lookupWrite(i) != SlotStore.NONE)) {
                call.reply().integer(0);
                return;
            }
        }
        for (int i = FIRST_KEY; i < end; i += 2) {
            set(call, i, options, expiryMs);
        }
        call.reply().integer(1);
    }

    private static int endOfPairs(SlotCall call) {
        long pairs = Arguments.between(1, Integer.MAX_VALUE, call.request(), 1, INVALID_COUNT);
        if (FIRST_KEY + 2 * pairs > call.argc()) {
            throw Errors.err("wrong number of key-value pairs");
        }
        return FIRST_KEY + 2 * (int) pairs;
    }

    private static void set(SlotCall call, int key, StringOptions options, long expiryMs) {
        long previous = call.lookupWrite(key);
        boolean keeps = options.keepTtl() && previous != SlotStore.NONE;
        call.putArgument(key, previous, key + 1, keeps ? call.store().expiry(previous) : expiryMs);
        if (options.hasExpiry()) {
            call.alsoChanged(call.store(), key, "expire");
        }
        call.changed(key, "set");
        if (call.recording()) {
            record(call, key, options, expiryMs);
        }
    }

    /** Replicates a SET for each key, because replicas before Redis 8.4 and Valkey 9.1 do not support MSETEX. */
    private static void record(SlotCall call, int key, StringOptions options, long expiryMs) {
        int words = options.hasExpiry() ? 2 : options.keepTtl() ? 1 : 0;
        Effects effects = call.rewrite(3 + words).arg("SET").arg(call.request(), key).arg(call.request(), key + 1);
        if (options.hasExpiry()) {
            effects.arg("PXAT").arg(expiryMs);
        } else if (options.keepTtl()) {
            effects.arg("KEEPTTL");
        }
    }
}
