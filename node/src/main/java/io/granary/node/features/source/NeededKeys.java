package io.granary.node.features.source;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.node.client.Caller;
import io.granary.node.client.ClientSession;
import io.granary.node.condition.NodeCondition;
import io.granary.node.features.source.KeyLoad.End;
import io.granary.node.features.source.SourceList.Found;
import io.granary.node.routing.Endpoints;
import io.granary.node.routing.Route;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.KeyVisitor;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.SlotStore;
import io.granary.sources.SourceDefinition.Times;
import java.lang.foreign.MemorySegment;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds out which keys a command needs that are not loaded, has them loaded, and lets the client wait. The lock of the slot is held,
 * so nothing here asks a source itself: {@link Loads} does.
 */
final class NeededKeys {

    private final SourceList sources;
    private final Loads loads;
    private final Keyspace keyspace;
    private final NodeCondition condition;
    private final Supplier<@Nullable ClusterView> view;
    private final Endpoints endpoints;

    NeededKeys(
            SourceList sources, Loads loads, Keyspace keyspace, NodeCondition condition, Supplier<@Nullable ClusterView> view,
            Endpoints endpoints) {
        this.sources = sources;
        this.loads = loads;
        this.keyspace = keyspace;
        this.condition = condition;
        this.view = view;
        this.endpoints = endpoints;
    }

    /**
     * Begins to load the keys that a command of a client needs. Returns whether the client has to wait: it is suspended then.
     *
     * @throws CommandException if a key cannot be loaded
     */
    boolean await(ClientSession session, Command<?> command, Request request, SlotStore store, long nowMs) {
        Search search = new Search(session, command, request, store, nowMs);
        command.keys(request, search);
        return search.waits;
    }

    /**
     * Refuses a command inside EXEC or a script that changes a part of a value that is not loaded, because the part would replace the
     * whole row. If the same EXEC or script has deleted the key before, the client wants to replace it.
     */
    void require(Caller caller, Command<?> command, Request request, SlotStore store, long nowMs) {
        command.keys(request, (argument, keyFlags) -> {
            if (KeyUse.of(command, request, keyFlags) == KeyUse.CHANGE && record(request, argument, store, nowMs) == SlotStore.NONE) {
                Found found = sources.find(request, argument);
                if (found != null && !found.isMissing(nowMs) && !DeletedKeys.of(caller).contains(found.name())) {
                    throw found.source().error("cannot load a key inside MULTI or a script: read the key before");
                }
            }
        });
    }

    /** Notes a key that a command inside EXEC or a script has deleted. */
    void noteDeletion(Caller caller, Found found, Request request, int argument, SlotStore store) {
        if (record(request, argument, store, Long.MIN_VALUE) == SlotStore.NONE) {
            DeletedKeys.of(caller).add(found.name());
        }
    }

    /** Notes that a command changes its keys: what was loaded before the change is out of date. */
    void supersede(Command<?> command, Request request) {
        command.keys(request, (argument, keyFlags) -> {
            KeyUse use = KeyUse.of(command, request, keyFlags);
            if (use == KeyUse.CHANGE || use == KeyUse.REPLACE || KeyUse.isRestoring(command)) {
                Found found = sources.find(request, argument);
                if (found != null) {
                    loads.supersede(found.name());
                    found.source().missing().remove(found.name());
                }
            }
        });
    }

    /** The record of a key; {@link SlotStore#NONE} if it is missing or has expired. */
    private long record(Request request, int argument, SlotStore store, long nowMs) {
        MemorySegment bytes = request.bytes();
        int offset = request.offset(argument);
        int length = request.length(argument);
        long record = store.find(bytes, offset, length, keyspace.hash(bytes, offset, length));
        boolean expired = record != SlotStore.NONE && store.expiry(record) >= 0 && store.expiry(record) < nowMs;
        return expired ? SlotStore.NONE : record;
    }

    /** Checks the keys of one command of a client. */
    private final class Search implements KeyVisitor {

        private final ClientSession session;
        private final Command<?> command;
        private final Request request;
        private final SlotStore store;
        private final long nowMs;
        private boolean waits;

        Search(ClientSession session, Command<?> command, Request request, SlotStore store, long nowMs) {
            this.session = session;
            this.command = command;
            this.request = request;
            this.store = store;
            this.nowMs = nowMs;
        }

