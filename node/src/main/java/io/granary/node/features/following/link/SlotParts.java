package io.granary.node.features.following.link;

import io.granary.resp.RequestEncoder;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.TreeMap;

/** The requests of one unit of the log, divided by slot. Those of a slot stay in their order, and become one transaction. */
final class SlotParts implements AutoCloseable {

    private static final byte[] MULTI = RequestEncoder.encode("MULTI");
    private static final byte[] EXEC = RequestEncoder.encode("EXEC");

    /** The requests of one slot. */
    private static final class Part {
        private final NativeBytes requests = new NativeBytes();
        private final int firstDatabase;
        private int database;
        private int count;

        Part(int database) {
            firstDatabase = database;
            this.database = database;
        }
    }

    private final TreeMap<Integer, Part> parts = new TreeMap<>();

    /** Adds a request as it is. */
    void add(int slot, int database, MemorySegment bytes, long from, long length) {
        request(slot, database).append(bytes, from, length);
    }

    /** The memory for a request that the caller writes: see {@link Requests}. */
    NativeBytes request(int slot, int database) {
        Part part = parts.computeIfAbsent(slot, _ -> new Part(database));
        if (part.database != database) {
            part.database = database;
            Requests.select(part.requests, database);
            part.count++;
        }
        part.count++;
        return part.requests;
    }

    /** Sends a step to each slot that the link has, and forgets the requests. */
    void send(long position, Owners owners, Progress progress) throws IOException {
        for (var entry : parts.entrySet()) {
            int slot = entry.getKey();
            if (!progress.has(slot)) {
                continue;
            }
            Part part = entry.getValue();
            StepConnection owner = owners.of(slot);
            owner.begin(slot, part.firstDatabase, progress.copyNumber(slot), progress.previous(slot), position);
            boolean several = part.count > 1;
            if (several) {
                owner.write(MULTI);
            }
            owner.write(part.requests.segment(), 0, part.requests.length());
            if (several) {
                owner.write(EXEC);
                owner.databaseChanged();
            }
            progress.sent(slot, position);
        }
        clear();
    }

    private void clear() {
        parts.values().forEach(part -> part.requests.close());
        parts.clear();
    }

    @Override
    public void close() {
        clear();
    }
}
