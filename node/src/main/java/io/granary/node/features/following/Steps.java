package io.granary.node.features.following;

import io.granary.gossip.ClusterView;
import io.granary.gossip.NodeView;
import io.granary.node.changes.CompressionEntry;
import io.granary.node.commands.RestoredPart;
import io.granary.node.commands.StagedRestore;
import io.granary.node.condition.NodeCondition;
import io.granary.node.dispatch.BackgroundCommands;
import io.granary.node.dispatch.DispatchServices;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.features.following.StepRefusal.Corrupt;
import io.granary.node.features.following.StepRefusal.Ended;
import io.granary.node.features.following.StepRefusal.Failed;
import io.granary.node.features.following.StepRefusal.Gap;
import io.granary.node.features.following.StepRefusal.Rejected;
import io.granary.node.features.following.StepRefusal.Retryable;
import io.granary.node.features.following.StepRefusal.Superseded;
import io.granary.node.routing.Router;
import io.granary.node.transaction.CommandQueue;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.Errors;
import io.granary.slots.keyspace.DatabaseNumbers;
import io.granary.slots.keyspace.HeldLongException;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.keyspace.ReservedKeys;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.StandaloneDatabases;
import io.granary.slots.memory.MemoryExhaustedException;
import io.netty.buffer.ByteBuf;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Applies the steps of one runner to the slots of this node. A <em>step</em> is one unit of the upstream's log, or some records of its
 * snapshot, that changes one slot. It is applied if it is the next one for its slot, and skipped if it was applied before.
 */
final class Steps {

    /** The number of keys that are deleted per acquisition of the slot's lock. */
    private static final int DELETE_BATCH = 1000;
    /** A value below 1 / {@value} of the data stays until its replacement is complete. */
    private static final int KEPT_VALUE_DIVISOR = 8;

    /** PFCOUNT only has the second flag: it changes the count that is part of the value. */
    private static final long CHANGES = CommandFlag.WRITE.bit() | CommandFlag.MAY_REPLICATE.bit();

    /** Other errors come from the state of this node, such as a lack of memory. */
    private static final Pattern ERROR_OF_REQUEST = Pattern.compile("(ERR|WRONGTYPE) .*", Pattern.DOTALL);

    private final DispatchServices services;
    private final Keyspace keyspace;
    private final DatabaseNumbers numbers;
    private final BackgroundCommands commands;
    private final Marker marker;
    private final Router router = new Router();
    private final BooleanSupplier inForce;
    /** The first database of the target. */
    private final int first;
    /** Whether the standalone servers belong to the target, too. */
    private final boolean standby;

    /** The error for steps that add data; null if there was free memory at the last check. */
    private @Nullable CommandException full;

    // the current CLEAR: the keys that it keeps, and where its scan continues
    private @Nullable KeptNames kept;
    private int scannedDatabase;
    private long cursor;

    // the current step
    private int slot;
    private long copyNumber;
    private long previous;
    private long position;
    /** The database of the request that arrives next. A transaction selects it only when it runs. */
    private int arriving;
    /** Whether the unit has a request that may need memory. */
    private boolean grows;
    /** Whether the step is a SHRINK. */
    private boolean early;
    /** In a SHRINK: whether the last RESTORE was applied. Then its BLESS and LIMIT are applied, too. */
    private boolean shrunk;
    private @Nullable StepRefusal refusal;
    private boolean done;

    /** @param inForce whether the plan that the runner follows is still in force */
    Steps(DispatchServices services, BackgroundCommands commands, BooleanSupplier inForce, int first, boolean standby) {
        this.services = services;
        this.keyspace = services.keyspace();
        this.numbers = keyspace.numbers();
        this.commands = commands;
        this.marker = new Marker(services, first);
        this.inForce = inForce;
        this.first = first;
        this.standby = standby;
        commands.select(first);
    }

