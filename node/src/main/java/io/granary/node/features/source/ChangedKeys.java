package io.granary.node.features.source;

import io.granary.gossip.ClusterView;
import io.granary.node.client.Caller;
import io.granary.node.client.ClientSession;
import io.granary.node.client.Preparation;
import io.granary.node.condition.NodeCondition;
import io.granary.node.dispatch.InternalCommands;
import io.granary.node.fault.Faults;
import io.granary.node.features.source.SourceList.Found;
import io.granary.node.system.Clock;
import io.granary.resp.ReplyBuffer;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.KeyVisitor;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.ReservedKeys;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.sources.SourceDefinition;
import io.granary.sources.SourceDefinition.Writes;
import io.netty.buffer.ByteBuf;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Passes the changes that commands make to the sources of their keys. Refuses a command if a source could not get its changes, and
 * adds the changes of all others to the queues, from which each {@link ChangeWriter} takes them. The lock of the slot is held.
 */
final class ChangedKeys {

    private static final Set<String> DELETING_ALL = Set.of("FLUSHALL", "FLUSHDB", "SWAPDB", "CLUSTER FLUSHSLOT");

    private final SourceList sources;
    private final Keyspace keyspace;
    private final NodeCondition condition;
    private final Supplier<@Nullable ClusterView> view;
    private final Versions versions;

    /** Gives a writer to each source that gets changes. */
    ChangedKeys(
            SourceList sources, Loads loads, SourceThreads threads, Keyspace keyspace, AtomicLong latestVersion,
            LongSupplier firstEpoch, NodeCondition condition, Supplier<@Nullable ClusterView> view, Clock clock, Faults faults) {
        this.sources = sources;
        this.keyspace = keyspace;
        this.condition = condition;
        this.view = view;
        versions = new Versions(latestVersion, () -> firstEpoch.getAsLong() + configEpoch(), clock::unixMicros);
        SlotTags tags = new SlotTags();
        for (KeySource source : sources.all()) {
            if (source.definition().writes() != Writes.NONE) {
                source.writer(new ChangeWriter(
                        source, new ChangeQueue(source.definition(), tags), threads, keyspace, this::owns, loads::supersede,
                        clock, faults));
            }
        }
    }

    /** Lets the writers begin with the changes that an earlier process or another node has left. */
    void start() {
        for (KeySource source : sources.all()) {
            ChangeWriter writer = source.writer();
            if (writer != null) {
                writer.start();
            }
        }
    }

    private long configEpoch() {
        ClusterView cluster = view.get();
        return cluster == null ? 0 : cluster.myself().configEpoch();
    }

    /** Whether this node alone has the keys of a slot. They do not move one by one, and are no copy of another cluster. */
    private boolean owns(int slot) {
        ClusterView cluster = view.get();
        return cluster == null ? !condition.replica() : cluster.isMine(slot) && !moves(cluster, slot) && !keyspace.isCopy(0);
    }

    private static boolean moves(ClusterView cluster, int slot) {
        return cluster.migratingTo(slot) != null || cluster.importingFrom(slot) != null;
    }

    // ---- before a command ----

    /**
     * Refuses a command that makes a change which a source could not get. Returns whether a source has to confirm a change before the
     * client gets its reply.
     *
     * @param session null inside EXEC and scripts
     */
    boolean permit(@Nullable ClientSession session, Command<?> command, Request request, SlotStore store) {
        Check check = new Check(session, command, request, store);
        command.keys(request, check);
        return check.writesThrough;
    }

    /** Checks the keys that one command changes. */
    private final class Check implements KeyVisitor {

        private final @Nullable ClientSession session;
        private final Command<?> command;
        private final Request request;
        private final SlotStore store;
        private boolean writesThrough;

        Check(@Nullable ClientSession session, Command<?> command, Request request, SlotStore store) {
            this.session = session;
            this.command = command;
            this.request = request;
            this.store = store;
        }

