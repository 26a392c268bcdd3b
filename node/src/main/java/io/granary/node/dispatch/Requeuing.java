package io.granary.node.dispatch;

import io.granary.node.process.Grant;
import io.granary.node.process.MemoryConsumer;
import io.granary.resp.Frame;
import io.granary.slots.keyspace.Delivery;
import io.granary.slots.keyspace.PoppedElements;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.memory.AllocationGate;
import io.granary.slots.memory.GatedArena;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** The commands that return the elements of an undelivered pop to their queue. */
final class Requeuing {

    /** The copies of the elements beside the record: in the request or the unit, in the log, and in the queue. */
    private static final int COPIES = 3;

    private Requeuing() {}

    /** Returns false if the elements have to return later. They are dropped if their queue has expired, or the key has another type. */
    static boolean putBack(BackgroundCommands commands, Delivery record) {
        PoppedElements elements = record.elements();
        String command = switch (elements.origin()) {
            case LEFT -> "LPUSH";
            case RIGHT -> "RPUSH";
            case SORTED_SET -> "ZADD";
        };
        boolean expires = elements.expiryMs() >= 0 && !exists(commands, record);
        if ((expires && elements.expiryMs() < commands.nowMs()) || commands.missing(List.of(command, "PEXPIREAT")) != null) {
            return true;
        }
        long bytes = elements.encoded().byteSize();
        if (bytes >= AllocationGate.LARGE_BYTES && commands.requestMemory(MemoryConsumer.ATOMIC, COPIES * bytes) != Grant.NOW) {
            return false;
        }
        for (MemorySegment batch : elements.batches().reversed()) {
            try (Arena arena = new GatedArena()) {
                Frame reply = commands.runCopied(InternalRequests.of(arena, words(command, elements, batch)));
                if (reply instanceof Frame.ErrorFrame(String error)) {
                    return error.startsWith("WRONGTYPE");
                }
            }
        }
        if (expires) {
            commands.run(bytes("PEXPIREAT"), elements.key(), bytes(Long.toString(elements.expiryMs())));
        }
        return true;
    }

    /** The store keeps an expired key until it is reclaimed. */
    private static boolean exists(BackgroundCommands commands, Delivery record) {
        SlotStore store = record.store();
        long queue = store.find(record.elements().key());
        return queue != SlotStore.NONE && (store.expiry(queue) < 0 || store.expiry(queue) >= commands.nowMs());
    }

    /** A member that was added again since the pop keeps its new score. */
    private static MemorySegment[] words(String command, PoppedElements elements, MemorySegment batch) {
        boolean scored = elements.origin() == PoppedElements.Origin.SORTED_SET;
        List<MemorySegment> words = new ArrayList<>(List.of(word(command), MemorySegment.ofArray(elements.key())));
        if (scored) {
            words.add(word("NX"));
        }
        for (PoppedElements.Element each : elements.elementsOf(batch).reversed()) {
            if (scored) {
                words.add(word(Double.toString(each.score()).replace("Infinity", "inf")));
            }
            words.add(each.bytes());
        }
        return words.toArray(MemorySegment[]::new);
    }

    private static MemorySegment word(String text) {
        return MemorySegment.ofArray(bytes(text));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }
}