    /** Checks whether the next steps may add data. Steps that only delete need no memory, and may free some. The caller holds no lock. */
    void checkMemory() {
        full = commands.memoryRefusal();
    }

    /** SELECT, with the number of a database at the upstream. Those of standalone servers have the numbers of an RDB. */
    void select(long number) throws StepException {
        commands.select(database(number));
    }

    private int database(Request select) throws StepException {
        try {
            return database(Long.parseLong(select.toText(1)));
        } catch (NumberFormatException _) {
            throw new StepException(Errors.NOT_AN_INTEGER.text());
        }
    }

    private int database(long number) throws StepException {
        if (standby && StandaloneDatabases.isInFile(number)) {
            return StandaloneDatabases.fromFile(number);
        }
        if (number < 0 || number >= numbers.countAtServer(first)) {
            throw new StepException(Errors.DB_INDEX_OUT_OF_RANGE.text() + " (the target has " + numbers.countAtServer(first)
                    + " databases)");
        }
        return numbers.ofClient(first, (int) number);
    }

    // ---- CLEAR

    /** Makes the next CLEAR keep this many keys, whose hashes follow. A slot without keys needs no hashes. */
    void keep(int keySlot, long count, NameHash function) throws StepException {
        forgetKept();
        slot = keySlot;
        inSlot(() -> {
            for (SlotStore store : keyspace.stores(slot)) {
                if (kept == null && isOfTarget(store.database()) && !some(store).isEmpty()) {
                    kept = new KeptNames(function, count);
                }
            }
        });
    }

    void keep(MemorySegment hashes) throws StepException {
        if (kept != null) {
            kept.add(hashes);
        }
    }

    /** Forgets the hashes, and frees their memory. */
    void forgetKept() {
        if (kept != null) {
            kept.close();
        }
        kept = null;
        scannedDatabase = 0;
        cursor = 0;
    }

    /**
     * Deletes the keys of a slot in the databases of the target, except the kept ones, unless this copy has done so before. Returns false
     * if the time slice ends first. The caller then calls this again.
     */
    boolean clear(int keySlot, long newCopyNumber, BooleanSupplier timeSliceOver) throws StepException {
        slot = keySlot;
        copyNumber = newCopyNumber;
        boolean cleared = repeat(this::clearSome, timeSliceOver);
        if (cleared) {
            forgetKept();
        }
        return cleared;
    }

    private boolean repeat(Runnable part, BooleanSupplier timeSliceOver) throws StepException {
        done = false;
        while (!done) {
            inSlot(part);
            if (!done && timeSliceOver.getAsBoolean()) {
                return false;
            }
        }
        return true;
    }

    private void clearSome() {
        SlotStore store = keyspace.store(first, slot);
        marker.read(store);
        if (marker.copyNumber() > copyNumber) {
            refusal = new Superseded(slot, marker.copyNumber());
        } else if (marker.copyNumber() == copyNumber && marker.position() >= 0) {
            done = true;
        } else {
            // also before the last deletion, so that no step of an earlier copy is applied in between
            boolean more = kept == null ? deleteSome(this::isOfTarget) : deleteSomeLeftovers(kept);
            if (!more || marker.copyNumber() < copyNumber) {
                mark(more ? Marker.CLEARING : 0);
            }
            done = !more;
        }
    }

    /** Checks the next keys of the slot, and deletes those that are not kept. Returns false if all were checked before. */
    private boolean deleteSomeLeftovers(KeptNames names) {
        for (SlotStore store : keyspace.stores(slot)) {
            if (store.database() >= scannedDatabase && isOfTarget(store.database())) {
                List<Long> found = new ArrayList<>();
                cursor = store.table().scan(cursor, DELETE_BATCH, record -> {
                    if (isLeftover(store, record, names)) {
                        found.add(record);
                    }
                });
                if (!found.isEmpty()) {
                    commands.delete(store, found);
                }
                scannedDatabase = store.database() + (cursor == 0 ? 1 : 0);
                return true;
            }
        }
        return false;
    }

