package io.granary.node.commands;

import io.granary.gossip.ClusterView;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.metrics.HotKeys;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Errors;
import java.util.BitSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The arguments of HOTKEYS START, checked in the order and with the words of Redis 8.6. */
final class HotKeysOptions {

    private static final int METRICS = 2;
    private static final int FIRST_METRIC = 4;
    private static final int KEYS_MAX = 64;
    private static final int SECONDS_MAX = 1_000_000;

    private final NodeCall call;
    private final @Nullable ClusterView view;
    private boolean time;
    private boolean bytes;
    private int keys = 10;
    private long seconds;
    private int ratio = 1;
    private @Nullable SlotSet slots;

    private HotKeysOptions(NodeCall call, @Nullable ClusterView view) {
        this.call = call;
        this.view = view;
    }

    static HotKeys.Options of(NodeCall call, @Nullable ClusterView view) {
        HotKeysOptions options = new HotKeysOptions(call, view);
        options.read(options.metrics());
        return new HotKeys.Options(options.time, options.bytes, options.keys, TimeUnit.SECONDS.toMillis(options.seconds),
                options.ratio, options.slots);
    }

    /** Returns the argument behind the metrics. */
    private int metrics() {
        if (call.argc() < FIRST_METRIC || !call.is(METRICS, "METRICS")) {
            throw Errors.err("METRICS parameter is required");
        }
        int count = (int) number(METRICS + 1, 1, 2, "METRICS count must be > 0 and <= 2");
        if (FIRST_METRIC + count > call.argc()) {
            throw Errors.err("METRICS count does not match number of metric types provided");
        }
        for (int i = FIRST_METRIC; i < FIRST_METRIC + count; i++) {
            if ((time && call.is(i, "CPU")) || (bytes && call.is(i, "NET"))) {
                throw Errors.err("METRICS " + (call.is(i, "CPU") ? "CPU" : "NET") + " defined more than once!");
            }
            time |= call.is(i, "CPU");
            bytes |= call.is(i, "NET");
        }
        if (!time && !bytes) {
            throw Errors.err("METRICS no valid metrics passed. Supported: CPU|NET");
        }
        return FIRST_METRIC + count;
    }

    private void read(int from) {
        int i = from;
        while (i < call.argc()) {
            if (i + 1 == call.argc()) {
                throw Errors.SYNTAX;
            }
            if (call.is(i, "COUNT")) {
                keys = (int) number(i + 1, 1, KEYS_MAX, "COUNT must be between 1 and 64");
            } else if (call.is(i, "DURATION")) {
                seconds = number(i + 1, 1, SECONDS_MAX, "DURATION must be between 1 and 1000000");
            } else if (call.is(i, "SAMPLE")) {
                ratio = (int) number(i + 1, 1, Integer.MAX_VALUE, "SAMPLE ratio must be positive");
            } else if (call.is(i, "SLOTS")) {
                i += slots(i + 1);
            } else {
                throw Errors.SYNTAX;
            }
            i += 2;
        }
    }

    /** Reads the slots behind their number. Returns the number. */
    private int slots(int countArg) {
        if (view == null) {
            throw Errors.err("SLOTS parameter cannot be used in non-cluster mode");
        }
        if (slots != null) {
            throw Errors.err("SLOTS parameter already specified");
        }
        int count = (int) number(countArg, 1, Slot.COUNT, "SLOTS count must be between 1 and " + Slot.COUNT);
        if (countArg + count >= call.argc()) {
            throw Errors.err("not enough slot numbers provided");
        }
        BitSet chosen = new BitSet(Slot.COUNT);
        for (int i = countArg + 1; i <= countArg + count; i++) {
            int slot = (int) number(i, 0, Slot.COUNT - 1, "Invalid or out of range slot");
            if (!view.isMine(slot)) {
                throw Errors.err("slot " + slot + " not handled by this node");
            }
            if (chosen.get(slot)) {
                throw Errors.err("duplicate slot number");
            }
            chosen.set(slot);
        }
        slots = SlotSet.of(chosen.stream().toArray());
        return count;
    }

    private long number(int argument, long least, long most, String refusal) {
        return Arguments.between(least, most, call.request(), argument, Errors.err(refusal));
    }
}
