package io.granary.node.client;

import io.granary.resp.Deletions;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.Errors;
import io.granary.slots.memory.Spill;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * The requests of one client, from the arrival of their bytes until they run. They run in the order in which they arrive. What cannot
 * run yet waits in an {@link InputBuffer}: an incomplete request, or all further requests of a client that is suspended or does not
 * read its replies. Only the event loop of the connection uses this class, except for the numbers that CLIENT LIST reads.
 *
 * <p>If a request is incomplete after a full read, the next reads go straight into the input buffer ({@link #readTarget}). So most of a
 * large value is copied only once, into its record. After such a request, the client's next reads can take another one whole.
 */
final class SessionInput {

    /** The session stops reading from a client that waits for a reply after this many bytes of further requests. */
    private static final int READ_AHEAD_BYTES = 64 * 1024;

    /** How many reads are wide after a large request. Short requests keep short reads, so that other clients get their turn soon. */
    static final int WIDE_READS = 16;

    private final ClientSession session;
    private final RequestRunner runner;
    private final LoopBuffers buffers;
    private final InputBuffer waiting;
    private boolean running;
    private int runningBytes;
    /** Whether the latest read, with the bytes that waited before it, was as large as the buffer of the event loop. */
    private boolean large;
    private int wideReadsLeft;
    /** The memory of the client's buffers at the last call of {@link #growthOfBuffers}. */
    private long countedBytes;

    SessionInput(ClientSession session, RequestRunner runner, LoopBuffers buffers, ByteBufAllocator allocator) {
        this.session = session;
        this.runner = runner;
        this.buffers = buffers;
        waiting = new InputBuffer(allocator);
    }

    /** Runs the requests in received bytes as far as possible, and keeps the rest. */
    void take(ByteBuf read) {
        if (session.closing()) {
            return;
        }
        int length = read.readableBytes();
        long bytes = (long) waiting.size() + length;
        large = bytes >= LoopBuffers.READ_BYTES;
        if (bytes > session.registry().inputBytesMax(session.authenticated())) {
            session.registry().inputTooLong(session);
            session.close();
        } else if (waiting.isEmpty() && !session.suspension().suspended()) {
            MemorySegment segment = buffers.segmentOf(read);
            int used = run(segment, 0, length);
            if (used < length && !session.closing()) {
                if (expectsMuch()) {
                    waiting.reserve(length - used, session.decoder().missing());
                }
                waiting.append(segment, used, length - used);
            }
            releaseIfClosing();
        } else if (session.registry().evicts(session, bytes)) {
            session.close();
        } else if (waiting.takeBack(read) || waiting.append(buffers.segmentOf(read), 0, length)) {
            resume();
        } else {
            evict();
        }
    }

    /** The buffer that the next read fills directly; null if it uses the event loop's buffer. */
    @Nullable ByteBuf readTarget() {
        if (!waiting.isEmpty()) {
            return expectsMuch() && !waiting.isSpilled() ? waiting.lend(session.decoder().missing()) : null;
        }
        if (wideReadsLeft == 0) {
            return null;
        }
        wideReadsLeft--;
        // A request that arrives in one read does not ask the memory budget.
        return session.mayRun() && !session.ofPrimary() && !session.registry().isLowOnMemory() ? buffers.wideRoom() : null;
    }

    /** Whether the incomplete request only deletes data. */
    boolean awaitsDeletion() {
        return !running && Deletions.beginsAt(waiting.segment(), waiting.from(), waiting.to());
    }

    /** A request needs memory for its record, for its own buffer when that grows, and perhaps for the replication log. */
    int copiesOfRequest() {
        return runner.logsWrites() ? 3 : 2;
    }

    /** How many further bytes the incomplete request has announced. */
    long missingBytes() {
        return running ? 0 : session.decoder().missing();
    }

    /** Moves the incomplete request to disk. Returns whether it is there. */
    boolean spill() {
        Spill spill = runner.openSpill(waiting.size());
        return spill != null && waiting.spill(spill);
    }

    /** Whether the bytes that wait are an incomplete request of a client that sends much. Another handler reads for a primary. */
    private boolean expectsMuch() {
        return large && session.mayRun() && !session.ofPrimary();
    }

    /** Runs requests that have waited. */
    void resume() {
        if (!waiting.isEmpty() && !session.suspension().suspended() && !session.closing()) {
            int used = run(waiting.segment(), waiting.from(), waiting.to());
            waiting.consumeTo(used);
            waiting.shrink();
        }
        releaseIfClosing();
    }

    private int run(MemorySegment segment, int from, int to) {
        ClientRegistry registry = session.registry();
        running = true;
        registry.running(session);
        runningBytes = to - from;
        session.decoder().limits(registry.limits(session.authenticated()));
        long commandsBefore = session.profile().commands();
        try {
            int used = runner.run(session, segment, from, to);
            if (used - from > LoopBuffers.READ_BYTES) {
                chooseReads(used - from, session.profile().commands() - commandsBefore);
            }
            return used;
        } finally {
            running = false;
            registry.running(null);
        }
    }

    private void chooseReads(int bytes, long commands) {
        boolean fewAndLarge = commands > 0 && bytes > commands * LoopBuffers.READ_BYTES;
        wideReadsLeft = fewAndLarge && bytes <= LoopBuffers.WIDE_READ_BYTES ? WIDE_READS : 0;
    }

    private void releaseIfClosing() {
        if (session.closing()) {
            waiting.release();
        }
    }

    /**
     * Stops reading from a client while it does not read its replies or while its requests wait. A client that waits for its reply rarely
     * sends more, so the session goes on reading: to stop and to begin again takes two system calls for each request.
     */
    void checkBacklog() {
        if ((expectsMuch() && !waiting.isSpilled() && session.registry().refusesRequest(session, waiting.size()))
                || session.registry().evictsInBurst(session)) {
            evict();
        }
        Channel channel = session.channel();
        boolean taken = !session.suspension().suspended()
                || ((session.suspension().awaitsReply() || watchesForClose()) && waiting.size() < READ_AHEAD_BYTES);
        boolean read = taken && !session.closing() && (channel.isWritable() || session.follower() != null);
        if (channel.config().isAutoRead() != read && !session.closing()) {
            channel.config().setAutoRead(read);
        }
    }

    /**
     * Only a read shows that a waiting client has closed the connection. Its pop must not run then, and its write at the standalone port
     * must not wait for the quorum forever.
     */
    private boolean watchesForClose() {
        Command<?> last = session.profile().lastCommand();
        return !session.hasClosedInput()
                && (session.standalone() || session.transaction().open() || (last != null && last.is(CommandFlag.POP)));
    }

    /** A client that is still sending a request gets the reason, unless it would take that for the reply to an earlier one. */
    private void evict() {
        if (!waiting.isEmpty() && session.mayRun() && !session.suspension().withholds()) {
            session.endWith('-' + Errors.BEYOND_LIMIT.text() + "\r\n");
        } else {
            session.close();
        }
        releaseIfClosing();
    }

    /** By how many bytes the buffers of the client have grown since the last call. */
    long growthOfBuffers() {
        long before = countedBytes;
        countedBytes = session.contribution().bytes();
        return countedBytes - before;
    }

    /** Whether no request waits, not even the beginning of one. */
    boolean isEmpty() {
        return waiting.isEmpty();
    }

    /** Whether requests of this client are being run. */
    boolean isRunning() {
        return running;
    }

    /** Bytes of requests that wait or are being run. From any thread. */
    int bytes() {
        return running ? runningBytes : waiting.size();
    }

    /** Bytes of memory that hold requests that wait. From any thread. */
    int capacity() {
        return waiting.capacity();
    }

    /** Appends the requests that wait to {@code out}. */
    void copyTo(ByteBuf out) {
        if (!waiting.isEmpty()) {
            out.writeBytes(waiting.segment().asSlice(waiting.from(), waiting.size()).asByteBuffer());
        }
    }

    void release() {
        waiting.release();
    }
}
