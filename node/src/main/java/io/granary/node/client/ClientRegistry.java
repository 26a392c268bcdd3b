package io.granary.node.client;

import io.granary.node.acl.Users;
import io.granary.node.fault.Faults;
import io.granary.node.log.NodeLog;
import io.granary.node.system.Clock;
import io.granary.resp.RequestLimits;
import io.granary.slots.keyspace.HeapLimit;
import io.granary.slots.keyspace.HeapShare;
import io.granary.slots.keyspace.Keyspace;
import io.netty.util.concurrent.FastThreadLocal;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** All clients that are connected now, in the order of their ids, and the limits that hold for each of them. */
public final class ClientRegistry {

    private static final long REFUSAL_LASTS_MS = 10_000;

    private static final long FOREIGN_WARNING_MS = 60_000;

    private final ConcurrentHashMap<Long, ClientSession> sessions = new ConcurrentHashMap<>();
    private final ClientSums sums = new ClientSums();
    private final AtomicLong ids = new AtomicLong();
    private final AtomicInteger open = new AtomicInteger();
    private final AtomicLong foreignWarnedMs = new AtomicLong();
    private final LongAdder accepted = new LongAdder();
    private final LongAdder rejected = new LongAdder();
    private volatile long rejectedMs;
    private final LongAdder inputLimitHits = new LongAdder();
    private final LongAdder outputLimitHits = new LongAdder();
    private final LongAdder replicaErrors = new LongAdder();
    private final ClientLimits limits;
    private final Users users;
    private final HeapShare awaitedNames = new HeapShare(HeapLimit.AWAITED_NAMES);
    private final Monitors monitors = new Monitors();
    private final FastThreadLocal<ClientSession> running = new FastThreadLocal<>();
    private final Keyspace keyspace;
    private final Clock clock;
    private final Faults faults;
    private final NodeLog log;

    public ClientRegistry(ClientLimits limits, Users users, Keyspace keyspace, Clock clock, Faults faults, NodeLog log) {
        this.limits = limits;
        this.users = users;
        this.keyspace = keyspace;
        this.clock = clock;
        this.faults = faults;
        this.log = log;
        limits.users().onChange(this::countForUsers);
    }

    /**
     * Counts a new connection. Returns false if more than {@code waitingMax} connections exceed {@code maxclients}, or if the
     * process has too few file descriptors. The connection is then counted as rejected.
     */
    public boolean opened(int waitingMax) {
        if (open.incrementAndGet() <= Math.min(limits.clientsMax() + waitingMax, limits.connectionsMax())) {
            return true;
        }
        closed();
        reject();
        return false;
    }

    /** See {@link ClientLimits#forwardsClients}. */
    boolean forwardsClients() {
        return limits.forwardsClients();
    }

    private void reject() {
        rejected.increment();
        rejectedMs = nowMs();
    }

    /** Whether a client was refused in the last seconds because there were too many. */
    public boolean refusesClients() {
        return nowMs() - rejectedMs < REFUSAL_LASTS_MS;
    }

    /** Counts a connection that has been closed. */
    public void closed() {
        open.decrementAndGet();
    }

    /** The id of a connection that has just been made: later ones have higher ids. */
    public long nextId() {
        return ids.incrementAndGet();
    }

    void add(ClientSession session) {
        accepted.increment();
        session.contribution().begin();
        sessions.put(session.id(), session);
    }

    /** Adds the session of this node's primary, which was not accepted from a listener. */
    public void addPrimary(ClientSession session) {
        session.contribution().begin();
        sessions.put(session.id(), session);
    }

    void remove(ClientSession session) {
        session.contribution().end();
        sessions.remove(session.id());
    }

    /**
     * Whether {@code maxclients} is reached. If so, the refusal of the new client is counted.
     *
     * @param passingOn the number of connections for clients of other nodes
     */
    public boolean full(int passingOn) {
        if (sessions.size() + passingOn < limits.clientsMax() && !limits.eviction().refusesConnection(sessions.size() + passingOn)) {
            return false;
        }
        reject();
        return true;
    }

    /** The limits of users on this node. */
    public UserShares userShares() {
        return limits.users();
    }

    /** Applies changed limits of users to the clients that are connected. Clients that wait for their turn get a new one. */
    private void countForUsers() {
        for (ClientSession session : sessions.values()) {
            session.onLoop(() -> {
                if (!session.closing() && session.countForUser()) {
                    session.suspension().wake();
                }
            });
        }
    }

