package io.granary.node.features.following.link;

import io.granary.node.dispatch.NodeCall;
import io.granary.node.features.following.Marker;
import io.granary.node.features.following.link.Lookahead.Ahead;
import io.granary.node.features.following.link.Lookahead.Key;
import io.granary.node.features.following.link.Lookahead.Kind;
import io.granary.node.features.following.link.Lookahead.Log;
import io.granary.resp.Request;
import io.granary.resp.RequestDecoder;
import io.granary.slots.Slot;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.CommandTable;
import io.granary.slots.command.KeyFlag;
import io.granary.slots.packed.IntegerText;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Replays the cross-slot commands of the upstream, such as RENAME and SUNIONSTORE, which no owner can run.
 *
 * <pre>
 * 1. wait until the owners have all earlier steps
 * 2. read the keys of this command and of the next ones from their owners ({@link Lookahead})
 * 3. run these commands, and what changes the keys in between ({@link ScratchKeyspace})
 * 4. store the results in one place of the cluster ({@link CrossSlotResults})
 * 5. send each result when its command comes, as a step for each slot
 * </pre>
 *
 * <p>Steps 1 to 4 take some round trips, so they are done for many commands at once.
 *
 * <p>WHY A RETRY IS SAFE. The keys are read before any later change, because no later step is sent before step 4 has ended. If a
 * command comes again after a failure, its keys may already have changed. So the runner takes the stored result instead. The result is lost
 * if its slot has failed over to a replica that had no connection. Then the markers show that the keys are too new, and a new copy begins.
 */
final class CrossSlotCommands implements AutoCloseable {

    private static final int FETCH_BATCH = 50;
    /** No further result is calculated once the results have this many bytes. */
    private static final long RESULT_BYTES = 8 << 20;

    private final CommandTable<NodeCall> table;
    private final Owners owners;
    private final Progress progress;
    private final CrossSlotResults results;
    private final Supplier<ScratchKeyspace> newScratch;
    private final SlotParts parts;
    private final Lookahead ahead;
    private final int home;
    private final RequestDecoder decoder = new RequestDecoder(LogSteps.LIMITS);
    private final Request request = new Request();
    private final NativeBytes value = new NativeBytes();
    /** The stored results that were read, by the position of their command. */
    private final TreeMap<Long, NativeBytes> ready = new TreeMap<>();
    private @Nullable ScratchKeyspace scratch;

    CrossSlotCommands(
            CommandTable<NodeCall> table, Target target, LeftOut leftOut, Owners owners, Progress progress, CrossSlotResults results,
            Supplier<ScratchKeyspace> newScratch, SlotParts parts) {
        this.table = table;
        this.owners = owners;
        this.progress = progress;
        this.results = results;
        this.newScratch = newScratch;
        this.parts = parts;
        ahead = new Lookahead(table, target, leftOut);
        home = target.home();
    }

    /**
     * Whether a command needs more than the selected database of the slots of its keys. So no owner can run it, even if there is only one
     * slot.
     */
    static boolean exceedsSlots(Request request, Command<NodeCall> command) {
        return changesOtherDatabase(request, command) || SortPatterns.areIn(request, command);
    }

    /** Whether a command may change a database that is not selected: MOVE and COPY ... DB. */
    private static boolean changesOtherDatabase(Request request, Command<NodeCall> command) {
        if (command.name().equals("COPY")) {
            for (int i = 3; i < request.count(); i++) {
                if (request.is(i, "DB")) {
                    return true;
                }
            }
        }
        return command.name().equals("MOVE");
    }

    /**
     * Adds the changes of a command to the parts of their slots. All earlier steps were written to the owners. Returns whether this has
     * taken long.
     *
     * @param from where the command begins in the log
     * @param position that of its step
     */
    boolean run(Log log, int from, int database, long position, long nowMs) throws IOException, CopyFailure {
        boolean waits = !ready.containsKey(position);
        if (waits) {
            if (!results.has(position)) {
                calculate(log, from, database, nowMs);
            }
            read(position);
        }
        try (NativeBytes result = ready.remove(position)) {
            if (result == null) {
                throw new IOException("the result of a command over several slots was not stored");
            }
            divide(result);
        }
        return waits;
    }

    /** Calculates and stores the results of as many commands as possible. */
    private void calculate(Log log, int from, int database, long nowMs) throws IOException, CopyFailure {
        ahead.read(log, from, database);
        owners.awaitApplied();
        ScratchKeyspace keyspace = scratch == null ? newScratch.get() : scratch;
        scratch = keyspace;
        keyspace.clear();
        fetch(ahead.keys(), keyspace);
        List<Ahead> requests = ahead.requests();
        long oldest = progress.oldestPosition();
        long bytes = 0;
        for (int i = 0; i < requests.size() && bytes < RESULT_BYTES; i++) {
            Ahead each = requests.get(i);
            decoder.decode(log.bytes(), each.from(), log.filled(), request);
            Command<NodeCall> command = table.find(request);
            if (SortPatterns.areIn(request, command)) {
                fetch(SortPatterns.keys(request, database, keyspace.elements(request, 1, database)), keyspace);
            }
            try {
                if (each.kind() == Kind.RUNNER) {
                    NativeBytes result = result(keyspace, command, each.database(), nowMs, i == 0);
                    bytes += result.length();
                    results.store(each.position(), result, oldest, parts);
                } else {
                    repeat(keyspace, command, each, nowMs);
                }
            } catch (CommandException failure) {
                if (i == 0) {
                    throw new IOException("'" + command.fullName() + "' of the source cannot be repeated: " + failure.text());
                }
                // it is retried as the first one
                break;
            }
        }
        request.trim();
        keyspace.clear();
        parts.send(requests.getFirst().position() - 1, owners, progress);
        owners.awaitAll();
    }

