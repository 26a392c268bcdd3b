package io.granary.slots.bitmap;

import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.GrowingResult;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.SlotStore;
import java.lang.foreign.MemorySegment;
import java.util.function.Consumer;

/** Changes the bits of a key for SETBIT and BITFIELD: those of a string, or of a compressed bitmap. */
final class WrittenBits {

    private WrittenBits() {}

    /**
     * Changes the bits of the first key, which is created if it is missing. With {@code bitmap-default-roaring}, a string becomes a
     * compressed bitmap. If there is no memory for the change, a missing key stays missing, and a string stays a string.
     *
     * @param record the result of a look-up of the key, which is no value of another type
     * @param last the last bit that may change
     * @param change ends with {@link Bits#extend} if the bits may become more
     */
    static void change(SlotCall call, long record, long last, Consumer<Bits> change) {
        SlotStore store = call.store();
        if (record != SlotStore.NONE && CompressedBitmap.is(store, record)) {
            store.keep(record);
            change.accept(CompressedBitmap.only(call, record));
        } else if (compresses(call)) {
            compress(call, record, change);
            call.alsoChanged(store, 1, null);
            call.repeat();
            if (call.recording()) {
                call.precede(2).arg("BITCONVERT").arg(call.request(), 1);
            }
        } else {
            change.accept(BitString.of(store, BitString.reach(call, record, last)));
        }
    }

    /**
     * Precedes {@link #change} for each field of up to 64 bits that will be written, so that a snapshot copies no more of a long string.
     */
    static void keep(SlotStore store, long record, long lastBit) {
        if (record != SlotStore.NONE) {
            store.keep(record, Math.max(0, (lastBit >>> 3) - Long.BYTES), Long.BYTES + 1);
        }
    }

    /** Whether a command creates compressed bitmaps. It goes on creating strings as long as a replica knows nothing else. */
    static boolean compresses(SlotCall call) {
        return call.settings().compressesBitmaps() && call.allows(FeatureLevel.V0_7_0);
    }

    /**
     * Replaces the string of the first key by a compressed bitmap with the same bits, which is then changed. A missing key becomes an empty
     * bitmap first. If there is no memory, the key stays as it is.
     */
    static void compress(SlotCall call, long record, Consumer<Bits> change) {
        SlotStore store = call.store();
        BitString string = record == SlotStore.NONE ? BitCommands.NOTHING : BitString.of(store, record);
        GrowingResult growth = GrowingResult.inPlace(call);
        long head = CompressedBitmap.create(store, call.scratch(CompressedBitmap.ROOM_BYTES), made -> {
            for (long chunk = 0; chunk * Container.BYTES < string.length(); chunk++) {
                made.add(chunk, string.chunk(chunk, MemorySegment.NULL), growth);
            }
            made.extend(string.length() * Byte.SIZE - 1);
            change.accept(made);
        });
        if (record == SlotStore.NONE) {
            call.attach(store, 1, head, CompressedBitmap.KIND, SlotCall.NO_EXPIRY);
        } else {
            int clock = store.accessClock(record);
            long converted = call.attach(store, 1, head, CompressedBitmap.KIND, store.expiry(record));
            store.accessClock(converted, clock);
        }
    }
}