    /** Those who may log in. */
    public Users users() {
        return users;
    }

    Keyspace keyspace() {
        return keyspace;
    }

    public long nowMs() {
        return clock.unixMs();
    }

    /** The clock that the timeouts of clients follow. */
    Clock clock() {
        return clock;
    }

    /** The limit for the keys of blocked clients and the prefixes of tracking. */
    public HeapShare awaitedNames() {
        return awaitedNames;
    }

    public Monitors monitors() {
        return monitors;
    }

    /** The client whose requests this thread runs at this moment, or null. */
    public @Nullable ClientSession running() {
        return running.get();
    }

    void running(@Nullable ClientSession session) {
        running.set(session);
    }

    public @Nullable ClientSession find(long id) {
        return sessions.get(id);
    }

    /**
     * Closes clients that have neither sent nor received anything since the given time. Subscribers, monitors, replicas, the primary and
     * suspended clients stay.
     */
    public void closeIdle(long sinceMs) {
        for (ClientSession session : sessions.values()) {
            if (session.output().isRead()) {
                session.active();
            } else if (session.profile().lastActiveMs() < sinceMs && !session.profile().monitor() && !session.subscribed()
                    && session.suspension().isIdle() && session.follower() == null && !session.ofPrimary()) {
                log.verbose("Closing idle client");
                session.close();
            }
        }
    }

    /** How many are connected, replicas not counted. */
    public int clientCount() {
        return Math.max(0, sessions.size() - sums.replicas());
    }

    /** All sessions by ascending id. */
    public List<ClientSession> all() {
        return sorted(new ArrayList<>(sessions.values()));
    }

    private static List<ClientSession> sorted(List<ClientSession> all) {
        // The AOT cache contains this lambda, but not those of Comparator. The JVM would generate them during a failover.
        all.sort((one, other) -> Long.compare(one.id(), other.id()));
        return all;
    }

    /** Whether a session fulfils a condition. This costs much less than {@link #all} if there are thousands. */
    public boolean any(Predicate<ClientSession> condition) {
        for (ClientSession session : sessions.values()) {
            if (condition.test(session)) {
                return true;
            }
        }
        return false;
    }

    /** The sessions that fulfil a condition, by ascending id. */
    public List<ClientSession> matching(Predicate<ClientSession> condition) {
        List<ClientSession> found = new ArrayList<>();
        for (ClientSession session : sessions.values()) {
            if (condition.test(session)) {
                found.add(session);
            }
        }
        return sorted(found);
    }

    /** The totals of all clients together. They include what the client that asks has done earlier in its pipeline. */
    public ClientSums sums() {
        ClientSession asking = running();
        if (asking != null && asking.channel().eventLoop().inEventLoop()) {
            asking.contribution().countState();
        }
        return sums;
    }

    ClientSums.Contribution newContribution(ClientSession session) {
        return sums.new Contribution(session);
    }

    /** See {@link ClientSums#bufferBytes}. */
    public long bufferBytes() {
        return sums.bufferBytes();
    }

    /** See {@link ClientSums#evictingBytes}. */
    public long evictingBufferBytes() {
        return sums.evictingBytes();
    }

    public long acceptedCount() {
        return accepted.sum();
    }

    public long rejectedCount() {
        return rejected.sum();
    }

    public long inputLimitHits() {
        return inputLimitHits.sum();
    }

    /** How many clients had to go because the buffers of all took too much memory. */
    public long evictedCount() {
        return limits.eviction().count();
    }

    public long outputLimitHits() {
        return outputLimitHits.sum();
    }

    /** Forgets what was counted: CONFIG RESETSTAT. */
    public void resetCounts() {
        accepted.reset();
        rejected.reset();
        inputLimitHits.reset();
        outputLimitHits.reset();
        replicaErrors.reset();
        limits.users().resetCounts();
        limits.eviction().resetCount();
    }

    RequestLimits limits(boolean authenticated) {
        return limits.requests(authenticated);
    }

    /** The most bytes of requests that may wait for a client. */
    public long inputBytesMax(boolean authenticated) {
        return limits.inputBytesMax(authenticated);
    }

    /** Notes a client that has exceeded its limit for requests. */
    public void inputTooLong(ClientSession session) {
        inputLimitHits.increment();
        log.warning("Closing client that reached max query buffer length: " + ClientText.of(session));
    }

    /** Whether a client whose buffers have so many bytes must be closed because of {@code maxmemory-clients}. */
    boolean evicts(ClientSession session, long bytes) {
        return limits.eviction().evicts(session, bytes, log);
    }

