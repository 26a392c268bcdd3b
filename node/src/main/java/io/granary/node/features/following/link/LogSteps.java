package io.granary.node.features.following.link;

import io.granary.node.changes.CompressionEntry;
import io.granary.node.dispatch.NodeCall;
import io.granary.node.replay.SlotTrim;
import io.granary.node.routing.Router;
import io.granary.node.system.Clock;
import io.granary.resp.Request;
import io.granary.resp.RequestDecoder;
import io.granary.resp.RequestLimits;
import io.granary.slots.Slot;
import io.granary.slots.SlotSet;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.CommandTable;
import io.granary.slots.command.Group;
import io.granary.slots.keyspace.StandaloneDatabases;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.Set;

/**
 * Sends the replication log of an upstream to the owners of its keys. A request or transaction whose keys are in one slot goes there as it
 * is. Others are divided ({@link SlotParts}), or calculated ({@link CrossSlotCommands}).
 *
 * <pre>
 * applied       writes; SELECT; MULTI and EXEC; changes of functions, unless a standby gets them with the {@link FollowedDocument}
 * passed over   all that is no write, such as PING, REPLCONF, SCRIPT LOAD and CLUSTER SETSLOT; what is {@link LeftOut};
 *               FLUSHDB and SWAPDB of databases that the target does not have
 * new copy      of some slots after their removal at a shard; of all slots after SWAPDB, after a script that is sent as such,
 *               and after a change in a database that the target does not have
 * stop          an unknown command; a change in a standalone server inside the upstream of a migration. The status names the remedy
 * </pre>
 */
final class LogSteps implements AutoCloseable {

    private static final int BUFFER_BYTES = 1 << 20;
    private static final int SHOWN_CHARS = 64;
    private static final int STEP_BYTES = 64 * 1024;
    private static final int BUFFER_BYTES_MAX = Integer.MAX_VALUE - 8;
    static final RequestLimits LIMITS = new RequestLimits(Integer.MAX_VALUE, Integer.MAX_VALUE, 64 * 1024, Long.MAX_VALUE, true);

    static final String IN_STANDALONE_SERVER = "of a standalone server inside its cluster, which cannot be followed. "
            + "Run 'granary following --stop --discard', and move with 'granary backup' and 'granary restore'";

    private static final Set<String> FLUSHES = Set.of("flushall", "flushdb");

    private final CommandTable<NodeCall> table;
    private final Target target;
    private final LeftOut leftOut;
    private final ClusterFunctions functions;
    private final Owners owners;
    private final Progress progress;
    private final SlotParts parts = new SlotParts();
    private final CrossSlotCommands crossSlot;
    private final Clock clock;
    private final int databases;
    private final RequestDecoder decoder = new RequestDecoder(LIMITS);
    private final Request request = new Request();

    private Arena arena = Arena.ofConfined();
    private MemorySegment buffer = arena.allocate(BUFFER_BYTES);
    /** The offset of the upstream at the beginning of the buffer. */
    private long base;
    private int filled;
    /** The beginning of the first unit that is not sent yet. */
    private int unit;
    /** The end of the last request that was decoded. */
    private int decoded;
    private int database;
    /** Whether the buffer has requests that are not decoded yet. */
    private boolean left;
    /** Whether the last request took long, because it was a cross-slot command. */
    private boolean stops;

    // The open transaction: whether there is one, the slot of its keys, and whether it can go there as it is.
    private boolean open;
    private int slot;
    private boolean plain;

    /** @param results those of the commands over several slots */
    LogSteps(
            ResumePoint from, Target target, LeftOut leftOut, ClusterFunctions functions, Owners owners, Progress progress,
                    CrossSlotResults results,
            LinkServices services) {
        table = services.table().get();
        clock = services.clock();
        databases = services.databases(target);
        crossSlot = new CrossSlotCommands(table, target, leftOut, owners, progress, results, services::scratch, parts);
        this.target = target;
        this.leftOut = leftOut;
        this.functions = functions;
        this.owners = owners;
        this.progress = progress;
        base = from.offset();
        database = from.database();
    }

    /** The point after the last complete unit. */
    ResumePoint point() {
        return ResumePoint.inLog(base + unit, database);
    }