    private boolean isLeftover(SlotStore store, long record, KeptNames names) {
        int atUpstream = standby ? numbers.inFile(store.database()) : numbers.forClients(store.database());
        long offset = store.keyOffset(record);
        int length = store.keyLength(record);
        return !ReservedKeys.isOfFollowing(store.memory(), offset, length) && !names.contains(atUpstream, store.memory(), offset, length);
    }

    private boolean isOfTarget(int database) {
        return standby || isAtFirstServer(database);
    }

    private boolean isAtFirstServer(int database) {
        return numbers.standaloneServer(database) == numbers.standaloneServer(first);
    }

    /** Deletes some keys that the slot has in some databases. Returns false if there are none. */
    private boolean deleteSome(IntPredicate databases) {
        for (SlotStore store : keyspace.stores(slot)) {
            if (databases.test(store.database())) {
                List<Long> found = some(store);
                if (!found.isEmpty()) {
                    commands.delete(store, found);
                    return true;
                }
            }
        }
        return false;
    }

    /** Some keys of a store that are visible to clients. */
    private static List<Long> some(SlotStore store) {
        List<Long> found = new ArrayList<>();
        long cursor = 0;
        do {
            cursor = store.table().scan(cursor, DELETE_BATCH, record -> {
                if (!ReservedKeys.isOfFollowing(store.memory(), store.keyOffset(record), store.keyLength(record))) {
                    found.add(record);
                }
            });
        } while (cursor != 0 && found.isEmpty());
        return found;
    }

    // ---- STEP

    /** Begins a step. Its unit follows. */
    void begin(int keySlot, long newCopyNumber, long previousPosition, long newPosition) {
        slot = keySlot;
        copyNumber = newCopyNumber;
        previous = previousPosition;
        position = newPosition;
        arriving = commands.database();
        grows = false;
        early = false;
    }

    /**
     * Starts a SHRINK: a step of a snapshot that is sent early, to free memory. It only replaces the values that are larger than their
     * payloads, even if the node is out of memory. The marker is unchanged, so the same step follows again in order.
     */
    void beginToShrink(int keySlot, long newCopyNumber, long newPosition) {
        begin(keySlot, newCopyNumber, 0, newPosition);
        early = true;
        shrunk = false;
    }

    /**
     * Applies the unit of the step, which is a single request. Returns false if the time slice ends first. The caller then calls this
     * again.
     */
    boolean run(Command<NodeCall> command, Request request, BooleanSupplier timeSliceOver) throws StepException {
        if (flushes(command) && numbers.areDistributed(arriving)) {
            boolean all = command.name().equals("FLUSHALL");
            return repeat(() -> flushSome(all), timeSliceOver);
        }
        requireHere(command, request);
        inSlot(() -> {
            if (!isNext()) {
                return;
            }
            if (hasMemory()) {
                apply(command, request);
                conclude();
            } else if (position < Marker.FIRST_OF_LOG && command.name().equals("RESTORE") && RestoredPart.isIn(request)) {
                deleteIfLarge(StagedRestore.realKey(request.toBytes(1)));
            }
        });
        return true;
    }

    /**
     * The parts of a new value have filled this node, and would never fit in addition to a large old value. The runner repeats the step.
     */
    private void deleteIfLarge(byte[] key) {
        SlotStore store = keyspace.store(commands.database(), slot);
        long record = store.find(key);
        if (record != SlotStore.NONE && store.memoryUsage(record) > keyspace.usedMemory() / KEPT_VALUE_DIVISOR) {
            commands.delete(store, List.of(record));
        }
    }

    /** Applies the unit of the step, which is a transaction. */
    void run(CommandQueue queue) throws StepException {
        int before = commands.database();
        inSlot(() -> {
            commands.select(before);
            boolean next = isNext() && hasMemory();
            queue.<NodeCall>forEach(services.table(), new Request(), (command, request) -> {
                if (refusal == null && (next || command.name().equals("SELECT"))) {
                    apply(command, request);
                }
            });
            if (next) {
                conclude();
            }
        });
    }

