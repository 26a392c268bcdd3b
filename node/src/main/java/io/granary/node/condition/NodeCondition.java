package io.granary.node.condition;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.granary.node.process.MemoryBudget;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.Errors;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The state of this node as far as it delays or refuses commands: its role, its memory limit, and whether its data are loaded, up to date
 * and saved. Commands read all reasons as one flag, because they rarely change. {@link ClientDelays} has the clients that wait.
 */
public final class NodeCondition {

    /** Stands for the server of commands that change no keys. */
    public static final int NO_KEYS = -2;

    private static final long WRITES = CommandFlag.WRITE.bit() | CommandFlag.MAY_REPLICATE.bit();

    private final ClientDelays delays = new ClientDelays(this::delaysChanged);
    private final KeyMoves keyMoves = new KeyMoves();
    private volatile boolean quiet = true;
    private volatile boolean expiresActively = true;
    private volatile boolean halted;
    private volatile boolean memoryLimited;
    private volatile boolean loading;
    private volatile boolean loadingBeside;
    private volatile boolean arriving;
    private volatile BooleanSupplier rehearsing = () -> false;
    private volatile boolean importing;
    private volatile boolean emptied;
    private volatile boolean unsaved;
    private volatile @Nullable CommandException unwritten;
    private volatile long diskStallMs;
    private volatile boolean replica;
    private volatile int dataEra;
    private volatile boolean stale;
    private volatile boolean lacksReplicas;
    private volatile boolean scriptsBusy;
    private volatile boolean scriptsCallAll;
    private volatile boolean readOnly;
    private volatile boolean writeQuorum;
    private volatile boolean linearizable;
    private volatile long barredFlags = WRITES;
    private volatile @Nullable FollowedServer followed;
    private volatile boolean paired;
    /**
     * Whether there is a pause, a held slot, a read-only role or a server that is followed. Each command that writes reads this while it
     * holds its lock.
     */
    private volatile boolean bars;
    @GuardedBy("this")
    private Runnable listener = () -> { };
    private volatile @Nullable ClientRules rules;
    private volatile MemoryBudget budget = MemoryBudget.unlimited();

    /** The clients that wait for the end of a pause, for held slots, or for the promotion of this node. */
    public ClientDelays delays() {
        return delays;
    }

    public KeyMoves keyMoves() {
        return keyMoves;
    }

    /** Whether the keys that are left of a MIGRATING slot must not change. See {@link KeyMoves}. */
    public boolean freezesKeys(int migratingSlot) {
        return writeQuorum && keyMoves.isInterrupted(migratingSlot);
    }

    private synchronized void delaysChanged() {
        refresh();
        listener.run();
    }

    /** Whether there is no node-wide reason to delay or refuse a command, apart from the memory limit. */
    public boolean quiet() {
        return quiet;
    }

    /**
     * Stops all commands for good, because the data may be wrong. The caller may hold locks of slots, so this method takes no
     * lock.
     */
    public void halt() {
        halted = true;
        quiet = false;
    }

    /** Whether no command runs any more. */
    public boolean halted() {
        return halted;
    }

    /** Whether there is a memory limit, which commands that may add data have to check. */
    public boolean memoryLimited() {
        return memoryLimited;
    }

    public void memoryLimited(boolean on) {
        memoryLimited = on;
    }

    /** Whether the node is loading its data from a file or a snapshot, and has no other data to serve. */
    public boolean loading() {
        return loading;
    }

    public synchronized void loading(boolean on) {
        loading = on;
        refresh();
    }

    /** Whether the node is loading new data while it still serves the old data. Some commands have to wait then. */
    public boolean loadingBeside() {
        return loadingBeside;
    }

    public synchronized void loadingBeside(boolean on) {
        loadingBeside = on;
        refresh();
    }

    /** Whether the rehearsal has not ended. The node serves clients, but planned changes should not bring it more. */
    public boolean rehearsing() {
        return rehearsing.getAsBoolean();
    }

    public void rehearsingWhile(BooleanSupplier underWay) {
        rehearsing = underWay;
    }

    /** Whether this node has just joined its cluster, and does not know the users, functions and settings there yet. */
    public boolean arriving() {
        return arriving;
    }

    public synchronized void arriving(boolean on) {
        arriving = on;
        refresh();
    }

    /** Whether the node is loading data that will replace its current data. */
    public boolean awaitsData() {
        return loading || loadingBeside;
    }

    /** Whether this replica has deleted its data to make room for the data of its primary, which has not arrived yet. */
    public boolean emptied() {
        return emptied;
    }

    public synchronized void emptied(boolean on) {
        emptied = on;
        refresh();
    }

