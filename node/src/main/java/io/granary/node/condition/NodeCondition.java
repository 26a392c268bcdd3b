package io.granary.node.condition;

import io.granary.node.process.MemoryBudget;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.Errors;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** The state of this node as far as commands depend on it: its role, its memory limit, its data, and its {@link Restrictions}. */
public final class NodeCondition {

    /** Stands for the server of commands that change no keys. */
    public static final int NO_KEYS = -2;

    private static final long WRITES = CommandFlag.WRITE.bit() | CommandFlag.MAY_REPLICATE.bit();

    private final Restrictions restrictions = new Restrictions();
    private final ClientDelays delays = new ClientDelays(restrictions);
    private final KeyMoves keyMoves = new KeyMoves();
    private volatile boolean expiresActively = true;
    private volatile boolean memoryLimited;
    private volatile BooleanSupplier warmingUp = () -> false;
    private volatile boolean importing;
    private volatile @Nullable CommandException unwritten;
    private volatile long diskStallMs;
    private volatile boolean replica;
    private volatile int dataEra;
    private volatile boolean scriptsCallAll;
    private volatile long restrictedFlags = WRITES;
    private volatile @Nullable FollowedServer followed;
    private volatile boolean paired;
    private volatile Runnable listener = () -> { };
    private volatile @Nullable ClientRules rules;
    private volatile MemoryBudget budget = MemoryBudget.unlimited();

    public Restrictions restrictions() {
        return restrictions;
    }

    /** The pauses and the held slots. */
    public ClientDelays delays() {
        return delays;
    }

    public KeyMoves keyMoves() {
        return keyMoves;
    }

    /** Stops all commands for good, because the data may be wrong. The caller may hold locks of slots. */
    public void halt() {
        restrictions.set(Restriction.HALTED, true);
    }

    /** Whether no command runs any more. */
    public boolean halted() {
        return restrictions.isActive(Restriction.HALTED);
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
        return restrictions.isActive(Restriction.LOADING);
    }

    /** Whether the JIT warm-up has not ended. The node serves clients, but planned changes should not bring it more. */
    public boolean warmingUp() {
        return warmingUp.getAsBoolean();
    }

    public void warmingUpWhile(BooleanSupplier running) {
        warmingUp = running;
    }

    /** Whether this node has just joined its cluster, and does not know the users, functions and settings there yet. */
    public boolean arriving() {
        return restrictions.isActive(Restriction.JOINING);
    }

    /** Whether the node is loading data that will replace its current data. */
    public boolean awaitsData() {
        Restrictions.State state = restrictions.state();
        return state.isActive(Restriction.LOADING) || state.isActive(Restriction.ASYNC_LOADING);
    }

    /** Whether this replica has deleted its data to make room for the data of its primary, which has not arrived yet. */
    public boolean emptied() {
        return restrictions.isActive(Restriction.EMPTIED);
    }

    /** Ends the loading: the new data is in place. The locks of all slots are held. */
    public synchronized void filled() {
        dataEra++;
        restrictions.set(Map.of(Restriction.LOADING, false, Restriction.ASYNC_LOADING, false, Restriction.EMPTIED, false));
    }

