package io.granary.node.dispatch;

import io.granary.node.changes.UnitLog;
import io.granary.node.client.ClientSession;
import io.granary.node.client.LoopBuffers;
import io.granary.node.client.ReplyBatch;
import io.granary.node.client.RequestRunner;
import io.granary.node.client.WriteLease;
import io.granary.node.condition.ClientDelays.PausePurpose;
import io.granary.node.metrics.LoopStatistics;
import io.granary.node.metrics.SlotCounts;
import io.granary.node.process.MemoryConsumer;
import io.granary.node.routing.Router;
import io.granary.node.transaction.CommandQueue;
import io.granary.resp.ReplyBuffer;
import io.granary.resp.ReplyWriter;
import io.granary.resp.RequestDecoder;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.memory.AllocationGate;
import io.granary.slots.memory.Spill;
import java.lang.foreign.MemorySegment;
import java.util.BitSet;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Runs the requests of one event loop's clients, from the received bytes to the replies. The event loop that has read the bytes
 * also decodes the requests ({@link RequestBatch}) and checks whether they may run ({@link Admission}). It then runs them
 * ({@link Execution}) or refuses them ({@link Refusals}).
 *
 * <p>A request may have to wait, because its client is paused, does not read its replies, or has had its turn. Then the batch ends.
 * The request and all later ones stay in the client's input and are decoded again later.
 */
public final class Dispatcher implements RequestRunner, NestedExecution {

    /** Replies above this size in bytes are sent before the batch ends. */
    private static final int REPLY_BYTES_BEFORE_FLUSH = 1024 * 1024;

    /**
     * After this time the event loop serves its other clients, in nanoseconds. Redis runs all requests of a read without a break, and
     * programs rely on that: they send SUBSCRIBE on one connection and then PUBLISH on another. So the time is much longer than such
     * requests take, even after a start.
     */
    private static final long TURN_NANOS = 20_000_000;

    /**
     * The length of the MULTI that belongs to an EXEC. Its bytes count for the slot of the transaction, which is unknown when
     * MULTI arrives.
     */
    private static final int MULTI_BYTES = "*1\r\n$5\r\nMULTI\r\n".length();
    private static final long SCRIPT_OR_POP = CommandFlag.RUNS_SCRIPT.bit() | CommandFlag.POP.bit();

    private final BlockedOnKeys.Factory blockedOnKeys;
    private final DispatchServices services;
    private final WriteLease lease;
    private final ReplyBatch answers;
    private final BatchReads reads;
    private final UnitLog log;
    private final ReplyWriter reply;
    private final ReplyBuffer replies;
    private final LoopStatistics statistics;
    /** The statistics of each slot; null without a cluster. */
    private final @Nullable SlotCounts slotCounts;
    private final Admission admission;
    private final Refusals refusals;
    private final LoopBuffers buffers;
    private final Router router;
    private final RequestBatch batch;
    private final Execution execution;
    private final TrustedExecution trusted;
    private final BatchTime time;
    private final GuardedRequests guarded;
    private final RepeatedRequests repeated;
    private final RandomGenerator random;
    private final NodeCall call;
    /** Runs units with scripts; null for a dispatcher that only runs what another one has admitted. */
    private final @Nullable SuspendableScripts scripts;
    /** Created for the first script. */
    private @Nullable ScriptExecution ofScripts;
    /** Whether the lease held when the batch began. */
    private boolean leased;
    /** When the batch began. */
    private long begunNanos;
    /** The number of requests of the current read that have run. */
    private int requests;

    /** {@code random} is this loop's own. */
    Dispatcher(
            DispatchServices services, BlockedOnKeys.Factory blockedOnKeys, SuspendableScripts.Factory scripts, LoopBuffers buffers,
            RandomGenerator random) {
        this(services, blockedOnKeys, scripts, buffers, random, new LoopStatistics(services.table().size()),
                new Admission(services, random));
    }

    /** Creates a second dispatcher for the event loop of the first one. It runs only units that the first one has admitted. */
    public Dispatcher(Dispatcher first, LoopBuffers buffers) {
        this(first.services, first.blockedOnKeys, null, buffers, first.random, first.statistics, first.admission);
    }

