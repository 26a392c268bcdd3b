package io.granary.node.shards;

import static io.granary.node.config.Latin1.bytes;

import io.granary.gossip.NodeId;
import io.granary.resp.RequestEncoder;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.RowMemory;
import io.granary.slots.keyspace.JavaHeap;
import io.granary.slots.memory.AllocationGate;
import io.netty.buffer.ByteBuf;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A request that {@link Shards} sends to nodes. The threads that get their replies take the heap for them before they decode them. */
final class ShardQuestion implements AutoCloseable {

    /** The heap for the objects of a decoded reply, for each of its lines. */
    private static final int LINE_BYTES = 20;

    private static final CommandException OVER = new CommandException(Shards.TIMED_OUT);

    final byte[][] request;

    /** What the nodes need beside the request. */
    final String note;

    /** What all nodes together are asked for. */
    final SlotQuestion whole;
    final long endNanos;

    /** The nodes that have turned out not to run Granary. Only the thread that asks uses this set. */
    final Set<NodeId> foreign = new HashSet<>();

    private final RowMemory memory;
    private @Nullable CommandException refusal;

    /** Why the latest node has given no result; empty if none has told. */
    private String reason = "";

    ShardQuestion(byte[][] request, String note, SlotQuestion whole, long endNanos, RowMemory memory) {
        this.request = request;
        this.note = note;
        this.whole = whole;
        this.endNanos = endNanos;
        this.memory = memory;
    }

    /** The request for another node. */
    byte[] encode(String subcommand, SlotQuestion wanted) {
        byte[][] head = {bytes("CLUSTER"), bytes(subcommand), bytes(wanted.toString()), bytes(note)};
        byte[][] whole = new byte[head.length + request.length][];
        System.arraycopy(head, 0, whole, 0, head.length);
        System.arraycopy(request, 0, whole, head.length, request.length);
        return RequestEncoder.encode(whole);
    }

    /** Takes the heap for a piece of a reply, or throws the error for the client. */
    void admit(ByteBuf piece) {
        long[] bytes = {piece.readableBytes()};
        piece.forEachByte(each -> {
            bytes[0] += each == '\r' ? LINE_BYTES : 0;
            return true;
        });
        take(bytes[0]);
    }

    private synchronized void take(long bytes) {
        requireRoom();
        try {
            memory.take(bytes);
            // the merge copies all decoded replies into rows
            if (memory.used() > AllocationGate.LARGE_BYTES && JavaHeap.exceedsBudget(bytes + memory.used(), true)) {
                throw Errors.BEYOND_LIMIT;
            }
        } catch (CommandException full) {
            refusal = full;
            throw full;
        }
    }

    /** Throws the error for the client if a reply has had no room. */
    synchronized void requireRoom() {
        if (refusal != null) {
            throw refusal;
        }
    }

    void failed(@Nullable String why) {
        reason = " (" + why + ")";
    }

    /** The end of an error for the client. */
    String reason() {
        return reason;
    }

    /** From now on, the memory belongs to the thread that has asked. Late replies are refused. */
    @Override
    public synchronized void close() {
        refusal = OVER;
    }
}
