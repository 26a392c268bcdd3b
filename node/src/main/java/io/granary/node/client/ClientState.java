package io.granary.node.client;

import io.granary.node.acl.PushedKeys;
import io.granary.node.acl.User;
import io.granary.node.transaction.Transaction;
import io.granary.resp.ReplyWriter;
import io.granary.resp.RequestDecoder;
import io.granary.resp.RequestLimits;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.Errors;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.netty.channel.ChannelInboundHandlerAdapter;
import org.jspecify.annotations.Nullable;

/** What a client has told the node about itself, and how its requests are therefore decoded and run. */
public abstract sealed class ClientState extends ChannelInboundHandlerAdapter implements Caller permits ClientSession {

    /**
     * The limits for the stream of this node's primary and for files. These requests were accepted before, so only the address
     * space of this node limits them.
     */
    public static final RequestLimits STREAM_LIMITS = new RequestLimits(
            16 * 1024 * 1024, InputBuffer.BYTES_MAX, 64 * 1024, InputBuffer.BYTES_MAX, true);

    private final long id;
    private final ClientRegistry registry;
    private final ClientProfile profile;
    private final Transaction transaction = new Transaction();
    private final RequestDecoder decoder;

    /** The user whose rights the client has: the default user until it logs in. */
    private volatile User user;
    private boolean unrestricted;
    private boolean plain;
    private boolean ofPrimary;
    private boolean redis;
    private boolean authenticated;
    private boolean resp3;
    private int database;
    private volatile int server = -1;
    private long guarded = CommandFlag.PROTECTED.bit();
    private boolean asking;
    private boolean readOnly;
    private volatile boolean redirects;
    private volatile boolean imports;
    /** How long the client has waited for its next request at another node, in milliseconds; 0 if the request is new. */
    private long waitedMs;
    private boolean noTouch;
    private boolean noKeyEviction;
    private boolean monitor;
    private ReplyMode replyMode = ReplyMode.ON;
    /** What all clients of the user share if the user has limits, else null. */
    private @Nullable UserShare share;
    /** The time in nanoseconds at which the next request may run because of these limits. Only valid if the request has a turn. */
    private long turnNanos;
    private boolean hasTurn;
    private volatile @Nullable Follower follower;
    private volatile @Nullable Subscriptions subscriptions;
    private volatile @Nullable KeyTracking tracking;

    ClientState(long id, ClientRegistry registry, ClientProfile profile, boolean authenticated) {
        this.id = id;
        this.registry = registry;
        this.profile = profile;
        this.authenticated = authenticated;
        this.user = registry.users().defaultUser();
        this.decoder = new RequestDecoder(registry.limits(authenticated));
        refresh();
    }

    public final long id() {
        return id;
    }

    public final ClientRegistry registry() {
        return registry;
    }

    @Override
    public final ClientProfile profile() {
        return profile;
    }

    @Override
    public final Transaction transaction() {
        return transaction;
    }

    public final RequestDecoder decoder() {
        return decoder;
    }

    /** Whether the state of this client is no reason to refuse or delay a request. Its user may still lack rights. */
    public final boolean unrestricted() {
        return unrestricted;
    }

    /** Whether the client is {@link #unrestricted}, and each of its requests just runs and gets its reply. */
    public final boolean plain() {
        return plain;
    }

    /** Recomputes {@link #plain}. Call this after each change to a field on which it depends. */
    @Override
    public final void refresh() {
        unrestricted = authenticated && !asking && !redirects && !noKeyEviction && follower == null && subscriptions == null
                && (share == null || !share.hasTurns());
        plain = unrestricted && !transaction.open() && replyMode == ReplyMode.ON && !monitor && waitedMs == 0 && tracking == null;
    }

    public final boolean authenticated() {
        return authenticated;
    }

    public final void authenticated(boolean on) {
        authenticated = on;
        decoder.limits(registry.limits(on));
        countForUser();
    }