    private Dispatcher(
            DispatchServices services, BlockedOnKeys.Factory blockedOnKeys, SuspendableScripts.@Nullable Factory scripts,
            LoopBuffers buffers, RandomGenerator random, LoopStatistics statistics, Admission admission) {
        this.services = services;
        this.blockedOnKeys = blockedOnKeys;
        this.log = services.log();
        this.lease = services.lease();
        this.answers = new ReplyBatch(services.gate(), services.clock());
        this.reply = buffers.writer();
        this.replies = buffers.replies();
        this.random = random;
        this.statistics = statistics;
        this.slotCounts = services.keyspace().clustered() ? new SlotCounts() : null;
        this.admission = admission;
        this.refusals = new Refusals(services, reply, statistics);
        this.buffers = buffers;
        this.router = new Router();
        this.batch = new RequestBatch(services.keyspace(), services.table(), services.condition(), router);
        this.reads = new BatchReads(services, batch, answers);
        BlockedOnKeys waits = blockedOnKeys.create(services, statistics, buffers.allocator(), random);
        this.call = new NodeCall(this, services, admission.permissions(), answers, waits, reply, random);
        this.execution = new Execution(services, buffers, answers, call, router, admission, refusals, statistics, waits);
        this.trusted = new TrustedExecution(services, execution, admission, router, buffers);
        this.time = execution.time();
        this.guarded = new GuardedRequests(this, admission, refusals, time, execution.kept(), reply, replies, services.spills());
        this.repeated = new RepeatedRequests(batch, admission, execution, reply);
        this.scripts = scripts == null ? null : scripts.create(this, buffers);
    }

    @Override
    public LoopStatistics statistics() {
        return statistics;
    }

    /** What this loop has counted of each slot; null without a cluster. */
    public @Nullable SlotCounts slotCounts() {
        return slotCounts;
    }

    /** The gate that a thread has to install while it runs the units of this dispatcher. */
    public AllocationGate gate() {
        return call.memory();
    }

    public DispatchServices services() {
        return services;
    }

    @Override
    public ReplyBatch answers() {
        return answers;
    }

    @Override
    public boolean logsWrites() {
        return services.log().active();
    }

    @Override
    public @Nullable Spill openSpill(long bytes) {
        return services.spills().openForClient(bytes);
    }

    /** Reports changes that no command has made, such as expired keys, to blocked clients and replicas. On this event loop only. */
    public void announceChanges() {
        execution.waits().announceChanges();
    }

    /** Runs the units of a primary or a file. It does so on the thread of this dispatcher only. */
    public TrustedExecution trusted() {
        return trusted;
    }

    // ---- commands inside the running one ----

    @Override
    public boolean redirectIfMoved() {
        return execution.redirectIfMoved(call.caller());
    }

    @Override
    public void run(CommandQueue queue) {
        execution.run(call.caller(), queue, trusted.queuedRunner());
    }

    @Override
    public void serveWaiting(BitSet stripes) {
        for (int i = stripes.nextSetBit(0); i >= 0; i = stripes.nextSetBit(i + 1)) {
            execution.waits().serve(services.keyspace().stripe(i));
        }
    }

    /** Runs the commands that scripts call. */
    public ScriptExecution ofScripts() {
        if (ofScripts == null) {
            LoopBuffers own = new LoopBuffers(buffers.allocator());
            Refusals refused = new Refusals(services, own.writer(), statistics);
            Execution inner = new Execution(
                    services, own, answers, new NodeCall(own.writer(), call), router, admission, refused, statistics,
                    execution.waits());
            ofScripts = new ScriptExecution(services, admission, inner, own, statistics);
        }
        return ofScripts;
    }

    // ---- the end of clients ----

    @Override
    public void forget(ClientSession session) {
        if (scripts != null && scripts.afterScriptOf(session, () -> forget(session))) {
            return;
        }
        session.transaction().discard();
        services.watches().forget(session);
    }

