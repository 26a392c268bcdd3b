package io.granary.node.client;

import io.granary.node.system.Clock;

/**
 * The replies in the reply buffer of one event loop. All of them go to the same client. The batch knows their number and the
 * changes that they acknowledge or show. The {@link ReplyGate} decides when such replies are sent.
 */
public final class ReplyBatch {

    private final ReplyGate gate;
    private final ReplyQueue queue;
    private final Clock clock;
    private int count;
    /** Whether a reply acknowledges a command that may have written. */
    private boolean writes;
    /** Whether the replies need the lease and a safe log, as those to writes always do. */
    private boolean confirms;
    /** Whether one of the replies that need a confirmation does not acknowledge a flush. */
    private boolean beyondFlushes;
    /** Whether a request may have had an effect, so that a client must not repeat it. */
    private boolean effects;
    /** Whether the replies may have to wait: until they are confirmed, or because they show changes that are not in the file. */
    private boolean waits;
    /** Whether the lease was valid when the batch began. */
    private boolean leased;
    /** The term of the lease in which the requests ran. */
    private int term;
    /** The end of the last change in the replication log that the requests have made or read; 0 for none. */
    private long loggedTo;

    public ReplyBatch(ReplyGate gate, Clock clock) {
        this.gate = gate;
        this.queue = gate.queue();
        this.clock = clock;
    }

    /** Begins a batch for the requests of one read. */
    public void begin(int leaseTerm) {
        term = leaseTerm;
        clear();
    }

    /** Notes whether the lease was valid after the requests had arrived. It may have ended when their replies are withheld. */
    public void arrivedWithLease(boolean valid) {
        leased = valid;
    }

    /** Takes over the writes of another batch whose replies were moved into this buffer. */
    public void acknowledge(ReplyBatch other) {
        loggedTo = Math.max(loggedTo, other.loggedTo);
        writes |= other.writes;
        confirms |= other.confirms;
        beyondFlushes |= other.beyondFlushes;
        waits |= other.waits;
    }

    /** Clears the batch because the buffer is empty: its replies were sent or withheld. */
    public void clear() {
        count = 0;
        writes = false;
        confirms = false;
        beyondFlushes = false;
        effects = false;
        waits = false;
        leased = false;
        loggedTo = 0;
    }

    /** A reply was added. */
    public void added() {
        count++;
    }

    /** Adds the reply to a write that ran on another event loop, with its term of the lease and its end in the log. */
    void addedLate(int termOfWrite, long offset) {
        count++;
        acknowledgeWrite();
        term = termOfWrite;
        loggedTo = Math.max(loggedTo, offset);
    }

    /** The replies acknowledge a write. */
    public void acknowledgeWrite() {
        acknowledgeWrite(false);
    }

    /** @param flush whether the write removes all data, which needs no majority */
    public void acknowledgeWrite(boolean flush) {
        writes = true;
        confirms = true;
        beyondFlushes |= !flush;
        waits = true;
    }

    /** A reply is sent only when the log is safe up to an offset, and the lease of a term is valid after that. */
    public void confirm(int leaseTerm, long offset) {
        term = leaseTerm;
        confirms = true;
        beyondFlushes = true;
        waits = true;
        logged(offset);
    }

    /** A request may have had an effect, although it is no write. */
    public void hadEffect() {
        effects = true;
    }

    /** Whether replies to reads have to wait for the append-only file. */
    public boolean readsWait() {
        return gate.readsWait();
    }

    /** Notes the end of a change that the requests may have read, for the append-only file. */
    public void read(long offset) {
        if (gate.readsWait() && !gate.isInFile(offset)) {
            waits = true;
            loggedTo = Math.max(loggedTo, offset);
        }
    }

    /** Notes the end of a change in the log. The reply to the change goes into this buffer. */
    public void logged(long offset) {
        loggedTo = Math.max(loggedTo, offset);
    }

    int count() {
        return count;
    }

    public boolean hasWrites() {
        return writes;
    }

    boolean needsConfirmation() {
        return confirms;
    }

    boolean confirmsOnlyFlushes() {
        return !beyondFlushes;
    }

    /** Whether the lease was valid after the requests had arrived. Writes do not run otherwise. */
    boolean hadLease() {
        return writes || (confirms && (leased || gate.holdsLease(term)));
    }

    /** Whether the requests have certainly changed nothing. */
    boolean isRepeatable() {
        return !writes && !effects;
    }

    public int term() {
        return term;
    }

    public long loggedTo() {
        return loggedTo;
    }

    /** Whether the replies must be withheld. */
    boolean mustWait() {
        return waits && !(confirms ? gate.open(term, loggedTo, clock) : gate.isInFile(loggedTo));
    }

    /** What releases the replies to writes. */
    ReplyGate gate() {
        return gate;
    }

    /** The clients of this event loop whose replies wait until the log is safe. */
    ReplyQueue queue() {
        return queue;
    }
}