    /**
     * Counts the connection for its user if the user has limits. Call this method after each change of the limits. Returns whether a
     * request was waiting for its turn, which is no longer valid.
     */
    final boolean countForUser() {
        boolean waited = hasTurn;
        countFor(authenticated && !ofPrimary ? registry.userShares().of(user) : null);
        hasTurn = false;
        refresh();
        return waited;
    }

    /** Counts the connection for no user any more, because it has ended. */
    final void leaveUser() {
        countFor(null);
    }

    private void countFor(@Nullable UserShare next) {
        if (next != share) {
            if (share != null) {
                share.leave();
            }
            if (next != null) {
                next.add();
            }
            share = next;
        }
    }

    /** Counts the connection for a user who is about to log in. Returns false if the user has as many connections as it may have. */
    public final boolean joins(User next) {
        UserShare wanted = registry.userShares().of(next);
        if (wanted == null || wanted == share) {
            return true;
        }
        if (!wanted.admit()) {
            return false;
        }
        if (share != null) {
            share.leave();
        }
        share = wanted;
        refresh();
        return true;
    }

    /** How long the next request has to wait because of the limits of its user, in nanoseconds; not positive if it may run now. */
    public final long awaitsTurnNanos(long nowNanos) {
        if (share == null || !share.hasTurns() || follower != null) {
            return 0;
        }
        if (!hasTurn) {
            hasTurn = true;
            turnNanos = share.takeTurn(nowNanos);
        }
        long left = turnNanos - nowNanos;
        hasTurn = left > 0;
        return left;
    }

    /** The user whose rights the client has. From any thread. */
    @Override
    public final User user() {
        return user;
    }

    /** The keys that push messages to this client may name. From any thread. */
    public final PushedKeys pushedKeys() {
        return user.rules().pushedKeys();
    }

    /** Gives the client the rights of a user, logged in or not. */
    public final void login(User newUser, boolean loggedIn) {
        user = newUser;
        profile.user(newUser.name());
        authenticated(loggedIn);
    }

    @Override
    public final boolean resp3() {
        return resp3;
    }

    public final void resp3(boolean on) {
        resp3 = on;
        profile.protocol(on ? 3 : 2);
    }

    @Override
    public final boolean trusted() {
        return ofPrimary;
    }

    @Override
    public final boolean isRedis() {
        return redis;
    }

    public final void isRedis(boolean value) {
        redis = value;
    }

    /** Whether the connection leads to this node's primary, whose stream this node applies. */
    public final boolean ofPrimary() {
        return ofPrimary;
    }

    /** From now on the connection carries the stream of this node's primary. The stream has no length limit. */
    public final void followPrimary() {
        ofPrimary = true;
        profile.user("(superuser)");
        decoder.limits(STREAM_LIMITS);
    }

    /** The index of the selected database in the keyspace. The client may know it by another number ({@link ClientProfile}). */
    @Override
    public final int database() {
        return database;
    }

    @Override
    public final void database(int index) {
        database = index;
        profile.database(registry.keyspace().numbers().forClients(index));
    }

    /** From now on, the client uses a standalone server inside the cluster. */
    public final void useStandaloneServer(int number) {
        server = number;
        guarded |= CommandFlag.ADMIN.bit();
        database(StandaloneDatabases.firstOfServer(number));
    }

    /** From now on, the client reads this node's copy of a standalone server. */
    public final void useStandaloneReplica(int number) {
        readOnly(true);
        useStandaloneServer(number);
        guarded |= CommandFlag.WRITE.bit();
    }

    /** Whether the client reads a replica of a standalone server. It never continues at another node. */
    public final boolean atStandaloneReplica() {
        return standalone() && readOnly;
    }

    /**
     * Why a client of such a replica or its script may not run a command; else null. It must not write even with
     * {@code replica-read-only no}, because this node may become the owner.
     */
    public final @Nullable CommandException refusalAtReplica(Command<?> command) {
        return atStandaloneReplica() && command.is(CommandFlag.WRITE) ? Errors.READ_ONLY : null;
    }

    /** The flags of commands that need all checks, although the client is plain. */
    public final long guarded() {
        return guarded;
    }