    /**
     * Sends a small batch of what has arrived, so that the caller can check the progress of the owners. Returns false if nothing is left.
     *
     * @param limit the offset after which no unit begins
     */
    boolean step(ReceivedLog log, long limit) throws IOException, CopyFailure {
        int read = log.read(base + filled, buffer.asSlice(filled).asByteBuffer());
        if (read == 0 && !left) {
            return false;
        }
        filled += read;
        left = false;
        stops = false;
        int end = decoded + STEP_BYTES;
        while (decoded < filled) {
            if (stops || decoded >= end || (!open && base + decoded >= limit)) {
                left = true;
                return true;
            }
            RequestDecoder.Result result = decoder.decode(buffer, decoded, filled, request);
            if (result == RequestDecoder.Result.ERROR) {
                throw new CopyFailure("the log of the source cannot be read: " + decoder.error());
            }
            if (result == RequestDecoder.Result.INCOMPLETE) {
                decoder.reset();
                break;
            }
            int from = decoded;
            decoded = decoder.consumed();
            if (result == RequestDecoder.Result.COMPLETE) {
                process(from);
                request.trim();
            }
            unit = open ? unit : decoded;
        }
        compactBuffer();
        return true;
    }

    /** Drops the units that were sent. A unit that is longer than the buffer makes the buffer grow. */
    private void compactBuffer() throws CopyFailure {
        if (unit > 0) {
            MemorySegment.copy(buffer, unit, buffer, 0, filled - unit);
            base += unit;
            filled -= unit;
            decoded -= unit;
            unit = 0;
        }
        if (filled == buffer.byteSize()) {
            if (filled == BUFFER_BYTES_MAX) {
                throw new CopyFailure("the source has sent a request or transaction of more than 2 GB");
            }
            move(Math.min(BUFFER_BYTES_MAX, 2L * filled));
        } else if (buffer.byteSize() > BUFFER_BYTES && filled < BUFFER_BYTES) {
            move(BUFFER_BYTES);
        }
    }

    private void move(long bytes) {
        Arena other = Arena.ofConfined();
        MemorySegment moved = other.allocate(bytes);
        MemorySegment.copy(buffer, 0, moved, 0, filled);
        arena.close();
        arena = other;
        buffer = moved;
    }

    // ---- units

    /** Processes the request that was just decoded. */
    private void process(int from) throws IOException, CopyFailure {
        Command<NodeCall> command = table.find(request);
        SlotSet trimmed = target.isPart() ? SlotTrim.givenUp(request) : null;
        if (trimmed != null) {
            // the slots have moved away, or a client has emptied them. If they still belong to this upstream, they are copied again
            trimmed.forEach(progress::drop);
            plain = false;
        } else if (command == null || !command.accepts(request.count())) {
            if (!leftOut.hasCommand(request)) {
                String name = request.toText(0, SHOWN_CHARS);
                throw new IOException("the source uses the command '" + name + "', which this version does not have with these arguments. "
                        + LeftOut.advice(target, name));
            }
            plain = false;
        } else if (command.name().equals(StandaloneDatabases.SELECT) && !target.isStandby()) {
            // the next changes would go to the wrong database
            throw new IOException("the source has changed keys " + IN_STANDALONE_SERVER);
        } else if (open) {
            if (command.name().equals("EXEC")) {
                open = false;
                endTransaction();
            } else {
                plain &= isChange(command);
                slot = Router.join(slot, target.slotOf(database, request, command));
            }
        } else if (command.name().equals("MULTI")) {
            open = true;
            plain = true;
            slot = Router.NO_KEYS;
        } else if (isChange(command) && target.slotOf(database, request, command) >= 0) {
            send(target.slotOf(database, request, command), from);
        } else {
            divide(command, from);
            parts.send(position(), owners, progress);
        }
    }

    /** Whether a request is a change of keys that an owner can repeat as it is. */
    private boolean isChange(Command<NodeCall> command) {
        return command.is(CommandFlag.WRITE) && command.group() != Group.SCRIPTING && !leftOut.hasCommand(request) && hasDatabase()
                && !isCompression() && !exceedsSlots(command) && !(target.distributes(database) && command.is(CommandFlag.WHOLE_KEYSPACE));
    }

    private boolean isCompression() {
        return request.is(0, "COMPRESSION");
    }

    /** Only a standby adopts the dictionaries of its upstream. Any other cluster follows its own setting. */
    private void compress() throws IOException, CopyFailure {
        try {
            CompressionEntry entry = CompressionEntry.parse(request);
            owners.compress(entry.slots().filter(progress::has), entry.dictionary());
        } catch (CommandException malformed) {
            throw new CopyFailure("the source has sent a dictionary that cannot be read: " + malformed.text());
        }
    }

    /** Whether the target has the selected database. */
    private boolean hasDatabase() {
        return database < databases || target.hasStandalone(database);
    }