    private static boolean flushes(Command<?> command) {
        return command.name().equals("FLUSHALL") || command.name().equals("FLUSHDB");
    }

    /**
     * Checks that a request is allowed in a unit, and that its keys are in the slot of the step. For a transaction, this is done for each
     * request when it arrives.
     */
    void requireHere(Command<NodeCall> command, Request request) throws StepException {
        if (command.name().equals("SELECT")) {
            arriving = database(request);
            return;
        }
        boolean distributed = numbers.areDistributed(arriving);
        // PFDEBUG may change how a HyperLogLog is stored
        boolean administers = command.is(CommandFlag.ADMIN) && !command.name().equals("PFDEBUG");
        if ((command.flagBits() & CHANGES) == 0 || command.is(CommandFlag.PUBSUB) || command.is(CommandFlag.RUNS_SCRIPT) || administers
                || (distributed && command.is(CommandFlag.WHOLE_KEYSPACE))) {
            throw new StepException("ERR a step cannot contain '" + command.fullName() + "'");
        }
        int keySlot = distributed ? router.slotOf(request, command) : numbers.homeSlot(arriving);
        if (keySlot != slot) {
            throw new StepException("ERR the keys of '" + command.fullName() + "' are not all in slot " + slot);
        }
        grows |= command.is(CommandFlag.DENYOOM);
    }

    /** Whether the step is the next one for its slot. Records a refusal if an earlier one is missing. */
    private boolean isNext() {
        marker.read(keyspace.store(first, slot));
        if (marker.copyNumber() > copyNumber) {
            refusal = new Superseded(slot, marker.copyNumber());
        } else if (marker.copyNumber() < copyNumber || marker.position() < previous || marker.position() < 0) {
            refusal = new Gap(slot, marker.copyNumber() < copyNumber ? Gap.NOT_CLEARED : marker.position());
        }
        return refusal == null && marker.position() < position;
    }

    /** Whether there is enough memory for the step. Otherwise records a refusal. */
    private boolean hasMemory() {
        if (full != null && grows && !early) {
            refusal = new Failed(full.text());
        }
        return refusal == null;
    }

    private void apply(Command<NodeCall> command, Request request) {
        if (command.name().equals("SELECT")) {
            try {
                commands.select(database(request));
            } catch (StepException reason) {
                refusal = new Failed(String.valueOf(reason.getMessage()));
            }
            return;
        }
        if (early && !shrinks(command, request)) {
            return;
        }
        boolean whole = command.is(CommandFlag.WHOLE_KEYSPACE);
        if (whole) {
            // SWAPDB would move it, and FLUSHALL delete it only on this node
            marker.remove(commands, keyspace.store(first, slot));
        }
        if (position < Marker.FIRST_OF_LOG && command.name().equals("RESTORE")) {
            deleteIfNoted(request);
        }
        String error = commands.repeat(command, request);
        if (error != null) {
            refusal = ERROR_OF_REQUEST.matcher(error).matches()
                    ? new Rejected(slot, error + " ('" + command.fullName() + "')") : new Failed(error);
        }
    }

    private boolean shrinks(Command<NodeCall> command, Request request) {
        if (command.name().equals("RESTORE")) {
            SlotStore store = keyspace.store(commands.database(), slot);
            long record = store.find(request.bytes(), request.offset(1), request.length(1));
            shrunk = record != SlotStore.NONE && !RestoredPart.isIn(request) && request.length(3) < store.plainMemoryUsage(record);
        }
        return shrunk;
    }

