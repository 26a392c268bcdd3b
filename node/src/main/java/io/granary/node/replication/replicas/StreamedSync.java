package io.granary.node.replication.replicas;

import io.granary.resp.SnapshotFraming;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.io.IOException;
import java.util.List;

/**
 * A full sync that sends the snapshot while it is made, at the speed of the slowest replica. A mark before and after the snapshot
 * shows its end.
 */
final class StreamedSync extends FullSync {

    /**
     * The number of bytes that may wait for the socket of a replica before the snapshot pauses. It is small, because the event loop
     * may write all of them at once while clients wait.
     */
    private static final long WINDOW_BYTES = 256 * 1024;

    /** The interval at which this thread checks for replicas that take no bytes, in milliseconds. */
    private static final long LOOK_MS = 200;

    private final String mark;
    private boolean begun;

    /** @param mark 40 random characters, which the data contains only by an unlikely chance */
    StreamedSync(Replicas replicas, List<ReplicaLink> links, String mark) {
        super(replicas, links);
        this.mark = mark;
    }

    @Override
    public void chunk(ByteBuf bytes) throws IOException, InterruptedException {
        try {
            if (!begun) {
                begun = true;
                announce();
                send(ByteBufUtil.writeAscii(bytes.alloc(), SnapshotFraming.announcement(mark)));
            }
            awaitRoom();
            send(bytes.retain());
        } finally {
            bytes.release();
        }
    }

    /** Sends the bytes to each replica, and releases them. */
    private void send(ByteBuf bytes) {
        for (ReplicaLink link : links()) {
            link.snapshot(bytes.retainedDuplicate(), this::progressed);
        }
        bytes.release();
    }

    private synchronized void progressed() {
        notifyAll();
    }

    /** Waits until no replica has a full window. Disconnects a replica that takes no bytes for too long. */
    private synchronized void awaitRoom() throws IOException, InterruptedException {
        requireReplicas();
        while (links().stream().anyMatch(link -> link.snapshotPendingBytes() > WINDOW_BYTES)) {
            wait(LOOK_MS);
            for (ReplicaLink link : links()) {
                if (!link.isGone() && link.snapshotStuck(replicas().settings().timeoutNanos())) {
                    replicas().log().warning("Disconnecting timedout replica (full sync): " + link.name());
                    link.close();
                }
            }
            requireReplicas();
        }
    }

    @Override
    public void done() {
        send(ByteBufUtil.writeAscii(replicas().allocator(), mark));
        end();
        links().forEach(ReplicaLink::snapshotSent);
    }
}
