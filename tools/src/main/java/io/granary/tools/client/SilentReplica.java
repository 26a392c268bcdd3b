package io.granary.tools.client;

import io.granary.node.replication.Handshake.Step;
import io.granary.node.replication.Handshake.Wish;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** A replica that receives the replication stream of its primary, discards it, and acknowledges its offset each second. */
public final class SilentReplica implements AutoCloseable {

    private static final long ACK_NANOS = 1_000_000_000L;
    private static final int SYNC_SECONDS = 120;
    private static final int NO_TIMEOUT = 0;

    private final Connection connection;
    private final Thread thread;
    private long offset;
    private final CountDownLatch settled = new CountDownLatch(1);
    private volatile boolean synced;

    private SilentReplica(Address primary) throws IOException {
        connection = Connection.open(primary, Access.within(NO_TIMEOUT));
        thread = Thread.ofPlatform().daemon().name("silent replica").unstarted(this::run);
    }

    /** Attaches to a primary, and returns when its snapshot has arrived. */
    public static SilentReplica attach(Address primary) throws IOException {
        SilentReplica replica = new SilentReplica(primary);
        replica.thread.start();
        if (!replica.awaitSnapshot()) {
            replica.close();
            throw new IOException("no whole snapshot from " + primary);
        }
        return replica;
    }

    private boolean awaitSnapshot() {
        try {
            return settled.await(SYNC_SECONDS, TimeUnit.SECONDS) && synced;
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private void run() {
        try {
            offset = ((Step.FullSync) ReplicaProtocol.synchronize(connection, new Wish(null, 0, false))).offset();
            ReplicaProtocol.copySnapshot(connection, connection.line(), OutputStream.nullOutputStream());
            acknowledge();
            synced = true;
            settled.countDown();
            follow();
        } catch (IOException _) {
            // the primary or this replica has ended
        } finally {
            settled.countDown();
        }
    }

    private void follow() throws IOException {
        long acknowledged = System.nanoTime();
        while (true) {
            offset += connection.read(Long.MAX_VALUE).remaining();
            if (System.nanoTime() - acknowledged > ACK_NANOS) {
                acknowledged = System.nanoTime();
                acknowledge();
            }
        }
    }

    private void acknowledge() throws IOException {
        ReplicaProtocol.acknowledge(connection, offset);
    }

    @Override
    public void close() throws IOException {
        connection.close();
    }
}
