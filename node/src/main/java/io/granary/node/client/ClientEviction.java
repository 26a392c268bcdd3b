package io.granary.node.client;

import io.granary.node.config.Configuration;
import io.granary.node.config.LongSetting;
import io.granary.node.log.NodeLog;
import io.granary.node.process.Grant;
import io.granary.node.process.MemoryBudget;
import io.granary.node.process.MemoryConsumer;
import io.granary.node.process.MemoryPart;
import io.granary.slots.memory.AllocationGate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/**
 * Closes connections whose requests and replies take too much memory together: {@code maxmemory-clients}. Those with the largest buffers go
 * first. They also go if the process has no memory for them. The primary, replicas and clients with CLIENT NO-EVICT stay.
 *
 * <p>A cgroup v2 also pays for socket buffers. While these are large, each client is charged for its socket.
 */
final class ClientEviction {

    private static final long NO_LIMIT = Long.MAX_VALUE;

    /** So many connections are accepted under any pressure: workers and operators need them to free memory. */
    private static final int ASSURED_CONNECTIONS = 1000;

    private record Candidate(ClientSession session, long bytes) {}

    /** In bytes. A negative number is a percentage of {@code maxmemory}. */
    private final LongSetting limit;
    private final LongSetting memory;
    private final MemoryBudget budget;
    private final LongAdder evicted = new LongAdder();
    /** The size of all socket buffers at the latest scan of {@link #evictForSockets}, or their smallest size since. */
    private final AtomicLong scannedSocketBytes = new AtomicLong();

    ClientEviction(Configuration configuration, MemoryBudget budget) {
        this.budget = budget;
        limit = configuration.number("maxmemory-clients");
        memory = configuration.number("maxmemory");
    }

    private long bytesMax() {
        long bytes = limit.value() >= 0 ? limit.value() : (long) (memory.value() / 100.0 * -limit.value());
        return bytes == 0 ? NO_LIMIT : bytes;
    }

    private static boolean stays(ClientSession session) {
        return session.follower() != null || session.ofPrimary() || session.profile().noEvict() || session.closing();
    }

    /**
     * Whether the process has no memory for a request or a transaction of which so many bytes have arrived. The caller refuses it. A cache
     * suspends the client instead, and evicts keys, but for at most twice the bytes that have arrived. A deletion goes to disk.
     */
    boolean refusesRequest(ClientSession session, long bytes, NodeLog log) {
        SessionInput input = session.input();
        if (bytes <= MemoryBudget.SMALL_BYTES || stays(session) || request(input.copiesOfRequest() * bytes) == Grant.NOW) {
            return false;
        }
        boolean deletes = input.awaitsDeletion();
        if (deletes && (input.spill() || bytes <= AllocationGate.LARGE_BYTES || request(bytes) == Grant.NOW)) {
            return false;
        }
        long copies = deletes ? 1 : input.copiesOfRequest();
        long announcedBytes = bytes + input.missingBytes();
        if (request(copies * announcedBytes) != Grant.NEVER
                && session.suspension().awaitMemory(budget.claims(), copies * Math.min(announcedBytes, 2 * bytes), 0, Set.of())) {
            return false;
        }
        log.warning("Refusing a request of at least " + bytes + " bytes, because " + budget.report().shortage() + ": "
                + ClientText.of(session));
        return true;
    }

    private Grant request(long bytes) {
        return budget.request(MemoryConsumer.REQUEST, bytes);
    }

    /** Whether the process has used up even its reserve, and has no memory for a connection beside so many others. */
    boolean refusesConnection(int connections) {
        return connections >= ASSURED_CONNECTIONS && budget.request(MemoryConsumer.UNCLAIMED, 0) == Grant.NEVER;
    }

    /** As {@link #evict}, if socket buffers have grown into the reserve. A scan costs a system call for each client. */
    void evictForSockets(Collection<ClientSession> sessions, NodeLog log) {
        boolean tooFull = areSocketsTooFull();
        long bytes = budget.ledger().socketBytes();
        long scanned = scannedSocketBytes.get();
        if (bytes < scanned) {
            scannedSocketBytes.set(bytes);
        } else if (tooFull && bytes - scanned > budget.limit().keptBytes() && scannedSocketBytes.compareAndSet(scanned, bytes)) {
            evict(sessions, log);
        }
    }

    private boolean areSocketsTooFull() {
        return budget.isLimited() && budget.measuredPressure().stops(MemoryConsumer.BACKLOG)
                && budget.ledger().socketBytes() > budget.limit().keptBytes();
    }