    /** Frees the buffers of scripts and of blocked clients. */
    public void close() {
        if (ofScripts != null) {
            ofScripts.close();
        }
        if (scripts != null) {
            scripts.close();
            admission.memory().close();
        }
        execution.waits().close();
        execution.kept().close();
    }

    // ---- clients that come from another node ----

    /**
     * Runs requests that another node has answered, so that the session gets their effect. They have no replies. Returns false if a
     * request fails here.
     *
     * @param in begins with the requests, and has {@code length} bytes of them
     */
    public boolean repeat(ClientSession session, MemorySegment in, int length) {
        execution.begin(session);
        long mark = replies.mark();
        session.relocation().replaying(true);
        try {
            return repeated.run(session, in, length);
        } finally {
            session.relocation().replaying(false);
            replies.rewind(mark);
        }
    }

    // ---- two dispatchers of one event loop ----

    /** Begins a unit of a client whose batch the other dispatcher is running. */
    public void beginFor(ClientSession session, Dispatcher other) {
        execution.beginFor(session, other.execution);
        begunNanos = time.lapNanos();
        answers.begin(other.answers.term());
        leased = other.leased;
        reply.resp3(session.resp3());
    }

    /** Runs a unit that the other dispatcher has admitted. Returns false if it has to wait. */
    public boolean runAdmitted(ClientSession session, Unit unit) {
        return execution.run(session, unit);
    }

    /** Continues a client's batch after the other dispatcher has run one of its units, and takes over the reply. */
    public void continueAfter(Dispatcher other) {
        time.continueFrom(other.time);
        answers.acknowledge(other.answers);
        other.replies.moveTo(replies);
        services.activity().note();
    }

    /** Adds the time of the admitted unit to its user, if the unit has ended after the batch of the other dispatcher. */
    public void endedAfterBatch(ClientSession session) {
        session.user().usage().addTime(time.lapNanos() - begunNanos);
    }

    /** Answers a unit with an error instead of running it. */
    public void refuse(ClientSession session, Unit unit, CommandException reason) {
        refusals.reject(session, unit, reason, false);
        time.lap();
    }

    /** Lets scripts that declare {@code no-writes} pass CLIENT PAUSE WRITE. At other times, the lookup of their flags is saved. */
    void exemptReadingScripts(Unit unit) {
        if (scripts != null && unit.has(CommandFlag.RUNS_SCRIPT) && services.condition().paused()
                && services.condition().delays().paused(PausePurpose.OPERATOR)) {
            unit.applyScriptFlags(scripts::declaresNoWrites, services.table());
        }
    }

    /** Runs an admitted unit. */
    boolean start(ClientSession session, Unit unit) {
        return (unit.flags() & SCRIPT_OR_POP) == 0 ? execution.run(session, unit) : startScriptOrPop(session, unit);
    }

    /**
     * Whether a command with these flags must not run after its client has closed the connection. A worker does so if its pop waits for
     * longer than its read timeout.
     */
    public static boolean needsReceiver(long flags) {
        return (flags & CommandFlag.POP.bit()) != 0 && (flags & CommandFlag.BLOCKING.bit()) != 0;
    }

    private boolean startScriptOrPop(ClientSession session, Unit unit) {
        if (session.hasClosedInput() && needsReceiver(unit.flags())) {
            session.closeAfterReply();
            return false;
        }
        if (scripts == null || !unit.has(CommandFlag.RUNS_SCRIPT)) {
            return execution.run(session, unit);
        }
        execution.kept().release();
        return scripts.run(session, unit);
    }

    @Override
    public int run(ClientSession session, MemorySegment in, int from, int to) {
        execution.begin(session);
        answers.begin(lease.term());
        leased = lease.holds(time.lapNanos());
        answers.arrivedWithLease(leased);
        begunNanos = time.lapNanos();
        session.profile().active(time.nowMs());
        reply.resp3(session.resp3());
        if (session.tracking() != null) {
            session.tracking().requestsCame();
        }
        requests = 0;
        long errors = statistics.errorReplies();
        int next;
        AllocationGate previous = AllocationGate.install(gate());
        try {
            next = runAll(session, in, from, to);
        } finally {
            AllocationGate.install(previous);
        }
        if (slotCounts != null) {
            slotCounts.settle();
        }
        long nanos = time.lapNanos() - begunNanos;
        session.user().usage().addBatch(requests, statistics.errorReplies() - errors, nanos);
        admission.memory().afterBatch(session, nanos);
        if (log.active()) {
            log.wake();
        }
        statistics.cycle(nanos);
        buffers.worked(nanos);
        services.activity().note();
        return next;
    }