    /** RESTORE would keep what BLESS and LIMIT have set for the key of the former copy. */
    private void deleteIfNoted(Request restore) {
        SlotStore store = keyspace.store(commands.database(), slot);
        long record = store.find(restore.bytes(), restore.offset(1), restore.length(1));
        if (record != SlotStore.NONE && (store.notes().isBlessed(record) || store.notes().limit(record) != null)) {
            commands.delete(store, List.of(record));
        }
    }

    /** Writes the marker after the changes of the unit. If a part of the unit is missing, the slot needs a new copy. */
    private void conclude() {
        if (refusal == null && !early) {
            mark(position);
        }
        if (refusal != null && commands.hasChanged()) {
            marker.remove(commands, keyspace.store(first, slot));
            refusal = new Corrupt(slot, refusal.text());
        }
    }

    private void mark(long newPosition) {
        String error = marker.write(commands, slot, copyNumber, newPosition);
        refusal = error == null ? null : new Failed(error);
    }

    /** Deletes some keys of the slot. If the step is repeated, it continues with what is left. */
    private void flushSome(boolean all) {
        if (!isNext()) {
            done = true;
        } else if (!deleteSome(database -> all ? isAtFirstServer(database) : database == commands.database())) {
            conclude();
            done = true;
        }
    }

    // ---- COMPRESSION

    /**
     * Compresses slots as the active site does. This changes no value, so it needs no marker: a runner that repeats an old dictionary also
     * repeats the later ones. A standby stays compressed if its data would not fit otherwise.
     */
    void compress(Request request) throws StepException {
        refusal = null;
        try {
            CompressionEntry entry = CompressionEntry.parse(request);
            if (entry.dictionary() != null || commands.fitsWithoutEviction(keyspace.compression().savedBytes())) {
                entry.applyIf(() -> IntStream.of(entry.slots().toArray()).allMatch(this::mayChange), keyspace, services.log());
            }
        } catch (CommandException failure) {
            refusal = new Failed(failure.text());
        } catch (MemoryExhaustedException _) {
            refusal = new Failed(Errors.OUT_OF_MEMORY.text());
        } catch (HeldLongException _) {
            refusal = new Retryable("TRYAGAIN a script is busy");
        }
        if (refusal != null) {
            throw new StepException(refusal);
        }
    }

    // ---- READ

    /** Runs a request that only reads. It sees expired keys, as the changes of the upstream do. */
    void read(Command<NodeCall> command, Request request, Consumer<ByteBuf> reply) throws StepException {
        if (!command.is(CommandFlag.READONLY) || (numbers.areDistributed(first) ? router.slotOf(request, command) : slot) != slot) {
            throw new StepException("ERR '" + command.fullName() + "' does not read keys of slot " + slot);
        }
        inSlot(() -> commands.read(command, request, reply));
    }

    // ---- the slot

    private void inSlot(Runnable step) throws StepException {
        refusal = null;
        if (!commands.inSlot(slot, () -> mayChange(slot), step) && refusal == null) {
            refusal = new Retryable("TRYAGAIN a script is busy");
        }
        if (refusal != null) {
            throw new StepException(refusal);
        }
    }

    /** Whether this node may change the slot now. A pause of writes waits for what has begun before it ({@code OwnChanges}). */
    private boolean mayChange(int slot) {
        NodeCondition condition = services.condition();
        // the hold of a hand-over ends after the view shows the new owner, so the view is read last
        boolean held = condition.holds(slot);
        ClusterView view = services.view();
        if (!inForce.getAsBoolean()) {
            refusal = new Ended("the cluster follows another server, or none");
        } else if (condition.halted() || condition.loading() || (condition.readOnly() && view.isMine(slot)) || held) {
            refusal = new Retryable("TRYAGAIN slot " + slot + " cannot be changed at this moment");
        } else if (!view.isMine(slot)) {
            NodeView owner = view.owner(slot);
            refusal = new Retryable(owner == null ? "TRYAGAIN slot " + slot + " has no owner" : "MOVED " + slot + " " + owner.address());
        }
        return refusal == null;
    }
}