    boolean hasBudget() {
        return budget.limit().isAssigned();
    }

    boolean isLowOnMemory() {
        return budget.measuredPressure().stops(MemoryConsumer.SPARE);
    }

    /** Whether a client has to go because its own buffers exceed the limit for all clients. The caller closes the connection. */
    boolean evicts(ClientSession session, long bytes, NodeLog log) {
        if (bytes <= bytesMax() || stays(session)) {
            return false;
        }
        tell(session, log);
        return true;
    }

    /** As {@link #evicts}, for replies. Their client also has to go if the process has no memory for them, and cannot refuse them. */
    boolean evictsForReplies(ClientSession session, long bytes, boolean refusable, NodeLog log) {
        if (bytes == 0 || stays(session)) {
            return false;
        }
        long inMemory = bytes - session.profile().spilledBytes();
        if (!refusable && inMemory > MemoryBudget.SMALL_BYTES && isShed(inMemory)) {
            tellOfProcess(session, inMemory, log);
            return true;
        }
        return evicts(session, inMemory, log);
    }

    /**
     * Whether a client has to go because its buffers have grown in a burst. {@link #evict} would come too late: an event loop closes no
     * connection for another thread while it reads from its own. The caller closes the connection.
     */
    boolean evictsInBurst(ClientSession session, NodeLog log) {
        long grown = budget.isLimited() && !stays(session) ? session.input().growthOfBuffers() : 0;
        if (grown <= 0 || !isShed(session.bufferBytes() - session.profile().spilledBytes())) {
            return false;
        }
        tellOfProcess(session, session.bufferBytes(), log);
        return true;
    }

    /** A client with small buffers stays as long as possible, because {@link #evict} may find larger ones. */
    private boolean isShed(long bytes) {
        return budget.isLimited()
                && budget.request(MemoryPart.CLIENTS, Math.max(bytes, budget.ledger().bytes(MemoryPart.CLIENTS))) == Grant.NEVER
                && (bytes > MemoryBudget.SMALL_BYTES || budget.pressure().stops(MemoryConsumer.DATA));
    }

    /** How much clients may keep of so many bytes. They free more than is missing, so that the shortage does not return at once. */
    private long allowedOf(long bytes) {
        return budget.request(MemoryPart.CLIENTS, bytes) != Grant.NEVER ? bytes
                : Math.max(budget.limit().keptBytes(), bytes + Math.min(0, budget.roomBytes()) - 2 * budget.limit().keptBytes());
    }

    /** Closes connections until the others keep to the limit, and fit into the process. From any thread. */
    void evict(Collection<ClientSession> sessions, NodeLog log) {
        long configured = bytesMax();
        if (configured == NO_LIMIT && !budget.pressure().stops(MemoryConsumer.BACKLOG)) {
            return;
        }
        List<Candidate> candidates = new ArrayList<>();
        boolean withSockets = areSocketsTooFull();
        long sum = 0;
        for (ClientSession session : sessions) {
            long bytes = session.bufferBytes() - session.profile().spilledBytes() + (withSockets ? session.output().socketBytes() : 0);
            if (bytes > 0 && !stays(session)) {
                candidates.add(new Candidate(session, bytes));
                sum += bytes;
            }
        }
        long most = Math.min(configured, allowedOf(sum));
        if (sum <= most) {
            return;
        }
        candidates.sort((one, other) -> Long.compare(other.bytes(), one.bytes()));
        for (Candidate candidate : candidates) {
            if (sum > configured) {
                tell(candidate.session(), log);
            } else {
                tellOfProcess(candidate.session(), candidate.bytes(), log);
            }
            candidate.session().close();
            sum -= candidate.bytes();
            if (sum <= most) {
                return;
            }
        }
    }

    private void tell(ClientSession session, NodeLog log) {
        evicted.increment();
        log.notice("Evicting client: " + ClientText.of(session));
    }

    private void tellOfProcess(ClientSession session, long bytes, NodeLog log) {
        evicted.increment();
        if (session.outputBytes() > ClientSession.FREE_REPLY_BYTES || session.output().socketBytes() > ClientSession.FREE_REPLY_BYTES) {
            session.output().discardAtClose();
        }
        log.warning("Closing a client with buffers of " + bytes + " bytes, because " + budget.report().shortage() + ": "
                + ClientText.of(session));
    }

    long count() {
        return evicted.sum();
    }

    void resetCount() {
        evicted.reset();
    }
}