    private int runAll(ClientSession session, MemorySegment in, int from, int to) {
        int at = from;
        while (at < to && mayContinue(session)) {
            RequestDecoder.Result last = batch.fill(session, in, at, to);
            if (batch.count() > 1) {
                batch.prefetch(session.database());
            }
            reads.begin();
            int ran = runBatch(session);
            requests += ran;
            reads.noteFirst(ran);
            if (ran < batch.count()) {
                session.decoder().reset();
                batch.trim(ran);
                return session.closing() ? to : ran == 0 ? at : batch.end(ran - 1);
            }
            at = batch.decodedTo();
            if (last == RequestDecoder.Result.INCOMPLETE) {
                return at;
            }
            if (last == RequestDecoder.Result.ERROR) {
                // After QUIT the client's further requests are dropped.
                if (!session.closing()) {
                    refusals.undecodable(session);
                }
                return to;
            }
        }
        return session.closing() ? to : at;
    }

    /**
     * Runs the batch and returns the number of requests that have run. The number is lower than the size of the batch if a
     * request has to wait or the client is gone.
     */
    private int runBatch(ClientSession session) {
        if (batch.count() == 1) {
            return runEach(session);
        }
        execution.kept().begin(session);
        try {
            return runEach(session);
        } finally {
            execution.kept().end();
        }
    }

    /** Sends or withholds the replies to the first requests of the batch. */
    private void flush(ClientSession session, int count) {
        execution.kept().release();
        reads.noteFirst(count);
        if (log.active()) {
            log.wake();
        }
        session.flush();
    }

    /** Returns the index of the first request that has not run. */
    private int runEach(ClientSession session) {
        int count = batch.count();
        SlotCounts counts = slotCounts;
        long before = replies.size();
        for (int i = 0; i < count; i++) {
            if (!(counts == null ? runOne(session, i) : runAndNote(session, i, counts))) {
                return i;
            }
            long after = replies.size();
            // Some commands are answered later, and some never.
            if (after > before) {
                answers.added();
            }
            if (after > ClientSession.TIGHT_REPLY_BYTES && isTimeToFlush(after)) {
                flush(session, i + 1);
                after = replies.size();
            }
            before = after;
            if (i + 1 < count && !mayContinue(session)) {
                return i + 1;
            }
        }
        return count;
    }

    private boolean isTimeToFlush(long replyBytes) {
        return replyBytes > REPLY_BYTES_BEFORE_FLUSH || services.condition().budget().pressure().stops(MemoryConsumer.SPARE);
    }

    /** Whether the next request may run at once. If the client has had its turn, its requests continue after those of other clients. */
    private boolean mayContinue(ClientSession session) {
        if (time.lapNanos() - begunNanos >= TURN_NANOS && session.mayRun()) {
            session.suspension().letOthersRun();
        }
        return session.mayRun();
    }

    /** Runs a request and adds its costs to the statistics of its slot. */
    private boolean runAndNote(ClientSession session, int i, SlotCounts counts) {
        long began = time.lapNanos();
        long mark = replies.size();
        boolean ran = runOne(session, i);
        Unit unit = batch.unit(i);
        if (ran && unit.slot() >= 0) {
            int bytes = batch.end(i) - batch.start(i) + (unit.isTransaction() ? MULTI_BYTES : 0);
            counts.note(unit.slot(), time.lapNanos() - began, bytes, replies.size() - mark);
        }
        return ran;
    }

    private boolean runOne(ClientSession session, int i) {
        Unit unit = batch.unit(i);
        if (!session.plain() || !admission.isClear(session, unit, leased)) {
            return guarded.run(session, unit, leased);
        }
        if (!start(session, unit)) {
            return false;
        }
        unit.request().trim();
        return true;
    }
}