    /** Ends the loading: the new data is in place. The locks of all slots are held. */
    public synchronized void filled() {
        loading = false;
        loadingBeside = false;
        emptied = false;
        dataEra++;
        refresh();
    }

    /** Counts how often the data has been replaced or the role has changed. */
    public int dataEra() {
        return dataEra;
    }

    /** Sets whether clients may not write because the last snapshot has failed. */
    public synchronized void unsaved(boolean on) {
        unsaved = on;
        refresh();
    }

    public boolean unsaved() {
        return unsaved;
    }

    /** Whether the node searches for expired keys: DEBUG SET-ACTIVE-EXPIRE. */
    public boolean expiresActively() {
        return expiresActively;
    }

    public void expiresActively(boolean on) {
        expiresActively = on;
    }

    /**
     * Sets whether the append-only file can be written.
     *
     * @param reason the system's error, or null if the file can be written
     */
    public synchronized void unwritten(@Nullable String reason) {
        unwritten = reason == null ? null : Errors.unwritten(reason);
        refresh();
    }

    /** Sets the budget, before the parts of the node are made. */
    public void budget(MemoryBudget memory) {
        budget = memory;
    }

    /** The limit for all memory of the node. */
    public MemoryBudget budget() {
        return budget;
    }

    /** Sets the rules of a test, before the node starts. */
    public synchronized void rules(@Nullable ClientRules ofTest) {
        rules = ofTest;
        refresh();
    }

    /** The rules of a test for the commands of clients; null on a server. */
    public @Nullable ClientRules rules() {
        return rules;
    }

    @GuardedBy("this")
    private void refresh() {
        bars = readOnly || paused() || delays.holdsAny() || followed != null;
        // Each reason to refuse or delay a command must be here: on a quiet node, Admission does not ask for them.
        quiet = rules == null && !halted && !scriptsBusy && !paused() && !stale && !lacksReplicas && !delays.promoting()
                && followed == null && !unsaved && unwritten == null && !awaitsData() && !arriving && !emptied
                && !delays.waitsForReplicas();
        if (halted) {
            // Another thread may have called {@code halt()} meanwhile.
            quiet = false;
        }
    }

    /** Adds a listener that is called when a pause or a hold begins or ends, or this node's role changes. */
    synchronized void onChange(Runnable told) {
        listener = told;
    }

    // ---- why clients may not write ----

    /** The error for commands that write, and for PING, while changes cannot be saved; null while they can. */
    public @Nullable CommandException refusalByDisk() {
        return unsaved ? Errors.UNSAVED : unwritten;
    }

    /** The longest recent wait for a stalled disk; 0 if there was none, and {@link Long#MAX_VALUE} while changes cannot be saved. */
    public long diskStallMs() {
        return refusalByDisk() == null ? diskStallMs : Long.MAX_VALUE;
    }

    public void diskStallMs(long ms) {
        diskStallMs = ms;
    }

    /**
     * The error for commands that write; null if the state of this node allows them. This is the only list of these reasons. It
     * has the order of Redis, because a client sees the first reason. A new reason must also end {@link #quiet}. The memory limit
     * is a further reason, see {@link MemoryGuard}.
     *
     * @param server the standalone server that the client uses; -1 for the node or its cluster, {@link #NO_KEYS} for functions
     */
    public @Nullable CommandException refusalOfWrites(int server) {
        CommandException byDisk = refusalByDisk();
        if (byDisk != null) {
            return byDisk;
        }
        if (lacksReplicas()) {
            return Errors.NO_REPLICAS;
        }
        return refusalByRole(server);
    }

    /**
     * As {@link #refusalOfWrites}, but only because the data come from another server: the primary of this node, or one outside. The answer
     * stays valid while the caller holds the lock of a slot.
     */
    public @Nullable CommandException refusalByRole(int server) {
        FollowedServer source = followed;
        return readOnly ? Errors.READ_ONLY : source != null && source.covers(server) ? source.refusal() : null;
    }

    /** Why clients may not change what comes from the active site of a pair; null if they may. */
    public @Nullable CommandException refusalBySite() {
        FollowedServer source = followed;
        return source != null && source.covers(NO_KEYS) ? source.refusal() : null;
    }

    /** The host of the other site while this site of a pair is not active; else null. */
    public @Nullable String otherSite() {
        FollowedServer source = followed;
        return source != null && source.covers(NO_KEYS) ? source.host() : null;
    }

    /** Whether the cluster is a site of a pair that is not active. Clients that look for a server must not choose it. */
    public boolean isInactiveSite() {
        return otherSite() != null;
    }

    /** Whether the cluster is a site of a pair. */
    public boolean paired() {
        return paired;
    }

    public void paired(boolean on) {
        paired = on;
    }

