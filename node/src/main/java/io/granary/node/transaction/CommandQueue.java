package io.granary.node.transaction;

import static io.granary.resp.Segments.getInt;
import static io.granary.resp.Segments.setInt;

import io.granary.resp.Request;
import io.granary.resp.Segments;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.CommandTable;
import io.granary.slots.command.Effects;
import io.granary.slots.memory.AllocationGate;
import io.granary.slots.memory.Spill;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * The commands that wait for EXEC, with copies of their arguments. They are stored one after the other in one block of native
 * memory, because a client may queue millions of them, and as objects they would fill the heap. The first commands
 * of a replicated transaction, or of one that deletes, may be in a {@link Spill}.
 *
 * <pre>
 * index of the command (4)  number of arguments (4)  { length (4)  bytes } for each argument
 * </pre>
 *
 * A long request may go straight into the spill. It keeps the bytes between its arguments, so that its effect can refer to them:
 *
 * <pre>
 * index of the command (4)  negated number of arguments (4)  { offset (4)  length (4) } for each argument  bytes of the request
 * </pre>
 */
public final class CommandQueue {
    private static final int HEAD_BYTES = 2 * Integer.BYTES;
    private static final int LEAST_BYTES = 1024;
    private static final int KEPT_BYTES = 512;
    private static final long MOST_BYTES = Integer.MAX_VALUE - 8L;

    private @Nullable ByteBuf memory;
    private MemorySegment segment = MemorySegment.NULL;
    /** The memory for short transactions, from the second one on. The garbage collector frees it. */
    private MemorySegment kept = MemorySegment.NULL;
    private @Nullable Spill spill;
    /** Whether the next request goes straight into the spill if it is long. */
    private boolean bypassesMemory;
    private long otherBytes;
    private boolean usedBefore;
    private int used;
    private int size;
    private long flags;
    private long commonFlags = -1;
    private int slot = Effects.NO_SLOT;

    /** Visits each command in turn. The request is valid only during the call. */
    @FunctionalInterface
    public interface Visitor<C> {
        void visit(Command<C> command, Request request);
    }

    /** The number of commands. */
    public int size() {
        return size;
    }

    /** Bytes of memory that the commands take. */
    public int bytes() {
        return used;
    }

    /** The flags that all commands have in common. An empty queue has all flags. */
    public long commonFlags() {
        return commonFlags;
    }

    /** The flags that at least one of the commands has. */
    public long flags() {
        return flags;
    }

    /** The slot of all keys of all commands, as the latest {@link #add} gave it; {@link Effects#NO_SLOT} before the first. */
    public int slot() {
        return slot;
    }

    /**
     * Adds a copy, unless the queue would then take more than {@code bytesMax}; returns whether it was added.
     *
     * @param slotOfAll of the keys of this command and of all before it
     */
    public boolean add(Command<?> command, Request request, int slotOfAll, ByteBufAllocator allocator, long bytesMax) {
        long bytes = HEAD_BYTES;
        for (int i = 0; i < request.count(); i++) {
            bytes += Integer.BYTES + request.length(i);
        }
        if (used + bytes > Math.min(bytesMax - spilledBytes(), MOST_BYTES)) {
            return false;
        }
        if (spill != null && bypassesMemory && bytes > AllocationGate.LARGE_BYTES) {
            if (!append(command, request, spill)) {
                return false;
            }
        } else {
            copy(command, request, (int) bytes, allocator);
        }
        bypassesMemory = false;
        size++;
        long ofRequest = command.flagBits(request);
        flags |= ofRequest;
        commonFlags &= ofRequest;
        otherBytes += removes(command) ? 0 : bytes;
        slot = slotOfAll;
        return true;
    }

    private void copy(Command<?> command, Request request, int bytes, ByteBufAllocator allocator) {
        makeRoom(bytes, allocator);
        int at = used;
        setInt(segment, at, command.index());
        setInt(segment, at + (long) Integer.BYTES, request.count());
        at += HEAD_BYTES;
        for (int i = 0; i < request.count(); i++) {
            int length = request.length(i);
            setInt(segment, at, length);
            Segments.copy(request.bytes(), request.offset(i), segment, at + (long) Integer.BYTES, length);
            at += Integer.BYTES + length;
        }
        used = at;
    }

