package io.granary.tools.continuous;

import static io.granary.tools.backup.DiskFailure.fromDisk;
import static io.granary.tools.backup.DiskFailure.onDisk;

import io.granary.node.network.Identification;
import io.granary.node.network.Identification.Outcome;
import io.granary.node.replication.Handshake.Step;
import io.granary.node.replication.Handshake.Wish;
import io.granary.tools.backup.DiskFailure;
import io.granary.tools.backup.DiskOutput;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ReplicaProtocol;
import io.granary.tools.cluster.Reason;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Takes the replication log of one primary and appends it to a recording. It asks the primary to continue a recording. If the
 * primary no longer has the missing part of the log, the receiver begins a new recording with a snapshot.
 */
final class Receiver implements AutoCloseable {

    private static final int PIECE_BYTES = 64 * 1024;

    private final String nodeId;
    private final Address address;
    private final Access access;
    private final Supplier<Path> newFolder;
    private final long shared;
    private final Thread thread;
    private volatile @Nullable Recording recording;
    private volatile @Nullable Connection connection;
    private volatile @Nullable LogFile log;
    private volatile @Nullable IOException failure;
    private volatile boolean closed;
    private final long startedNanos = System.nanoTime();

    /**
     * @param continued the recording to continue if possible, or null
     * @param shared the offset up to which the log of the primary is that of the recording
     * @param newFolder returns the folder for a new recording
     */
    Receiver(String nodeId, Address address, Access access, @Nullable Recording continued, long shared, Supplier<Path> newFolder) {
        this.nodeId = nodeId;
        this.address = address;
        this.access = access;
        this.newFolder = newFolder;
        recording = continued;
        this.shared = shared;
        thread = Thread.ofPlatform().daemon().name("receive-" + address.port()).start(this::run);
    }

    String nodeId() {
        return nodeId;
    }

    Address address() {
        return address;
    }

    /** The recording to which the snapshot and the log are written; null before the first snapshot has begun. */
    @Nullable Recording recording() {
        return recording;
    }

    /** Whether the receiver has all data of the primary and gets its changes. */
    boolean follows() {
        return log != null && thread.isAlive();
    }

    /** Whether the receiver has ended, because of a failure or because it was closed. */
    boolean hasEnded() {
        return !thread.isAlive();
    }

    /** The reason why the receiver has ended; null if it was closed or still runs. */
    @Nullable IOException failure() {
        return closed ? null : failure;
    }

    /** The time since the start of this receiver, in milliseconds. */
    long ageMs() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startedNanos);
    }

    /** The offset of the snapshot, if there is a log after it; -1 otherwise. */
    long firstOffset() {
        Recording now = recording;
        return now == null || now.segments().isEmpty() ? -1 : now.first();
    }

    /** The offset at the end of the log; -1 if there is no log yet. */
    long offset() {
        LogFile now = log;
        return now == null ? -1 : now.offset();
    }

    /** The replication ID at the end of the log; empty if there is no log yet. */
    String historyId() {
        LogFile now = log;
        return now == null ? "" : now.id();
    }

    /** Tells the primary that the connection is alive. Called once a second. */
    void acknowledge() {
        Connection now = connection;
        LogFile file = log;
        if (now != null && file != null) {
            try {
                ReplicaProtocol.acknowledge(now, file.offset());
            } catch (IOException _) {
                // the thread that reads from the connection learns of it as well
            }
        }
    }

    private void run() {
        try (Connection primary = Connection.open(address, access)) {
            connection = primary;
            if (!closed) {
                receive(primary);
            }
        } catch (IOException reason) {
            failure = reason;
        } catch (RuntimeException | Error fault) {
            failure = new DiskFailure(new IOException("internal fault: " + fault, fault));
        }
    }

    /** Another node may have got the address since the primary has answered. */
    private void identify(Connection node) throws IOException {
        Identification identification = new Identification(nodeId);
        Outcome outcome = new Outcome.Open(identification.request());
        while (outcome instanceof Outcome.Open(byte[] request)) {
            node.sendEncoded(request);
            outcome = identification.answered(node.line());
        }
        if (outcome instanceof Outcome.Stranger(String name)) {
            throw new IOException("at this address is " + name + ", and not node " + nodeId);
        }
        if (outcome instanceof Outcome.Refused(String error)) {
            throw new IOException(error);
        }
    }

    private void receive(Connection primary) throws IOException {
        identify(primary);
        String kept = primary.ask("REPLCONF", "backup", "1");
        if (!kept.startsWith("+OK")) {
            throw new DiskFailure(new IOException("the node does not support continuous backups (" + kept.substring(1) + ")"));
        }
        ReplicaProtocol.acceptCompressedSnapshot(primary);
        Recording former = recording;
        Step answer;
        if (former == null) {
            answer = ReplicaProtocol.synchronize(primary, new Wish(null, 0, false));
        } else {
            Recording.End end = fromDisk(former::end);
            long offset = Math.min(end.offset(), shared);
            answer = ReplicaProtocol.synchronize(primary, new Wish(former.segments().getLast().id(), offset + 1, false));
            if (answer instanceof Step.Continue continued) {
                resume(primary, fromDisk(() -> LogFile.resume(former, end, offset)), continued.id());
                return;
            }
        }
        Step.FullSync sync = (Step.FullSync) answer;
        recording = null;
        takeSnapshot(primary, sync.id(), sync.offset());
    }

    /** @param id the replication ID under which the log continues; null for the same one */
    private void resume(Connection primary, LogFile file, @Nullable String id) throws IOException {
        try (file) {
            if (id != null) {
                onDisk(() -> file.rename(id));
            }
            follow(primary, file);
        }
    }

    private void takeSnapshot(Connection primary, String id, long offset) throws IOException {
        Recording begun = fromDisk(() -> Recording.create(newFolder.get()));
        recording = begun;
        LogFile file = null;
        try {
            try (DiskOutput out = DiskOutput.to(begun.base())) {
                ReplicaProtocol.copySnapshot(primary, primary.line(), out);
                out.sync();
            }
            file = fromDisk(() -> LogFile.begin(begun, id, offset));
        } finally {
            if (file == null) {
                recording = null;
                Recording.deleteAll(begun.folder());
            }
        }
        try (LogFile open = file) {
            follow(primary, open);
        }
    }

    private void follow(Connection primary, LogFile file) throws IOException {
        log = file;
        acknowledge();
        byte[] piece = new byte[PIECE_BYTES];
        while (!closed) {
            ByteBuffer arrived = primary.read(piece.length);
            int length = arrived.remaining();
            arrived.get(piece, 0, length);
            onDisk(() -> file.append(piece, length));
        }
    }

    /** Ends the connection, and waits until the recording is no longer in use. */
    @Override
    public void close() {
        closed = true;
        Connection now = connection;
        try {
            if (now != null) {
                now.close();
            }
            thread.join(access.timeoutMs());
        } catch (IOException _) {
            // it is closed all the same
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    /** The reason for people. */
    static String text(IOException failure) {
        return Reason.of(failure instanceof DiskFailure known ? known.disk() : failure);
    }
}
