package io.granary.node.replay;

import static io.granary.resp.Segments.getByte;

import io.granary.node.client.ClientState;
import io.granary.node.dispatch.DispatchServices;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.dispatch.Unit;
import io.granary.node.routing.Router;
import io.granary.resp.Request;
import io.granary.resp.RequestDecoder;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandTable;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.RecordPrefetch;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** What one event loop does for a {@link ParallelStream}. Only this event loop calls the methods. */
public final class StreamWorker {

    private static final int PREFETCHED = 32;

    private final Keyspace keyspace;
    private final CommandTable<NodeCall> table;
    private final SlotWrites writes;
    private final Router router = new Router();
    private final RequestDecoder decoder = new RequestDecoder(ClientState.STREAM_LIMITS);
    private final Request[] requests = new Request[PREFETCHED];
    private final Unit[] units = new Unit[PREFETCHED];
    private final RecordPrefetch prefetch;

    StreamWorker(DispatchServices services, SlotWrites writes) {
        this.keyspace = services.keyspace();
        this.table = services.table();
        this.writes = writes;
        prefetch = new RecordPrefetch(keyspace, PREFETCHED);
        Arrays.setAll(requests, _ -> new Request());
        Arrays.setAll(units, _ -> new Unit());
    }

    /** Extends an index by the complete requests that begin before {@code limit}. It stops at any other bytes, and changes no data. */
    void index(MemorySegment in, StreamIndex index, int limit, int to) {
        Request request = requests[0];
        while (index.end() < limit && getByte(in, index.end()) == '*'
                && decoder.decode(in, index.end(), to, request) == RequestDecoder.Result.COMPLETE) {
            Command<NodeCall> command = table.find(request);
            if (command == null || !command.accepts(request.count())) {
                index.add(decoder.consumed(), 0, SlotWrites.OTHER);
            } else {
                index.add(decoder.consumed(), command.index(), SlotWrites.classify(command, request, router.slotOf(request, command)));
            }
        }
        decoder.reset();
        request.trim();
    }

    /**
     * Applies usual units, whose locks this thread holds. Returns the first failure, or null.
     *
     * @param order has the numbers of their requests between {@code from} and {@code to}
     */
    @Nullable StreamException apply(MemorySegment in, StreamIndex index, int database, int[] order, int from, int to) {
        writes.begin();
        for (int first = from; first < to; first += PREFETCHED) {
            int count = Math.min(PREFETCHED, to - first);
            for (int i = 0; i < count; i++) {
                int number = order[first + i];
                Command<NodeCall> command = table.all().get(index.command(number));
                decoder.decode(in, index.start(number), index.end(), requests[i]);
                units[i].set(requests[i], command, index.slot(number), Unit.hash(keyspace, command, requests[i]));
            }
            for (int i = 0; i < count; i++) {
                prefetch.add(keyspace.store(database, units[i].slot()), units[i].hash());
            }
            prefetch.run();
            for (int i = 0; i < count; i++) {
                writes.apply(units[i], keyspace.lock(units[i].slot()));
            }
        }
        return writes.takeFailure();
    }
}