        @Override
        public void visit(int argument, int keyFlags) {
            KeyUse use = KeyUse.of(command, request, keyFlags);
            if (use != KeyUse.READ && use != KeyUse.CHANGE) {
                return;
            }
            long record = record(request, argument, store, nowMs);
            boolean again = command.fullName().equals("source|refresh");
            if (record != SlotStore.NONE && store.expiry(record) < 0 && !again) {
                return;
            }
            Found found = sources.find(request, argument);
            if (found == null) {
                return;
            }
            if (again) {
                loadAgain(found);
            } else if (record == SlotStore.NONE) {
                loadMissing(found);
            } else {
                refresh(found, store.expiry(record));
            }
        }

        private void loadMissing(Found found) {
            if (condition.replica()) {
                throw redirect(found.source());
            }
            if (keyspace.isCopy(0)) {
                // the row may exist, so the key must not count as missing
                throw found.source().error("is only asked by the cluster that accepts writes");
            }
            KeyLoad earlier = earlier(found);
            if (earlier != null && earlier.end() == End.FAILED) {
                throw Objects.requireNonNull(earlier.failure());
            }
            boolean hasNoRow = (earlier != null && earlier.end() == End.NO_ROW) || found.isMissing(nowMs);
            if (!hasNoRow) {
                await(found, false);
            }
        }

        /** Loads a key that may already have a value. */
        private void loadAgain(Found found) {
            KeyLoad earlier = earlier(found);
            if (earlier == null) {
                found.source().missing().remove(found.name());
            }
            if (earlier == null || earlier.end() != End.STORED) {
                loadMissing(found);
            }
        }

        /** Loads a value again that will expire soon, or that has expired and is only kept in case the source does not answer. */
        private void refresh(Found found, long expiryMs) {
            Times times = found.source().definition().times();
            long validUntilMs = expiryMs - times.stale();
            if (nowMs < validUntilMs - times.refresh() || times.stale() + times.refresh() == 0 || keyspace.isCopy(0)) {
                return;
            }
            if (condition.replica()) {
                if (nowMs >= validUntilMs && view.get() != null) {
                    // the primary knows whether the source works
                    throw redirect(found.source());
                }
                return;
            }
            KeyLoad earlier = earlier(found);
            boolean tried = (earlier != null && earlier.end() != null) || hasTooManyClients(found.source());
            KeyLoad running = loads.running(found.name());
            if (tried || (running == null && found.source().refusal(nowMs) != null)) {
                return;
            }
            if (nowMs >= validUntilMs) {
                await(found, true);
            } else if (running == null) {
                loads.begin(found.source(), found.key(), store.slot());
            }
        }

        /** The latest load of a key for this request, or null. */
        private @Nullable KeyLoad earlier(Found found) {
            return session.suspension().preparation() instanceof LoadedKeys loaded ? loaded.load(found.name()) : null;
        }

        private static boolean hasTooManyClients(KeySource source) {
            return source.waiting().get() >= source.definition().limits().clients();
        }

        /** @param allowed whether the source has already allowed a load. It allows few while it does not work. */
        private void await(Found found, boolean allowed) {
            KeySource source = found.source();
            KeyLoad load = loads.running(found.name());
            if (load == null) {
                CommandException refusal = allowed ? null : source.refusal(nowMs);
                if (refusal != null) {
                    throw refusal;
                }
                load = loads.begin(source, found.key(), store.slot());
            }
            if (load == null && waits) {
                // the client checks again when the first of its keys is there
                return;
            }
            if (load == null || hasTooManyClients(source)) {
                throw source.error("has too many waiting clients");
            }
            LoadedKeys loaded = session.suspension().preparation() instanceof LoadedKeys before ? before : new LoadedKeys();
            session.suspension().preparation(loaded);
            if (!loaded.add(load)) {
                throw source.error(loaded.isFull() ? "cannot load so many keys for one command"
                        : "has loaded the key several times, but it could not be kept: it was changed, or writes are paused");
            }
            if (!waits) {
                waits = true;
                session.suspension().suspend();
                load.await(session.suspension());
            }
        }

        /** On a replica a missing key may only not be loaded yet. The primary knows. */
        private CommandException redirect(KeySource source) {
            ClusterView cluster = view.get();
            NodeView owner = cluster == null ? null : cluster.owner(store.slot());
            if (owner == null) {
                return source.error("is only asked by the primary");
            }
            return new CommandException(new Route.Moved(store.slot(), owner).error(
                    endpoints.of(session.profile().host(), session.profile().secured())));
        }
    }
}