    /** Sets the server outside whose data this node has a copy of; null for none. The locks of all slots are held. */
    public synchronized void followed(@Nullable FollowedServer source) {
        followed = source;
        refresh();
        listener.run();
    }

    /**
     * Whether blocked clients may be served behind a change that no client has made. They may write, unless the node refuses that, and
     * would not wait for a pause or a hold.
     */
    public boolean servesBlocked() {
        return !bars || replica || (followed != null && !readOnly && !paused() && !delays.holdsAny());
    }

    // ---- the role ----

    /** Whether this node is a replica. A replica does not delete expired keys by itself. */
    public boolean replica() {
        return replica;
    }

    /** Sets the role. The locks of all slots are held. */
    public void replica(boolean on) {
        synchronized (this) {
            dataEra += replica == on ? 0 : 1;
            replica = on;
            keyMoves.interruptAll();
            listener.run();
        }
        // a pause may last, but another node serves the waiting clients now
        delays.tryAgain();
    }

    /**
     * Sets whether clients may not write here, as on a read-only replica. It changes with the role, while the locks of all
     * slots are held. So the answer of {@link #readOnly()} stays valid while the caller holds the lock of a slot.
     */
    public synchronized void readOnly(boolean on) {
        readOnly = on;
        refresh();
    }

    public boolean readOnly() {
        return readOnly;
    }

    /** Whether writes need further checks. */
    public boolean bars() {
        return bars;
    }

    /** Whether commands on data are refused because the link to the primary is down and the data is stale or missing. */
    public boolean stale() {
        return stale || (emptied && !loading);
    }

    public synchronized void stale(boolean on) {
        stale = on;
        refresh();
    }

    /** Whether a script is busy. The node evicts and expires no keys until the script ends. */
    public boolean scriptsBusy() {
        return scriptsBusy;
    }

    /** Whether scripts may call commands that are forbidden in scripts: DEBUG SET-DISABLE-DENY-SCRIPTS. */
    public boolean scriptsCallAll() {
        return scriptsCallAll;
    }

    public void scriptsCallAll(boolean on) {
        scriptsCallAll = on;
    }

    public synchronized void scriptsBusy(boolean on) {
        scriptsBusy = on;
        refresh();
    }

    /** Whether clients may not write because too few replicas are in sync: {@code min-replicas-to-write}. */
    public boolean lacksReplicas() {
        // A successor disconnects before this node hears of its promotion. The pause ends after the change of the role, so it comes first.
        return lacksReplicas && !delays.paused(ClientDelays.PausePurpose.FAILOVER) && !replica;
    }

    public synchronized void lacksReplicas(boolean on) {
        lacksReplicas = on;
        refresh();
    }

    // ---- what replies promise ----

    /** Sets whether the node has {@code cluster-write-quorum}, and {@code cluster-linearizable-reads} in addition. */
    public void promises(boolean quorum, boolean linearizableReads) {
        writeQuorum = quorum;
        barredFlags = linearizableReads ? WRITES | CommandFlag.READONLY.bit() : WRITES;
        linearizable = linearizableReads;
    }

    public boolean writeQuorum() {
        return writeQuorum;
    }

    public boolean linearizable() {
        return linearizable;
    }

    /** The flags of the commands to which {@link #bars} applies. */
    public long barredFlags() {
        return barredFlags;
    }

    /** Whether linearizable reads of all slots wait, because this primary hands over to a replica, which may already accept writes. */
    public boolean handsOver() {
        return paused() && !replica && delays.paused(ClientDelays.PausePurpose.FAILOVER);
    }

    // ---- changes that the node makes by itself ----

    /**
     * Whether this node deletes expired keys. A replica does not, and no node does while writes are paused. A node that loads
     * its file does not either: first it has to continue the history of the file, from which replicas learn of the deletion.
     * The answer stays valid while the caller holds the lock of a slot. The reason is that the role changes only while all
     * locks are held, and a pause for a failover reads the log only after it has passed each lock once.
     */
    public boolean removesExpired() {
        return writesRemoveExpired() && !importing;
    }

    /**
     * As {@link #removesExpired}, for the write of a client. It removes the expired keys that it uses also with {@code import-mode}:
     * replicas get the write, and would find them.
     */
    public boolean writesRemoveExpired() {
        return !paused() && !replica && !loading;
    }

    /** {@code import-mode}: whether no key expires or is evicted, because data are copied from another server. */
    public boolean importing() {
        return importing;
    }

    public synchronized void importing(boolean on) {
        importing = on;
        listener.run();
    }

    /** Whether writes are paused. The node then makes no changes by itself either. */
    public boolean paused() {
        return delays.paused();
    }

    /** Whether writes to a slot wait. For a negative slot: whether commands that change all slots wait. */
    public boolean holds(int slot) {
        return delays.holds(slot);
    }
}
