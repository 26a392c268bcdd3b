package io.granary.node.client;

import io.granary.node.config.Configuration;
import io.granary.node.config.LongSetting;
import io.granary.node.log.NodeLog;
import io.granary.node.process.ProcessMemory;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/**
 * Closes connections whose requests and replies take too much memory together: {@code maxmemory-clients}. Those with the largest buffers go
 * first. A client also goes if the process has no memory for its request or its replies. The primary, replicas and clients with
 * CLIENT NO-EVICT stay.
 */
final class ClientEviction {

    private static final long NO_LIMIT = Long.MAX_VALUE;

    private record Candidate(ClientSession session, long bytes) {}

    /** In bytes. A negative number is a percentage of {@code maxmemory}. */
    private final LongSetting limit;
    private final LongSetting memory;
    private final ProcessMemory process;
    private final LongAdder evicted = new LongAdder();

    ClientEviction(Configuration configuration, ProcessMemory process) {
        this.process = process;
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
     * Whether a client has to go because its own buffers exceed the limit for all clients, or the memory of the process. The caller closes
     * the connection.
     */
    boolean evicts(ClientSession session, long bytes, NodeLog log) {
        // a request that runs has its memory already
        int requestBytes = session.inputBytes();
        if (requestBytes > 0 && !session.input().isRunning() && process.refusesRequest(requestBytes) && !stays(session)) {
            tellOfProcess(session, "a request of at least " + requestBytes + " bytes", log);
        } else if (process.refusesReplies(bytes) && !stays(session)) {
            tellOfProcess(session, bytes + " waiting bytes", log);
        } else if (bytes > bytesMax() && !stays(session)) {
            tell(session, log);
        } else {
            return false;
        }
        return true;
    }

    /** Closes connections until the others keep to the limit. From any thread. */
    void evict(Collection<ClientSession> sessions, NodeLog log) {
        long most = bytesMax();
        if (most == NO_LIMIT) {
            return;
        }
        List<Candidate> candidates = new ArrayList<>();
        long sum = 0;
        for (ClientSession session : sessions) {
            long bytes = session.bufferBytes();
            if (bytes > 0 && !stays(session)) {
                candidates.add(new Candidate(session, bytes));
                sum += bytes;
            }
        }
        if (sum <= most) {
            return;
        }
        candidates.sort((one, other) -> Long.compare(other.bytes(), one.bytes()));
        for (Candidate candidate : candidates) {
            tell(candidate.session(), log);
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

    private void tellOfProcess(ClientSession session, String what, NodeLog log) {
        evicted.increment();
        log.warning("Closing a client with " + what + ", because " + process.shortage() + ": " + ClientText.of(session));
    }

    long count() {
        return evicted.sum();
    }

    void resetCount() {
        evicted.reset();
    }
}