    /** Whether the client uses a standalone server inside the cluster. From any thread. */
    @Override
    public final boolean standalone() {
        return server >= 0;
    }

    /** See {@link Caller#standaloneServer}. From any thread. */
    @Override
    public final int standaloneServer() {
        return server;
    }

    @Override
    public final boolean asking() {
        return asking;
    }

    public final void asking(boolean on) {
        asking = on;
        refresh();
    }

    public final boolean readOnly() {
        return readOnly;
    }

    /** Has no effect on the client of a standalone server, whose port decides where it reads. */
    public final void readOnly(boolean on) {
        if (!standalone()) {
            readOnly = on;
            profile.readOnly(on);
        }
    }

    /** Whether a replica may answer the client with the address of its primary: CLIENT CAPA. From any thread. */
    public final boolean redirects() {
        return redirects;
    }

    public final void redirects(boolean on) {
        redirects = on;
        refresh();
    }

    /** Whether the client imports data from another server: CLIENT IMPORT-SOURCE. From any thread. */
    public final boolean imports() {
        return imports;
    }

    public final void imports(boolean on) {
        imports = on;
    }

    /** Sets how long the client has waited for its next request at another node, in milliseconds; 0 if the request is new. */
    public final void continueRequest(long ms) {
        waitedMs = ms;
        refresh();
    }

    /** See {@link #continueRequest}. */
    public final boolean continuesRequest() {
        return waitedMs > 0;
    }

    /** See {@link #continueRequest}. */
    public final long waitedMs() {
        return waitedMs;
    }

    @Override
    public final boolean noTouch() {
        return noTouch;
    }

    public final void noTouch(boolean on) {
        noTouch = on;
        profile.noTouch(on);
    }

    /** Whether the node refuses the client's writes instead of evicting keys for them: CLIENT NO-KEY-EVICTION. */
    public final boolean noKeyEviction() {
        return noKeyEviction;
    }

    public final void noKeyEviction(boolean on) {
        noKeyEviction = on;
        refresh();
    }

    public final boolean monitor() {
        return monitor;
    }

    public final void monitor(boolean on) {
        monitor = on;
        profile.monitor(on);
        refresh();
    }

    public final ReplyMode replyMode() {
        return replyMode;
    }

    public final void replyMode(ReplyMode mode) {
        replyMode = mode;
        refresh();
    }

    // ---- a subscriber, or a client that keeps copies of keys ----

    /** What the client has asked for with CLIENT TRACKING, or null. */
    public final void tracking(@Nullable KeyTracking now) {
        tracking = now;
        refresh();
    }

    /** What the client has asked for with CLIENT TRACKING, or null. From any thread. */
    @Override
    public final @Nullable KeyTracking tracking() {
        return tracking;
    }

    /**
     * Reports that a command was answered, and sends the pushes that waited for its end.
     *
     * @param command null if the client was blocked
     */
    public final void commandEnded(@Nullable Command<?> command, ReplyWriter reply) {
        if (tracking != null) {
            tracking.commandEnded(command, reply);
        }
        if (subscriptions != null) {
            subscriptions.commandEnded(reply);
        }
    }

    /** What the client is subscribed to; null for an ordinary client. */
    public final void subscriptions(@Nullable Subscriptions now) {
        subscriptions = now;
        refresh();
    }

    /** What the client is subscribed to; null for an ordinary client. From any thread. */
    public final @Nullable Subscriptions subscriptions() {
        return subscriptions;
    }

    /** Whether the client has subscriptions. From any thread. */
    public final boolean subscribed() {
        Subscriptions now = subscriptions;
        return now != null && now.count() > 0;
    }

    // ---- a replica ----

    /** From here on the connection carries the replication log; its requests are run, but nothing is answered. */
    public final void follow(Follower replica) {
        follower = replica;
        refresh();
    }

    /** What the client has become if it follows this node, else null. From any thread. */
    public final @Nullable Follower follower() {
        return follower;
    }
}
