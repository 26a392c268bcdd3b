package io.granary.node.replication;

import io.granary.gossip.ReplicaPriority;
import io.granary.node.dispatch.StreamException;
import io.granary.node.dispatch.StreamFollower;
import io.granary.node.network.PrimaryConnector;
import io.granary.node.network.PrimarySession;
import io.granary.resp.Request;
import io.granary.resp.RequestEncoder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import java.lang.foreign.MemorySegment;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The replication stream after the first sync. Applies its bytes on the connection's event loop, and sends acknowledgements to the
 * primary.
 *
 * <p>An acknowledgement is {@code REPLCONF ACK applied [FACK synced [FSYNC always]] [MAXMEMORY bytes]}. With FSYNC, the write quorum of
 * the primary counts the synced offset instead of the applied one. MAXMEMORY is only sent when the limit has changed. Other servers
 * ignore both.
 */
final class PrimaryStream implements StreamFollower, AutoCloseable {

    /** After so many bytes the primary gets an acknowledgement without a question. It measures the speed of this node by them. */
    private static final int PROGRESS_BYTES = 512 * 1024;

    private final PrimaryLink link;
    private final LinkOwner owner;
    private final Channel channel;
    private final PrimarySession session;
    /** Whether the primary has sent REPLCONF GETACK. */
    private boolean asked;
    /** Whether the session keeps bytes that it has not tried to apply. */
    private boolean gathered;
    /** The offset at the last REPLCONF GETACK. */
    private volatile long askedOffset;
    /** What the last acknowledgement has said about the disk, as the next field. */
    private volatile long toldOnDisk;
    private volatile boolean toldAlways;
    private long toldMaxMemory;
    private long toldExpansionLimit;
    private long toldStallMs;
    private long toldPriority = ReplicaPriority.DEFAULT;
    private long toldOffset;

    PrimaryStream(PrimaryLink link, LinkOwner owner, PrimaryConnector connector, Channel channel) {
        this.link = link;
        this.owner = owner;
        this.channel = channel;
        session = connector.follow(channel, this);
        session.select(owner.streamDatabase());
    }

    /** As {@link #apply}, but the bytes may wait for further reads, at most until {@link #applyGathered}. */
    void receive(ByteBuf read) throws StreamException {
        if (session.gathers(read)) {
            gathered = true;
        } else {
            apply(read);
        }
    }

    void applyGathered() throws StreamException {
        if (gathered) {
            apply(Unpooled.EMPTY_BUFFER);
        }
    }

    /**
     * Applies the bytes of one socket read. One acknowledgement answers all REPLCONF GETACK in it, because it contains the latest
     * offset.
     */
    void apply(ByteBuf read) throws StreamException {
        gathered = false;
        try {
            session.read(read);
        } finally {
            if (asked) {
                asked = false;
                // in this order: a sync that the acknowledgement misses must find the question
                askedOffset = owner.offset();
                acknowledge();
            } else if (owner.offset() - toldOffset >= PROGRESS_BYTES) {
                acknowledge();
            }
            owner.appliedSome();
        }
    }

    /** Sends the applied offset and the offset on disk to the primary. */
    void acknowledge() {
        toldOffset = owner.offset();
        String offset = Long.toString(toldOffset);
        boolean always = owner.syncsEachWrite();
        long onDisk = owner.offsetOnDisk();
        toldAlways = always;
        toldOnDisk = onDisk;
        if (!owner.mayConfirm()) {
            return;
        }
        String[] words = onDisk < 0 ? new String[] {"REPLCONF", "ACK", offset}
                : always ? new String[] {"REPLCONF", "ACK", offset, "FACK", Long.toString(onDisk), "FSYNC", "always"}
                : new String[] {"REPLCONF", "ACK", offset, "FACK", Long.toString(onDisk)};
        long stallMs = owner.diskStallMs();
        if (stallMs != toldStallMs) {
            toldStallMs = stallMs;
            words = Stream.concat(Stream.of(words), Stream.of("DISK-STALL", Long.toString(stallMs))).toArray(String[]::new);
        }
        long priority = owner.priority();
        if (priority != toldPriority) {
            toldPriority = priority;
            words = Stream.concat(Stream.of(words), Stream.of("PRIORITY", Long.toString(priority))).toArray(String[]::new);
        }
        long expansionLimit = owner.expansionLimit();
        if (expansionLimit != toldExpansionLimit) {
            toldExpansionLimit = expansionLimit;
            words = Stream.concat(Stream.of(words), Stream.of("EXPANSION-LIMIT", Long.toString(expansionLimit))).toArray(String[]::new);
        }
        long maxMemory = owner.maxMemory();
        if (maxMemory != toldMaxMemory) {
            toldMaxMemory = maxMemory;
            words = Stream.concat(Stream.of(words), Stream.of("MAXMEMORY", Long.toString(maxMemory))).toArray(String[]::new);
        }
        channel.writeAndFlush(Unpooled.wrappedBuffer(RequestEncoder.encode(words)), channel.voidPromise());
    }

    /**
     * Whether the primary may wait for the disk, and another acknowledgement would tell it more. Each sync counts, also one that ends
     * before the last question: under load, a slow disk never reaches that. From any thread.
     */
    boolean hasNewsOfDisk() {
        long told = toldOnDisk;
        return told < askedOffset && (owner.offsetOnDisk() > told || (toldAlways && !owner.syncsEachWrite()));
    }

    @Override
    public void close() {
        session.close();
    }

    // ---- what the application of the stream tells and asks ----

    @Override
    public boolean current() {
        return owner.current(link);
    }

    @Override
    public boolean takesRows() {
        return true;
    }

    @Override
    public void applied(MemorySegment bytes, long from, long length, int database) {
        owner.applied(bytes, from, length, database);
    }

    @Override
    public boolean asks(Request request) {
        return request.is(0, "REPLCONF") && request.count() > 1 && request.is(1, "GETACK");
    }

    @Override
    public long asked(Request request) {
        asked = true;
        return 0;
    }

    @Override
    public boolean trimsSlots() {
        return true;
    }

    @Override
    public void diverged() {
        owner.diverged();
    }

    @Override
    public void erred(String command, String error) {
        owner.erred(command, error);
    }

    @Override
    public void refused(@Nullable String command, String error) {
        owner.erred(command == null ? "<unknown>" : command, error);
    }

    @Override
    public void leftOut(String definition) {
        owner.leftOut(definition);
    }

    @Override
    public void warn(String line) {
        owner.notice("Warning: " + line);
    }
}
