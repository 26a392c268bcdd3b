package io.granary.node.features.following.link;

import io.granary.node.dispatch.NodeCall;
import io.granary.resp.Request;
import io.granary.resp.RequestDecoder;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.CommandTable;
import io.granary.slots.command.Group;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The next requests of the log that have arrived, starting with a cross-slot command. The runner can calculate the results of all such
 * commands at once, if it has the keys on which they depend. Not thread-safe.
 */
final class Lookahead {

    private static final int BYTES_MAX = 512 * 1024;
    private static final int REQUESTS_MAX = 4000;
    private static final int KEYS_MAX = 200;

    /** Which node replays a request. */
    enum Kind {
        /** The owner of the slot of its keys. */
        OWNER,
        /** Each owner, for its own keys: {@link MultiKeySplitter}. */
        OWNERS,
        /** The runner. */
        RUNNER
    }

    /** A part of the log in memory: {@code bytes} begins at the offset {@code base} of the upstream, and is filled up to {@code filled}. */
    record Log(MemorySegment bytes, int filled, long base) {}

    /** A request that changes keys, and the position of its step. */
    record Ahead(int from, long position, int database, Kind kind) {}

    record Key(int database, ByteBuffer name) {}

    private final CommandTable<NodeCall> table;
    private final Target target;
    private final LeftOut leftOut;
    private final RequestDecoder decoder = new RequestDecoder(LogSteps.LIMITS);
    private final Request request = new Request();
    private final List<Ahead> requests = new ArrayList<>();
    private final Set<Key> keys = new LinkedHashSet<>();
    private int database;

    Lookahead(CommandTable<NodeCall> table, Target target, LeftOut leftOut) {
        this.table = table;
        this.target = target;
        this.leftOut = leftOut;
    }

    /** The requests in the order of the log. The last one is of the kind {@code RUNNER}. */
    List<Ahead> requests() {
        return requests;
    }

    /** All keys on which the results depend. */
    Set<Key> keys() {
        return keys;
    }

    /**
     * Reads as many requests as possible.
     *
     * @param first where the first one begins; it is a cross-slot command
     */
    void read(Log log, int first, int selected) {
        requests.clear();
        keys.clear();
        database = selected;
        int at = first;
        while (at < log.filled() && at - first < BYTES_MAX && requests.size() < REQUESTS_MAX) {
            RequestDecoder.Result result = decoder.decode(log.bytes(), at, log.filled(), request);
            if (result == RequestDecoder.Result.ERROR || result == RequestDecoder.Result.INCOMPLETE) {
                decoder.reset();
                break;
            }
            int end = decoder.consumed();
            if (result == RequestDecoder.Result.COMPLETE && !add(at, ResumePoint.position(log.base() + end))) {
                break;
            }
            at = end;
        }
        request.trim();
        while (requests.getLast().kind() != Kind.RUNNER) {
            requests.removeLast();
        }
    }

    /** Returns false if the results of later requests cannot be calculated yet. */
    private boolean add(int from, long position) {
        Command<NodeCall> command = table.find(request);
        if (command == null || !command.accepts(request.count())) {
            return false;
        }
        if (command.name().equals("SELECT")) {
            database = Integer.parseInt(request.toText(1));
            return true;
        }
        if (requests.isEmpty()) {
            requests.add(new Ahead(from, position, database, Kind.RUNNER));
            addKeys(command, 1);
            return !CrossSlotCommands.exceedsSlots(request, command);
        }
        if (command.group() == Group.SCRIPTING || command.is(CommandFlag.WHOLE_KEYSPACE)
                || CrossSlotCommands.exceedsSlots(request, command)) {
            return false;
        }
        if (!command.is(CommandFlag.WRITE)) {
            return true;
        }
        if (leftOut.hasCommand(request)) {
            return false;
        }
        Kind kind = target.slotOf(database, request, command) >= 0 ? Kind.OWNER
                : MultiKeySplitter.divides(command) ? Kind.OWNERS : Kind.RUNNER;
        requests.add(new Ahead(from, position, database, kind));
        if (kind != Kind.OWNERS) {
            // a request with one key depends on no other key. It matters only if another request uses this key
            addKeys(command, 2);
        }
        return keys.size() <= KEYS_MAX;
    }

    /** Adds the keys of the request if there are at least this many. */
    private void addKeys(Command<NodeCall> command, int minKeys) {
        List<Key> all = new ArrayList<>();
        command.keys(request, (argument, _) -> all.add(new Key(database, ByteBuffer.wrap(request.toBytes(argument)))));
        if (all.size() >= minKeys) {
            keys.addAll(all);
        }
    }
}