    /** Whether the process has no memory for a request or a transaction of so many bytes. The caller answers {@code BEYOND_LIMIT}. */
    public boolean refusesRequest(ClientSession session, long bytes) {
        return limits.eviction().refusesRequest(session, bytes, log);
    }

    /** Whether the node has {@code memory-limit} or a cgroup limit, so that client buffers do not count towards {@code maxmemory}. */
    boolean hasBudget() {
        return limits.eviction().hasBudget();
    }

    /** Whether the replies of slow readers must not pile up. */
    boolean isLowOnMemory() {
        return limits.eviction().isLowOnMemory();
    }

    /** Closes clients if the buffers of all take more memory than {@code maxmemory-clients} or the process allows. Called regularly. */
    public void evictClients() {
        limits.eviction().evict(sessions.values(), log);
    }

    /** As {@link #evictClients}, if socket buffers have exhausted the memory. */
    void evictForSockets() {
        limits.eviction().evictForSockets(sessions.values(), log);
    }

    /** Whether the process has no memory for what is left after a client has run requests or received bytes. On its event loop. */
    boolean evictsInBurst(ClientSession session) {
        return limits.eviction().evictsInBurst(session, log);
    }

    /** Closes clients that have exceeded their soft output buffer limit for too long. Called once a second. */
    public void closeSlow() {
        sums.review(sessions.values());
        for (ClientSession session : sessions.values()) {
            long soft = limits.output(session).soft();
            if (session.follower() == null && soft != 0 && session.outputBytes() > soft) {
                session.channel().eventLoop().execute(() -> session.replies().closeIfOverLimit(0, false));
            }
        }
    }

    /** Whether the client must be closed because it exceeds {@code client-output-buffer-limit} with so many waiting bytes. */
    boolean outputTooMuch(ClientSession session, long waiting, boolean refusable) {
        if (limits.eviction().evictsForReplies(session, waiting, refusable, log)) {
            return true;
        }
        boolean tooMuch = session.output().exceeds(limits.output(session), waiting, clock.nanos());
        if (tooMuch) {
            outputTooLong(session);
        }
        return tooMuch;
    }

    void outputTooLong(ClientSession session) {
        outputLimitHits.increment();
        log.warning("Client " + ClientText.of(session) + " scheduled to be closed ASAP for overcoming of output buffer limits.");
    }

    /** Notes that this node had to answer a replica with an error. */
    void replicaErred(ClientSession session, String error) {
        replicaErrors.increment();
        log.warning("== CRITICAL == This master is sending an error to its replica: '" + log.userData(error)
                + "' after processing the command '" + lastCommand(session) + "'");
    }

    /** How often this node had to answer a replica with an error. */
    public long replicaErrors() {
        return replicaErrors.sum();
    }

    /** Notes a replica that sent a command with a reply. Such a replica is disconnected. */
    void replicaExpectsReply(ClientSession session) {
        log.warning("Replica generated a reply to command '" + lastCommand(session)
                + "', disconnecting it: " + ClientText.of(session));
    }

    private static String lastCommand(ClientSession session) {
        return session.profile().lastCommand() == null ? "<unknown>" : ClientText.lastCommand(session.profile());
    }

    /** Notes why a connection ends: an I/O error, or a fault of this program. */
    void failed(ClientSession session, Throwable cause) {
        if (cause instanceof java.io.IOException) {
            log.verbose("Reading from client: " + cause.getMessage());
        } else {
            faults.report("client " + session.id() + ", which is closed", cause);
        }
    }

    /** Logs that a client has sent bytes which are not a valid request. */
    public void protocolError(ClientSession session, String text) {
        log.verbose(log.userData(text) + " from client: " + ClientText.of(session));
    }

    /**
     * Warns of a client that speaks HTTP, because this may be an attack. The warning appears at most once a minute, so that
     * such clients cannot fill the log.
     */
    public void foreignProtocol(ClientSession session) {
        long now = clock.unixMs();
        long last = foreignWarnedMs.get();
        if (now - last < FOREIGN_WARNING_MS || !foreignWarnedMs.compareAndSet(last, now)) {
            return;
        }
        log.warning("Possible SECURITY ATTACK detected. It looks like somebody is sending POST or Host: commands to Redis."
                + " This is likely due to an attacker attempting to use Cross Protocol Scripting to compromise your"
                + " Redis instance. Connection from " + session.profile().address() + " aborted.");
    }
}
