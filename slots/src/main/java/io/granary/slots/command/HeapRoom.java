package io.granary.slots.command;

import io.granary.resp.Request;
import io.granary.slots.keyspace.HeapLimit;
import io.granary.slots.keyspace.HeapShare;
import io.granary.slots.keyspace.JavaHeap;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.roster.PackedNames;
import java.util.function.IntUnaryOperator;

/** What a command calls before it puts much on the Java heap. Each method throws the error for the client if there is no room. */
public final class HeapRoom {

    private static final CommandException FULL = new CommandException("OOM the Java heap has no room for this request. " + JavaHeap.ADVICE);

    /** The arguments of a shorter request are copied without a measurement. */
    public static final int SHORT_REQUEST_BYTES = 1024;

    /** A smaller allocation does not ask the budget of the process, and a share asks once for so many bytes. */
    private static final long SMALL_BYTES = 1 << 20;

    private HeapRoom() {}

    /** Requires room for so many further bytes. This takes about a microsecond. */
    public static void require(long bytes) {
        if (!JavaHeap.hasRoom(bytes)) {
            throw FULL;
        }
        if (bytes > SMALL_BYTES && JavaHeap.exceedsBudget(bytes, false)) {
            throw Errors.BEYOND_LIMIT;
        }
    }

    /** As {@link #require}, for a copy that is rarely long. */
    public static void requireIfLong(long bytes) {
        if (bytes > SMALL_BYTES) {
            require(bytes);
        }
    }

    /** Whether an error says that the heap is full at the moment. Such an error says nothing about the request or the data. */
    public static boolean isFull(CommandException error) {
        return error.text().equals(FULL.text()) || error.text().equals(Errors.BEYOND_LIMIT.text());
    }

    /**
     * Lets work without a client be repeated later, if it has failed because other requests fill the heap. If an eighth of the heap is
     * free, the work itself is too large, and this method returns. The work must have dropped its objects.
     */
    public static void repeatIfCrowded(String error) {
        if (error.equals(Errors.BEYOND_LIMIT.text())
                || (error.equals(FULL.text()) && !JavaHeap.hasRoom(Runtime.getRuntime().maxMemory() / 8))) {
            throw new MemoryExhaustedException(error);
        }
    }

    /** Requires that a size in bytes is within a limit. */
    public static void requireWithin(HeapLimit limit, long bytes) {
        if (bytes > limit.bytes()) {
            throw new CommandException(limit.refusal());
        }
    }

    /** Takes a part of a share. */
    public static void take(HeapShare share, long bytes) {
        if (share.taken() % SMALL_BYTES + bytes >= SMALL_BYTES && JavaHeap.exceedsBudget(bytes, true)) {
            throw Errors.BEYOND_LIMIT;
        }
        if (!share.take(bytes)) {
            throw share.taken() + bytes > share.bytes() ? new CommandException(share.refusal()) : FULL;
        }
    }

    /** A copy of so many arguments, for a command that keeps them. The function gives the position of each in the request. */
    public static PackedNames pack(Request request, int count, IntUnaryOperator arguments) {
        if (request.extent() > SHORT_REQUEST_BYTES) {
            require(request.extent());
        }
        return new PackedNames(count, i -> request.length(arguments.applyAsInt(i)), i -> copy(request, arguments.applyAsInt(i)));
    }

    /** A copy of an argument, for a command that keeps any number of them. */
    public static byte[] copy(Request request, int argument) {
        if (request.extent() > SHORT_REQUEST_BYTES) {
            require(Math.min(request.length(argument), Request.COPY_BYTES_MAX));
        }
        return request.toBytes(argument);
    }
}