        @Override
        public void visit(int argument, int keyFlags) {
            KeyUse use = KeyUse.of(command, request, keyFlags);
            boolean changes = use == KeyUse.CHANGE || use == KeyUse.REPLACE;
            if (!changes && !KeyUse.isTiming(command)) {
                return;
            }
            if (ReservedKeys.isQueue(request.bytes(), request.offset(argument), request.length(argument))) {
                throw Errors.err("The key belongs to the queue of a source");
            }
            Found found = changes ? sources.find(request, argument) : null;
            ChangeWriter writer = found == null ? null : found.source().writer();
            if (found != null && writer != null) {
                permit(found.source(), writer);
            }
        }

        private void permit(KeySource source, ChangeWriter writer) {
            SourceDefinition definition = source.definition();
            if (!definition.takes(command.group().text())) {
                throw source.error("has keys of the type " + definition.type().name().toLowerCase(Locale.ROOT));
            }
            if (writer.queue().size() >= definition.limits().queue()) {
                throw source.error("has too many changes that are not written yet");
            }
            ClusterView cluster = view.get();
            if (cluster != null && moves(cluster, store.slot())) {
                if (session == null) {
                    // other commands of the script may have written, so the client must not repeat it
                    throw source.error("gets no changes while the slot moves key by key");
                }
                throw new CommandException("TRYAGAIN The slot is moving key by key, and the source "
                        + definition.name() + " gets no changes meanwhile");
            }
            if (definition.writes() == Writes.THROUGH) {
                if (session == null) {
                    throw source.error("confirms each change, for which MULTI and scripts cannot wait");
                }
                if (source.paused()) {
                    throw source.error("is paused");
                }
                writesThrough = true;
            }
        }
    }

    /**
     * Refuses a command that would delete changes which a source does not have yet. The locks of all slots are held, so the queues are
     * looked up themselves and not counted.
     */
    void permitAll(Command<?> command) {
        if (!DELETING_ALL.contains(command.name())) {
            return;
        }
        for (KeySource source : sources.all()) {
            ChangeWriter writer = source.writer();
            for (int slot = 0; writer != null && slot < keyspace.slots(); slot++) {
                SlotStore store = keyspace.storeIfPresent(0, slot);
                if (store != null && store.size() > 0 && store.find(writer.queue().name(slot)) != SlotStore.NONE) {
                    throw source.error("has not got all changes yet. " + command.name() + " would delete them");
                }
            }
        }
    }

    // ---- after a command ----

    /** See {@link io.granary.node.dispatch.SourcedKeys#enqueue}. */
    void enqueue(Caller caller, Command<?> command, List<byte[]> keys, int slot, InternalCommands commands) {
        if (!KeyUse.changesValue(command)) {
            return;
        }
        RuntimeException refusal = null;
        for (byte[] key : keys) {
            Found found = Objects.requireNonNull(sources.find(MemorySegment.ofArray(key), 0, key.length));
            ChangeWriter writer = Objects.requireNonNull(found.source().writer());
            long version = versions.next();
            try {
                writer.queue().add(key, slot, version, commands);
            } catch (CommandException | MemoryExhaustedException refused) {
                // the other keys of the command have changed, too
                refusal = refused;
                continue;
            }
            if (found.source().definition().writes() == Writes.THROUGH && caller instanceof ClientSession session) {
                Unconfirmed reply = session.suspension().preparation() instanceof Unconfirmed begun
                        ? begun : new Unconfirmed(found.source());
                session.suspension().preparation(reply);
                writer.confirmations().await(key, version, reply);
            }
            writer.changed();
        }
        if (refusal != null) {
            throw refusal;
        }
    }

    /** Keeps the reply to a command until the source has confirmed its changes, if {@link #enqueue} has asked for that. */
    static void awaitSource(ClientSession session, ReplyBuffer reply, int term) {
        Preparation preparation = session.suspension().preparation();
        session.suspension().preparation(null);
        if (preparation instanceof Unconfirmed unconfirmed) {
            List<ByteBuf> written = new ArrayList<>(1);
            reply.drain(written::add);
            reply.reuse();
            unconfirmed.keep(written, term, session.suspension().block(unconfirmed.timeoutMs(), unconfirmed));
        }
    }
}
