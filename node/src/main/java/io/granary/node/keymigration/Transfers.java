package io.granary.node.keymigration;

import io.granary.gossip.ClusterView;
import io.granary.node.client.BlockedClient;
import io.granary.node.client.ClientSession;
import io.granary.node.client.DeferredCommand;
import io.granary.slots.command.Errors;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** The running and waiting transfers, and their threads. */
public final class Transfers implements AutoCloseable {

    private static final int AT_ONCE = 8;
    private static final int WAITING_MAX = 256;
    private static final long END_S = 30;
    /** The most heap that the names of waiting keys may take, in bytes. */
    private static final long KEY_BYTES_MAX = 32 * 1024 * 1024;

    private final TransferServices services;
    private final TargetConnections connections;
    private final AtomicLong numbers = new AtomicLong();
    private final AtomicLong keyBytes = new AtomicLong();
    private final ThreadPoolExecutor threads;

    public Transfers(TransferServices services) {
        this.services = services;
        threads = services.faults().threads().pool("migrate-", AT_ONCE, new ArrayBlockingQueue<>(WAITING_MAX));
        connections = new TargetConnections(services.clock());
    }

    /** Whether a slot moves key by key. */
    boolean movesSlot(int slot) {
        ClusterView view = services.view().get();
        return view != null && (view.migratingTo(slot) != null || view.importingFrom(slot) != null);
    }

    /**
     * Starts transfers, one after the other, and replies to the client when they are complete. An error ends them. Called in the client's
     * command, on its event loop.
     *
     * @param selected what the client has asked for; it may have no keys
     * @param others transfers that follow if the target is a node of this cluster
     */
    void begin(ClientSession session, Transfer selected, List<Transfer> others) {
        long bytes = selected.bytes() + others.stream().mapToLong(Transfer::bytes).sum();
        if (keyBytes.addAndGet(bytes) > KEY_BYTES_MAX || threads.getQueue().remainingCapacity() < AT_ONCE) {
            keyBytes.addAndGet(-bytes);
            throw Errors.err("too many keys are being migrated, try again later or with fewer at once");
        }
        // if the client is released, the transfer continues: each key must end up on exactly one server
        BlockedClient client = session.suspension().block(0, DeferredCommand.withoutTimeout());
        int term = session.suspension().term();
        try {
            threads.execute(() -> run(selected, others, bytes, session, client, term));
        } catch (RejectedExecutionException _) {
            keyBytes.addAndGet(-bytes);
            client.answer(reply -> reply.error("ERR the server is shutting down"));
        }
    }

    private void run(Transfer selected, List<Transfer> others, long bytes, ClientSession session, BlockedClient client, int term) {
        String error = null;
        boolean any = !selected.keys().isEmpty();
        try {
            if (any) {
                migrate(selected);
            }
            if (!others.isEmpty() && TargetFacts.isMember(services, selected)) {
                any = true;
                for (Transfer other : others) {
                    migrate(other);
                }
            }
        } catch (TransferException e) {
            error = e.getMessage();
        } catch (RuntimeException | Error fault) {
            services.faults().report("MIGRATE", fault);
            error = "ERR internal error";
        } finally {
            keyBytes.addAndGet(-bytes);
        }
        long end = services.replicas().offset();
        if (error != null || !any || selected.copy()) {
            String told = error;
            String status = any ? "OK" : MigrateCommand.NO_KEY;
            client.answer(reply -> {
                session.suspension().read(end);
                if (told == null) {
                    reply.status(status);
                } else {
                    reply.error(told);
                }
            });
        } else if (client.claim()) {
            // OK confirms the deletions as any write. Otherwise a crash or a failover could bring the keys back here
            client.reply(term, reply -> {
                session.profile().lastWriteOffset(end);
                reply.status("OK");
            }, () -> { });
        }
    }

    private void migrate(Transfer transfer) throws TransferException {
        new KeyMigration(services, connections, transfer, "migrate-" + numbers.incrementAndGet()).run();
    }

    /** How many keys were removed here after their targets had stored them. */
    public long removed() {
        return services.removals().count();
    }

    /** Closes connections that were not used for long; called now and then. */
    public void closeIdle() {
        connections.closeIdle();
    }

    /** Stops the running transfers. When this method returns, their threads no longer use the data. */
    @Override
    public void close() {
        threads.shutdownNow();
        connections.close();
        try {
            if (!threads.awaitTermination(END_S, TimeUnit.SECONDS)) {
                throw new IllegalStateException("a transfer does not end");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