    private void fetch(Set<Key> keys, ScratchKeyspace keyspace) throws IOException, CopyFailure {
        List<Key> all = List.copyOf(keys);
        for (int i = 0; i < all.size(); i += FETCH_BATCH) {
            fetch(all.subList(i, Math.min(all.size(), i + FETCH_BATCH)), keyspace);
        }
    }

    private void fetch(List<Key> keys, ScratchKeyspace keyspace) throws IOException, CopyFailure {
        for (Key key : keys) {
            int slot = Slot.of(key.name().array());
            owners.reading(slot).requestKey(slot, key.database(), key.name().array());
            owners.reading(slot).requestMarker(slot);
        }
        long position = ahead.requests().getFirst().position();
        boolean tooNew = false;
        for (Key key : keys) {
            int slot = Slot.of(key.name().array());
            ReadConnection owner = owners.reading(slot);
            boolean exists = owner.string(value);
            long expiryMs = owner.number();
            if (exists) {
                keyspace.put(key.database(), key.name().array(), value, expiryMs);
            }
            tooNew |= owner.string(value)
                    && Marker.includes(new String(value.toArray(), StandardCharsets.US_ASCII), progress.copyNumber(slot), position);
        }
        if (tooNew) {
            results.find(owners.reading(home));
            if (results.has(position)) {
                throw new IOException("another runner has stored the result of a command over several slots meanwhile");
            }
            throw new CopyFailure("the result of a command over several slots was lost in a failover");
        }
    }

    /** Repeats what an owner will also do, as far as it changes the keys that are here. */
    private void repeat(ScratchKeyspace keyspace, Command<NodeCall> command, Ahead each, long nowMs) {
        if (each.kind() == Kind.OWNERS) {
            MultiKeySplitter.forEach(request, command, (name, first, count) -> {
                if (isHere(each.database(), first)) {
                    keyspace.run(name, request, first, count, each.database(), nowMs);
                }
            });
            return;
        }
        boolean[] here = new boolean[1];
        command.keys(request, (argument, _) -> here[0] |= isHere(each.database(), argument));
        if (here[0]) {
            keyspace.run(request, each.database(), nowMs);
        }
    }

    private boolean isHere(int database, int argument) {
        return ahead.keys().contains(new Key(database, ByteBuffer.wrap(request.toBytes(argument))));
    }

    /**
     * Runs a command, and returns the requests that have the same effect, each on one key.
     *
     * @param everyDatabase whether the command may have changed other databases, too
     */
    private NativeBytes result(ScratchKeyspace keyspace, Command<NodeCall> command, int database, long nowMs, boolean everyDatabase) {
        if (command.name().equals("TS.CREATERULE")
                || (command.name().startsWith("RENAME") && keyspace.hasLinkedKeys(database, request.toBytes(1)))) {
            throw new CommandException("the keys of a compaction rule must be in one slot");
        }
        Map<ByteBuffer, Boolean> written = new LinkedHashMap<>();
        command.keys(request, (argument, flags) -> written.merge(
                ByteBuffer.wrap(request.toBytes(argument)), (flags & KeyFlag.RO.bit()) == 0, Boolean::logicalOr));
        List<byte[]> names = written.keySet().stream().map(ByteBuffer::array).toList();
        boolean[] existed = new boolean[names.size()];
        for (int i = 0; i < existed.length; i++) {
            existed[i] = keyspace.has(database, names.get(i));
        }
        keyspace.run(request, database, nowMs);
        NativeBytes changes = new NativeBytes();
        if (MovedElement.moves(command) && !(command.name().equals("SMOVE") && keyspace.expires(database, request, 2, 3))) {
            Requests.select(changes, database);
            MovedElement.divide(request, command, keyspace.lastReply(), changes);
            return changes;
        }
        boolean others = everyDatabase && changesOtherDatabase(request, command);
        for (int i = 0; i < existed.length; i++) {
            if (written.getOrDefault(ByteBuffer.wrap(names.get(i)), false)) {
                keyspace.append(database, names.get(i), existed[i], others, changes);
            }
        }
        return changes;
    }

    /** Reads the stored results from a position on. */
    private void read(long position) throws IOException {
        forget();
        ReadConnection homeOwner = owners.reading(home);
        List<Long> positions = new ArrayList<>(results.from(position));
        for (long each : positions) {
            results.request(each, homeOwner);
        }
        for (long each : positions) {
            NativeBytes result = new NativeBytes();
            ready.put(each, result);
            // another runner, which is still running for a moment, may have stored fewer results before
            if (!homeOwner.string(result)) {
                results.forget(each);
                ready.remove(each);
                result.close();
            }
        }
    }

    private void forget() {
        ready.values().forEach(NativeBytes::close);
        ready.clear();
    }

    /** Adds the requests of a result to the parts of their slots. */
    private void divide(NativeBytes result) throws IOException {
        MemorySegment bytes = result.segment();
        int end = Math.toIntExact(result.length());
        int database = 0;
        for (int at = 0; at < end; at = decoder.consumed()) {
            if (decoder.decode(bytes, at, end, request) != RequestDecoder.Result.COMPLETE) {
                throw new IOException("a stored result is corrupt");
            }
            if (request.is(0, "SELECT")) {
                database = (int) IntegerText.parse(request.bytes(), request.offset(1), request.length(1));
            } else {
                parts.add(Slot.of(request.bytes(), request.offset(1), request.length(1)), database, bytes, at, decoder.consumed() - at);
            }
        }
    }

    @Override
    public void close() {
        forget();
        value.close();
        if (scratch != null) {
            scratch.close();
        }
    }
}