    /** A shard of a cluster has accepted the request, so its patterns name only keys of its slot, and an owner can repeat it. */
    private boolean exceedsSlots(Command<NodeCall> command) {
        return !target.isPart() && target.distributes(database) && CrossSlotCommands.exceedsSlots(request, command);
    }

    private long position() {
        return ResumePoint.position(base + decoded);
    }

    private void send(int toSlot, int from) throws IOException {
        if (!progress.has(toSlot)) {
            return;
        }
        long position = position();
        StepConnection owner = owners.of(toSlot);
        // FLUSHALL may come in any database
        owner.begin(toSlot, hasDatabase() ? database : 0, progress.copyNumber(toSlot), progress.previous(toSlot), position);
        owner.write(buffer, from, decoded - from);
        progress.sent(toSlot, position);
    }

    private void endTransaction() throws IOException, CopyFailure {
        if (plain && slot >= 0) {
            send(slot, unit);
            return;
        }
        int end = decoded;
        int at = unit;
        while (at < end) {
            decoder.decode(buffer, at, end, request);
            decoded = decoder.consumed();
            Command<NodeCall> command = table.find(request);
            if (command != null && !command.name().equals("MULTI") && !command.name().equals("EXEC")) {
                divide(command, at);
            }
            at = decoded;
        }
        decoded = end;
        parts.send(position(), owners, progress);
    }

    /** Adds a request to the parts of its slots. */
    private void divide(Command<NodeCall> command, int from) throws IOException, CopyFailure {
        if (target.isPart() && SlotTrim.givenUp(request) != null) {
            return;
        }
        if (command.name().equals("SELECT")) {
            database = Integer.parseInt(request.toText(1));
        } else if (command.name().equals(StandaloneDatabases.SELECT)) {
            database = StandaloneDatabases.inFile(StandaloneDatabases.FIRST + Integer.parseInt(request.toText(1)));
        } else if (command.name().startsWith("FUNCTION ")) {
            if (!target.isStandby()) {
                functions.repeat(request);
            }
        } else if (isCompression()) {
            if (target.isStandby()) {
                compress();
            }
        } else if (command.group() == Group.SCRIPTING) {
            if (!command.name().startsWith("SCRIPT ")) {
                throw new CopyFailure("the source sends scripts instead of their changes; from Redis 5 on, "
                        + "CONFIG SET lua-replicate-commands yes changes this there");
            }
        } else if (!command.is(CommandFlag.WRITE) || leftOut.hasCommand(request) || changesOnlyEmptyDatabases(command)) {
            return;
        } else if (!hasDatabase() && !command.is(CommandFlag.WHOLE_KEYSPACE)) {
            // the next snapshot can be used when these keys are gone again
            throw new CopyFailure("the source has written keys " + SnapshotCheck.inMissingDatabase(database));
        } else if (target.slotOf(database, request, command) >= 0 && !exceedsSlots(command)) {
            parts.add(target.slotOf(database, request, command), hasDatabase() ? database : 0, buffer, from, decoded - from);
        } else if (FLUSHES.contains(command.fullName())) {
            // an owner accepts no transaction that contains it
            parts.send(ResumePoint.position(base + from), owners, progress);
            for (int each = 0; each < Slot.COUNT; each++) {
                if (progress.has(each) && progress.mayHaveKeys(each)) {
                    send(each, from);
                }
            }
        } else if (command.is(CommandFlag.WHOLE_KEYSPACE)) {
            throw new CopyFailure("the source has run '" + command.fullName() + "', which changes all slots at once");
        } else if (!MultiKeySplitter.divide(request, command, database, parts)) {
            if (target.isPart()) {
                throw new CopyFailure("a cluster has sent '" + command.fullName() + "' for keys of several slots");
            }
            // what comes before it in the transaction
            parts.send(ResumePoint.position(base + from), owners, progress);
            stops |= crossSlot.run(new Lookahead.Log(buffer, filled, base), from, database, position(), clock.unixMs());
        }
    }

    /** A database that the target does not have is empty at the upstream: its first key would have ended the copy. */
    private boolean changesOnlyEmptyDatabases(Command<NodeCall> command) {
        return switch (command.name()) {
            case "FLUSHDB" -> !hasDatabase();
            case "SWAPDB" -> !target.hasStandalone(database) && isMissingDatabase(1) && isMissingDatabase(2);
            default -> false;
        };
    }

    private boolean isMissingDatabase(int argument) {
        String number = request.toText(argument, SHOWN_CHARS);
        return number.matches("\\d{1,9}") && Integer.parseInt(number) >= databases;
    }

    @Override
    public void close() {
        crossSlot.close();
        parts.close();
        arena.close();
    }
}
