package io.granary.node.dispatch;

import io.granary.node.routing.Router;
import io.granary.node.transaction.CommandQueue;
import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.CommandFlag;
import io.granary.slots.command.CommandTable;
import io.granary.slots.command.Group;
import io.granary.slots.keyspace.Keyspace;
import java.util.Set;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * What runs as one: a command with its arguments, or a whole transaction, for which EXEC stands.
 *
 * <p>The slot and the flags are those of everything that the unit runs. So the code that admits, locks and logs a unit treats a
 * transaction like a single command. Units are reused, because a GET must not create an object.
 */
public final class Unit {

    /** The commands beside reads that a client may send again without any harm. */
    private static final Set<String> HARMLESS = Set.of("ping", "echo", "asking", "multi", "watch", "unwatch", "discard");

    @SuppressWarnings("NullAway.Init")
    private Request request;
    private @Nullable Command<NodeCall> command;
    private int slot;
    private long hash;
    private long flags;
    private long commonFlags;
    private @Nullable CommandQueue queue;
    private boolean queueOnlyReads;
    private boolean skipped;

    /**
     * Makes this the unit of a single command.
     *
     * @param newCommand the command of the request, or null if there is none of that name
     * @param newSlot the slot of its keys, as {@link Router#slotOf} returns it
     * @param newHash the hash of its first key, if it has keys
     */
    public void set(Request newRequest, @Nullable Command<NodeCall> newCommand, int newSlot, long newHash) {
        request = newRequest;
        command = newCommand;
        slot = newSlot;
        hash = newHash;
        flags = newCommand == null ? 0 : newCommand.flagBits(newRequest);
        commonFlags = flags;
        queue = null;
        skipped = false;
    }

    /** The hash of the first key of a request, with which the tables of its slot are searched; 0 if the request has no keys. */
    public static long hash(Keyspace keyspace, Command<?> command, Request request) {
        int key = command.firstKey();
        return key > 0 && key < request.count()
                ? keyspace.hash(request.bytes(), request.offset(key), request.length(key)) : 0;
    }

    /** Makes this unit equal to another one, except that it has a copy of the request. */
    public void set(Request copy, Unit other) {
        request = copy;
        command = other.command;
        slot = other.slot;
        hash = other.hash;
        flags = other.flags;
        commonFlags = other.commonFlags;
        queue = other.queue;
        queueOnlyReads = other.queueOnlyReads;
        skipped = false;
    }

    /** Makes this unit a transaction: its command, EXEC, runs the queued commands. Its own keys are those of its conditions. */
    public void runs(CommandQueue queued) {
        queue = queued;
        slot = request.count() > 1 ? Router.join(queued.slot(), slot) : queued.slot();
        flags |= queued.flags();
        commonFlags &= queued.commonFlags();
        queueOnlyReads = (queued.commonFlags() & CommandFlag.READONLY.bit()) != 0;
    }

    /** Gives the unit the flags of EVAL_RO if all its commands that could write are scripts with the flag {@code no-writes}. */
    void applyScriptFlags(BiPredicate<Command<?>, Request> declaresNoWrites, CommandTable<NodeCall> table) {
        boolean[] writes = {queue == null && !declaresNoWrites.test(command(), request)};
        if (queue != null) {
            queue.forEach(table, new Request(), (queued, arguments) ->
                    writes[0] |= (queued.flagBits() & CommandTraits.WRITES) != 0 && !declaresNoWrites.test(queued, arguments));
        }
        if (!writes[0]) {
            flags = (flags & ~CommandTraits.WRITES) | CommandFlag.READONLY.bit();
        }
    }

    public boolean mayWrite() {
        return (flags & CommandTraits.WRITES) != 0;
    }

    /** Notes that the unit is answered although it has not run: it is refused, redirected or queued. */
    void skip() {
        skipped = true;
    }

    boolean isSkipped() {
        return skipped;
    }

    /** Whether the unit has no effect, so that a client may send it again. Reading from a cursor of a search advances the cursor. */
    public boolean isRepeatable() {
        if (mayWrite()) {
            return false;
        }
        if (queue != null) {
            return queueOnlyReads;
        }
        return has(CommandFlag.READONLY) ? command().group() != Group.SEARCH || !command().fullName().startsWith("ft.cursor")
                : HARMLESS.contains(command().fullName());
    }

    /** Its request; the one with EXEC for a transaction. */
    public Request request() {
        return request;
    }

    /** Its command. There is one as soon as the unit is admitted. */
    @SuppressWarnings("NullAway") // a unit without a command is refused before anything else
    public Command<NodeCall> command() {
        return command;
    }

    /** Whether there is no command of the requested name. */
    public boolean isUnknown() {
        return command == null;
    }

    /** The slot of all its keys, {@link Router#NO_KEYS}, or another code of {@link Router#slotOf}. */
    public int slot() {
        return slot;
    }

    /** The hash of the first key. It has no meaning if the unit has no keys. */
    public long hash() {
        return hash;
    }

    /** The flags that its command or any queued command has. */
    long flags() {
        return flags;
    }

    /** Whether its command or any queued command has the flag. */
    public boolean has(CommandFlag flag) {
        return (flags & flag.bit()) != 0;
    }

    /** The flags that its command and all queued commands have. */
    long commonFlags() {
        return commonFlags;
    }

    /** The commands of the transaction, or null for a single command. */
    @Nullable CommandQueue queue() {
        return queue;
    }

    public boolean isTransaction() {
        return queue != null;
    }

    /**
     * Whether the lock of its slot is taken before its body runs. A unit without keys takes the locks that it needs in its body,
     * and so does a transaction, because watched keys may need further locks.
     */
    public boolean locksItsSlot() {
        return slot >= 0 && queue == null;
    }
}