    /** Moves the commands in memory and a further one into the spill. Returns false if the disk refuses them. */
    private boolean append(Command<?> command, Request request, Spill to) {
        to.append(segment, 0, used);
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment pair = arena.allocate(HEAD_BYTES);
            appendPair(command.index(), -request.count(), pair, to);
            for (int i = 0; i < request.count(); i++) {
                appendPair(request.offset(i) - request.offset(0), request.length(i), pair, to);
            }
        }
        to.append(request.bytes(), request.offset(0), request.extent());
        return commit(to);
    }

    private static void appendPair(int first, int second, MemorySegment buffer, Spill to) {
        setInt(buffer, 0, first);
        setInt(buffer, Integer.BYTES, second);
        to.append(buffer, 0, HEAD_BYTES);
    }

    private boolean commit(Spill to) {
        boolean stored = to.commit();
        if (stored) {
            freeMemory();
        }
        return stored;
    }

    /** Whether a command is a write that adds no data. */
    public static boolean removes(Command<?> command) {
        return command.is(CommandFlag.WRITE) && !command.is(CommandFlag.DENYOOM);
    }

    /** The bytes of the commands that are not {@linkplain #removes removals}. */
    public long otherBytes() {
        return otherBytes;
    }

    public boolean isSpilled() {
        return spill != null;
    }

    private long spilledBytes() {
        return spill == null ? 0 : spill.content().byteSize();
    }

    private void makeRoom(int bytes, ByteBufAllocator allocator) {
        if (usedBefore && segment.byteSize() == 0) {
            kept = Arena.ofAuto().allocate(KEPT_BYTES);
            segment = kept;
        }
        usedBefore = true;
        if (segment.byteSize() - used >= bytes) {
            return;
        }
        int capacity = (int) Math.min(MOST_BYTES, Math.max(LEAST_BYTES, 2L * (used + (long) bytes)));
        ByteBuf grown = allocator.directBuffer(capacity, capacity);
        MemorySegment grownSegment = MemorySegment.ofBuffer(grown.nioBuffer(0, capacity));
        Segments.copy(segment, 0, grownSegment, 0, used);
        if (memory != null) {
            memory.release();
        }
        memory = grown;
        segment = grownSegment;
    }

    /** Moves the commands so far to disk if they take too much memory. */
    public void spill(Spill.Source source) {
        spill = spill == null ? source.openIfShort(used) : spill;
        if (spill != null && used > AllocationGate.LARGE_BYTES) {
            spill.append(segment, 0, used);
            commit(spill);
        }
    }

    /** As {@link #spill}, and lets the next request bypass the memory. Returns false if the disk refuses that. */
    public boolean spillAll(Spill.Source source) {
        spill(source);
        bypassesMemory = spill != null;
        return bypassesMemory && used <= AllocationGate.LARGE_BYTES;
    }

    /** Visits the commands in the order in which they came, each in the same {@code request}. */
    public <C> void forEach(CommandTable<C> table, Request request, Visitor<C> visitor) {
        if (spill != null) {
            forEach(spill.content(), spill.content().byteSize(), table, request, visitor);
        }
        forEach(segment, used, table, request, visitor);
    }

    private <C> void forEach(MemorySegment segment, long end, CommandTable<C> table, Request request, Visitor<C> visitor) {
        // a command that ends the transaction has freed the rest
        for (int at = 0; at < end && size > 0; ) {
            Command<C> command = table.all().get(getInt(segment, at));
            int arguments = getInt(segment, at + (long) Integer.BYTES);
            at += HEAD_BYTES;
            request.begin(segment);
            if (arguments < 0) {
                int start = at - arguments * HEAD_BYTES;
                for (; at < start; at += HEAD_BYTES) {
                    request.add(start + getInt(segment, at), getInt(segment, at + (long) Integer.BYTES));
                }
                at += (int) request.extent();
            }
            for (int argument = 0; argument < arguments; argument++) {
                int length = getInt(segment, at);
                request.add(at + Integer.BYTES, length);
                at += Integer.BYTES + length;
            }
            visitor.visit(command, request);
            request.trim();
        }
    }

    private void freeMemory() {
        if (memory != null) {
            memory.release();
            memory = null;
            segment = kept;
        }
        used = 0;
    }

    /** Forgets all commands and frees their memory. */
    public void clear() {
        freeMemory();
        if (spill != null) {
            spill.close();
            spill = null;
        }
        bypassesMemory = false;
        otherBytes = 0;
        size = 0;
        flags = 0;
        commonFlags = -1;
        slot = Effects.NO_SLOT;
    }
}
