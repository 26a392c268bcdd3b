package io.granary.node.scripting;

import io.granary.lua.LuaError;
import io.granary.lua.LuaString;
import io.granary.lua.interpreter.Chunk;
import io.granary.slots.keyspace.JavaHeap;
import io.granary.slots.memory.AllocationGate;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The Java heap, as all scripts of a node share it. A measurement does not show an object that another thread is about to allocate. So a
 * thread reserves room before a large allocation, and releases it afterwards. From any thread.
 */
final class ScriptMemory {

    private static final long SMALL_SCRIPT_BYTES = 1 << 20;

    /** The young objects of a growing script take further memory all at once, when the collector moves them. */
    private static final long YOUNG_BYTES = 16 << 20;

    private final AtomicLong reserved = new AtomicLong();

    /**
     * Reserves room for an allocation, or throws a {@link LuaError}.
     *
     * @param earlierBytes how much the script may have allocated so far
     */
    void reserve(long bytes, long earlierBytes) {
        boolean small = earlierBytes + bytes <= SMALL_SCRIPT_BYTES;
        long all = reserved.addAndGet(bytes);
        if (!(small ? JavaHeap.hasRoom(bytes) : JavaHeap.hasRoomForLargeScript(all))) {
            release(bytes);
            throw new LuaError("not enough memory for scripts in the Java heap. " + JavaHeap.ADVICE);
        }
    }

    /**
     * Throws a {@link LuaError} if the process has no room for an allocation. A script that keeps little goes on, however long it runs.
     *
     * @param grownBytes by how much the heap has grown during the script
     * @param ofClient false if the script may be a stored library
     */
    static void requireBudget(long bytes, long grownBytes, boolean ofClient) {
        long needed = neededBytes(bytes, grownBytes);
        if (needed > SMALL_SCRIPT_BYTES && JavaHeap.exceedsBudget(needed, ofClient)) {
            throw new LuaError("not enough memory for scripts. Give the node more memory (memory-limit), or lower maxmemory");
        }
    }

    /** Collects garbage if {@link #requireBudget} would fail. Returns whether the growth has to be measured again. */
    static boolean reclaimFor(long bytes, long grownBytes) {
        long needed = neededBytes(bytes, grownBytes);
        AllocationGate gate = needed > SMALL_SCRIPT_BYTES ? AllocationGate.active() : null;
        return gate != null && gate.reclaimFor(needed);
    }

    private static long neededBytes(long bytes, long grownBytes) {
        return bytes + Math.clamp(grownBytes, 0, YOUNG_BYTES);
    }

    /** How much a script may still hold of so many bytes that it has read. */
    static long heldBytes(long readBytes) {
        Runtime heap = Runtime.getRuntime();
        return readBytes <= SMALL_SCRIPT_BYTES ? readBytes : Math.min(readBytes, heap.totalMemory() - heap.freeMemory());
    }

    void release(long bytes) {
        reserved.addAndGet(-bytes);
    }

    /** Parses a text from an offset on. Throws a {@link LuaError} if it is invalid, or if there is no room for it. */
    Chunk parse(LuaString text, int from, String name, ScriptReach reach) {
        long bytes = Chunk.bytesToParse(text);
        requireBudget(bytes, 0, false);
        reserve(bytes, 0);
        try {
            return Chunk.parse(text.substring(from, text.length()), name, reach::read);
        } finally {
            release(bytes);
        }
    }
}
