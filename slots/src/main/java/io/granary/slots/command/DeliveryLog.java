package io.granary.slots.command;

import io.granary.resp.Request;
import io.granary.slots.SlotTags;
import io.granary.slots.keyspace.Deliveries;
import io.granary.slots.keyspace.Delivery;
import io.granary.slots.keyspace.HeapLimit;
import io.granary.slots.keyspace.PoppedElements;
import io.granary.slots.keyspace.ReservedKeys;
import io.granary.slots.keyspace.SlotStore;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The beginning and the end of {@link Delivery delivery records} in the replication log:
 *
 * <pre>
 * LPUSHX __granary:delivery:{tag} ended-ids [id]
 * </pre>
 *
 * An ID has eight bytes. The last one announces the record of the pop that follows in the same unit, from which the reader takes the
 * elements. The key lies in the slot of the queue, and never exists. So the request has no effect at a server that does not know these
 * records, and Redis and earlier releases can still load an append-only file.
 */
public final class DeliveryLog {

    private static final int ENDED = 2;
    private static final int ID = 3;
    private static final ValueLayout.OfLong ID_LAYOUT = ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);

    private static final class Tags {
        static final SlotTags ALL = new SlotTags();
    }

    private DeliveryLog() {}

    /** Begins to copy what a pop removes from the key of a record. Returns null if the pop gets no delivery record. */
    public static PoppedElements.@Nullable Builder beginPop(SlotCall call, PoppedElements.Origin origin, long record) {
        Deliveries all = call.keyspace().deliveries();
        if (call.settings().streamed() ? !all.isAnnounced(call.store().slot()) : !call.recordsPops()) {
            return null;
        }
        if (all.isFull() && !call.settings().streamed()) {
            throw new CommandException(HeapLimit.DELIVERIES.refusal());
        }
        return PoppedElements.Builder.of(origin, call.store(), record, all.encodedHeapBytesMax());
    }

    /**
     * Creates the record of a pop that has removed its elements. The same unit ends the records of the slot that are no longer needed. So a
     * replica never has two records of a worker that waits for each reply.
     */
    public static void endPop(SlotCall call, PoppedElements.@Nullable Builder popped) {
        if (popped == null) {
            return;
        }
        Deliveries all = call.keyspace().deliveries();
        SlotStore store = call.store();
        if (call.settings().streamed()) {
            all.copyAnnounced(store, popped.build());
            return;
        }
        Delivery record = all.begin(call.random().nextLong(), store, popped.build(), call.logsDeliveries());
        List<Delivery> ended = all.takeDelivered(store.slot());
        if (record.isLogged()) {
            add(request(call.effects(), call.database(), store.slot(), ID + 1, loggedIds(ended)), ids(List.of(record)));
        } else {
            end(call.effects(), call.database(), store.slot(), ended);
        }
        call.delivers(record);
    }

    /** Ends the records of a key that is deleted. The key need not exist, because a pop may have taken its last element. */
    public static void cancel(SlotCall call, int keyArg) {
        Deliveries all = call.keyspace().deliveries();
        if (all.isEmpty() || call.isDryRun()) {
            return;
        }
        Request request = call.request();
        SlotStore store = call.store();
        List<Delivery> ended = all.cancel(store, request.bytes(), request.offset(keyArg), request.length(keyArg));
        if (call.recording()) {
            end(call.effects(), call.database(), store.slot(), ids(ended));
        }
    }

    /** Logs the end of records that were removed. */
    public static void end(Effects unit, int database, int slot, List<Delivery> ended) {
        end(unit, database, slot, loggedIds(ended));
    }

    private static void end(Effects unit, int database, int slot, byte[] ids) {
        if (ids.length > 0) {
            // no read has to wait for this request
            request(unit, database, slot, ENDED + 1, ids).changesOnly(0);
        }
    }

    private static Effects request(Effects unit, int database, int slot, int argc, byte[] endedIds) {
        unit.request(database, argc).slot(slot).arg("LPUSHX").arg(ReservedKeys.DELIVERY + '{' + Tags.ALL.of(slot) + '}');
        add(unit, endedIds);
        return unit;
    }

    private static void add(Effects unit, byte[] argument) {
        unit.argCopy(MemorySegment.ofArray(argument), 0, argument.length);
    }

    private static byte[] loggedIds(List<Delivery> records) {
        for (Delivery each : records) {
            if (!each.isLogged()) {
                return ids(records.stream().filter(Delivery::isLogged).toList());
            }
        }
        return ids(records);
    }

    private static byte[] ids(List<Delivery> records) {
        ByteBuffer ids = ByteBuffer.allocate(records.size() * Long.BYTES);
        for (Delivery each : records) {
            ids.putLong(each.id());
        }
        return ids.array();
    }

    /** Whether a request begins or ends records. */
    public static boolean contains(Request request) {
        return request.count() > 1 && ReservedKeys.isOfDelivery(request.bytes(), request.offset(1), request.length(1));
    }

    /**
     * Applies an LPUSHX that has found no list, if it is such a request from a primary or a file. The target of a slot migration needs no
     * records, because the source ends them before the hand-over.
     */
    public static void apply(SlotCall call) {
        Request request = call.request();
        int slot = call.store().slot();
        if (!call.settings().streamed() || !contains(request) || call.keyspace().hidden().contains(slot)) {
            return;
        }
        Deliveries all = call.keyspace().deliveries();
        for (long at = 0; at + Long.BYTES <= request.length(ENDED); at += Long.BYTES) {
            all.remove(slot, request.bytes().get(ID_LAYOUT, request.offset(ENDED) + at));
        }
        if (call.argc() == ID + 1 && request.length(ID) == Long.BYTES) {
            all.announce(slot, request.bytes().get(ID_LAYOUT, request.offset(ID)));
        }
    }
}
