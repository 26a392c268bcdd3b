package io.granary.node.replay;

import io.granary.resp.Request;
import io.granary.slots.Slot;
import io.granary.slots.SlotRange;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Effects;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The requests with which a primary tells its replicas to delete all keys of some slots: TRIMSLOTS and SFLUSH of Redis 8,
 * CLUSTER FLUSHSLOT of Valkey 9. A replica applies them without the checks that a client gets.
 */
public final class SlotTrim {

    /** The hint with which Granary announces that the next deletions only remove the keys of a slot that another node owns now. */
    private static final List<String> LOST = List.of("CLUSTER", "SYNCSLOTS", "CONF", "LOST-SLOT");
    /** Where the ranges of {@code CLUSTER SYNCSLOTS IMPORT NAME job SLOTSRANGE} begin. */
    private static final int FIRST_IMPORTED = 6;

    private SlotTrim() {}

    /** Adds this hint to a unit. Replicas ignore it, and apply the deletions. A cluster that follows this one keeps the keys. */
    public static void announceLoss(int slot, Effects unit) {
        unit.request(Effects.NO_DATABASE, LOST.size() + 1);
        LOST.forEach(unit::arg);
        unit.arg(Integer.toString(slot));
    }

    /**
     * The {@linkplain #slots slots} of a request, or the slot whose loss it {@linkplain #announceLoss announces}, or the slots whose import
     * it begins. The next requests for these slots are no changes that clients see.
     */
    public static @Nullable SlotSet givenUp(Request request) {
        if (request.count() > FIRST_IMPORTED && request.is(0, "CLUSTER") && request.is(1, "SYNCSLOTS") && request.is(2, "IMPORT")) {
            return ranges(request, FIRST_IMPORTED, request.count());
        }
        boolean lost = request.count() == LOST.size() + 1 && request.is(0, LOST.getFirst())
                && IntStream.range(1, LOST.size()).allMatch(i -> request.is(i, LOST.get(i))) && number(request, LOST.size()) >= 0;
        return lost ? SlotSet.of((int) number(request, LOST.size())) : slots(request);
    }

    /** The slots whose keys must be deleted; null if this is another request, or a malformed one. */
    public static @Nullable SlotSet slots(Request request) {
        int end = request.count();
        if (request.is(0, "TRIMSLOTS")) {
            return end > 3 && request.is(1, "RANGES") && number(request, 2) * 2 == end - 3 ? ranges(request, 3, end) : null;
        }
        if (request.is(end - 1, "SYNC") || request.is(end - 1, "ASYNC")) {
            end--;
        }
        if (request.is(0, "SFLUSH")) {
            return ranges(request, 1, end);
        }
        boolean flushesSlot = end == 3 && request.is(0, "CLUSTER") && request.is(1, "FLUSHSLOT") && number(request, 2) >= 0;
        return flushesSlot ? SlotSet.of((int) number(request, 2)) : null;
    }

    private static @Nullable SlotSet ranges(Request request, int from, int end) {
        if (from == end || (end - from) % 2 != 0) {
            return null;
        }
        List<SlotRange> slots = new ArrayList<>();
        for (int i = from; i < end; i += 2) {
            long first = number(request, i);
            long last = number(request, i + 1);
            if (first < 0 || last < first) {
                return null;
            }
            slots.add(new SlotRange((int) first, (int) last));
        }
        return SlotSet.of(slots);
    }

    /** An argument as a number of slots or the number of a slot; -1 if it is neither. */
    private static long number(Request request, int argument) {
        long number = Arguments.integerOr(request, argument, -1);
        return number < Slot.COUNT ? Math.max(-1, number) : -1;
    }

    /** Removes the keys, with all locks held; returns how many there were. */
    static long remove(Keyspace keyspace, SlotSet slots) {
        long keys = 0;
        for (int slot = slots.next(0); slot >= 0; slot = slots.next(slot + 1)) {
            keys += keyspace.stores(slot).stream().mapToLong(SlotStore::clear).sum();
        }
        return keys;
    }
}