    /** Counts how often the data has been replaced or the role has changed. */
    public int dataEra() {
        return dataEra;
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
        restrictions.set(Restriction.AOF_FAILED, reason != null);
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
    public void rules(@Nullable ClientRules ofTest) {
        rules = ofTest;
        restrictions.set(Restriction.TEST_RULES, ofTest != null);
    }

    /** The rules of a test for the commands of clients; null on a server. */
    public @Nullable ClientRules rules() {
        return rules;
    }

    /** Sets the listener that is called when a restriction, the role or {@code import-mode} changes. */
    void onChange(Runnable changed) {
        listener = changed;
        restrictions.onChange(changed);
    }

    // ---- why clients may not write ----

    /**
     * The error of a restriction; null if it is not active, or if another state overrides it.
     *
     * @param server the standalone server that the client uses; -1 for the node or its cluster, {@link #NO_KEYS} for functions
     */
    public @Nullable CommandException refusal(Restrictions.State state, Restriction row, int server) {
        return !state.isActive(row) ? null : switch (row) {
            case AOF_FAILED -> unwritten;
            case NO_QUORUM, FEW_REPLICAS, ABSENT_REPLICAS -> lacksReplicas(state) && !diskFails(state) ? row.error() : null;
            case FOLLOWING -> refusalOfFollower(server);
            case EMPTIED, ASYNC_LOADING -> state.isActive(Restriction.LOADING) ? null : row.error();
            default -> row.error();
        };
    }

    private @Nullable CommandException refusalOfFollower(int server) {
        FollowedServer source = followed;
        return source != null && source.covers(server) ? source.refusal() : null;
    }

    private static boolean diskFails(Restrictions.State state) {
        return state.isActive(Restriction.SAVE_FAILED) || state.isActive(Restriction.AOF_FAILED);
    }

    /** The longest recent wait for a stalled disk; 0 if there was none, and {@link Long#MAX_VALUE} while changes cannot be saved. */
    public long diskStallMs() {
        return diskFails(restrictions.state()) ? Long.MAX_VALUE : diskStallMs;
    }

    public void diskStallMs(long ms) {
        diskStallMs = ms;
    }

    /** The first {@link #refusal} that affects only writes; null if there is none. Scripts ask this before they write. */
    public @Nullable CommandException refusalOfWrites(int server) {
        Restrictions.State state = restrictions.state();
        if (state.allowsFastPath()) {
            return refusalByRole(state, server);
        }
        for (Restriction row : Restriction.TABLE) {
            CommandException refusal = row.scope().isForWrites() ? refusal(state, row, server) : null;
            if (refusal != null) {
                return refusal;
            }
        }
        return null;
    }

    /**
     * As {@link #refusalOfWrites}, but only because the data come from another server: the primary of this node, or one outside. The answer
     * stays valid while the caller holds the lock of a slot.
     */
    public @Nullable CommandException refusalByRole(int server) {
        return refusalByRole(restrictions.state(), server);
    }

    public @Nullable CommandException refusalByRole(Restrictions.State state, int server) {
        return state.isActive(Restriction.READ_ONLY) ? Errors.READ_ONLY : refusal(state, Restriction.FOLLOWING, server);
    }

    /** Why clients may not change what comes from the active site of a pair; null if they may. */
    public @Nullable CommandException refusalBySite() {
        return refusalOfFollower(NO_KEYS);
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
        restrictions.set(Restriction.FOLLOWING, source != null);
    }

    /**
     * Whether blocked clients may be served behind a change that no client has made. They may write, unless the node refuses that, and
     * would not wait for a pause or a hold.
     */
    public boolean servesBlocked() {
        Restrictions.State state = restrictions.state();
        return replica || !(state.isActive(Restriction.READ_ONLY) || state.isActive(Restriction.WRITE_PAUSE)
                || state.isActive(Restriction.HELD_SLOTS));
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
        restrictions.wakeIf(_ -> true);
    }

    /** Whether this node is a read-only replica. The answer stays valid while the caller holds the lock of a slot. */
    public boolean readOnly() {
        return restrictions.isActive(Restriction.READ_ONLY);
    }

    /** Whether commands on data are refused because the link to the primary is down and the data is stale or missing. */
    public boolean stale() {
        Restrictions.State state = restrictions.state();
        return state.isActive(Restriction.STALE) || (state.isActive(Restriction.EMPTIED) && !state.isActive(Restriction.LOADING));
    }

    /** Whether a script is busy. The node evicts and expires no keys until the script ends. */
    public boolean scriptsBusy() {
        return restrictions.isActive(Restriction.BUSY_SCRIPT);
    }

    /** Whether scripts may call commands that are forbidden in scripts: DEBUG SET-DISABLE-DENY-SCRIPTS. */
    public boolean scriptsCallAll() {
        return scriptsCallAll;
    }

    public void scriptsCallAll(boolean on) {
        scriptsCallAll = on;
    }

    /** Whether clients may not write because too few replicas are in sync: {@code min-replicas-to-write}. */
    public boolean lacksReplicas() {
        return lacksReplicas(restrictions.state());
    }

    private boolean lacksReplicas(Restrictions.State state) {
        // A successor disconnects before this node hears of its promotion. The pause ends after the change of the role, so it comes first.
        return (state.isActive(Restriction.FEW_REPLICAS) || state.isActive(Restriction.ABSENT_REPLICAS)
                || state.isActive(Restriction.NO_QUORUM)) && !state.isActive(Restriction.FAILOVER) && !replica;
    }

    // ---- what replies promise ----

    /** Sets whether {@code cluster-promise} is in force: replies then wait for the write quorum, and reads are linearizable. */
    public void linearizable(boolean on) {
        restrictedFlags = on ? WRITES | CommandFlag.READONLY.bit() : WRITES;
    }

    public boolean linearizable() {
        return (restrictedFlags & CommandFlag.READONLY.bit()) != 0;
    }

    /** The flags of the commands to which {@link Restrictions.State#appliesUnderLock} refers. */
    public long restrictedFlags() {
        return restrictedFlags;
    }

    /** Whether linearizable reads of all slots wait, because this primary hands over to a replica, which may already accept writes. */
    public boolean handsOver() {
        return !replica && restrictions.isActive(Restriction.FAILOVER);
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
        return !paused() && !replica && !loading();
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
        return restrictions.isActive(Restriction.WRITE_PAUSE);
    }

    /** Whether writes to a slot wait. For a negative slot: whether commands that change all slots wait. */
    public boolean holds(int slot) {
        return restrictions.state().holds(slot);
    }
}
