package io.granary.slots.list;

import static io.granary.slots.command.CommandFlag.BLOCKING;
import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.DELETE;
import static io.granary.slots.command.KeyFlag.INSERT;
import static io.granary.slots.command.KeyFlag.RW;

import io.granary.resp.Segments;
import io.granary.slots.command.Arguments;
import io.granary.slots.command.Command;
import io.granary.slots.command.Effects;
import io.granary.slots.command.Errors;
import io.granary.slots.command.Group;
import io.granary.slots.command.KeyWait;
import io.granary.slots.command.SlotCall;
import io.granary.slots.compression.CorruptFrameException;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.memory.GatedArena;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.packed.PackedElement;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** LMOVEM and BLMOVEM of Redis 8: they move several elements from an end of one list to an end of another. */
public final class MoveManyCommands {
    private static final String COMPLEXITY = "O(N) where N is the number of elements moved.";

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.LIST,
        Command.of("LMOVEM", "source destination <LEFT | RIGHT> <LEFT | RIGHT> [<COUNT | EXACTLY> count <OBO | BULK>]",
                        MoveManyCommands::lmovem)
                .doc("8.10.0", COMPLEXITY, "Moves several elements from one list to another and returns them.")
                .flags(WRITE, DENYOOM)
                .keys(RW, ACCESS, DELETE)
                .keys(RW, INSERT),
        Command.of("BLMOVEM",
                        "source destination <LEFT | RIGHT> <LEFT | RIGHT> timeout [<COUNT | EXACTLY> count <OBO | BULK>]",
                        MoveManyCommands::blmovem)
                .doc("8.10.0", COMPLEXITY, "Moves several elements from one list to another, and waits for them if there are none.")
                .flags(WRITE, DENYOOM, BLOCKING)
                .keys(RW, ACCESS, DELETE)
                .keys(RW, INSERT));

    private static final int SOURCE = 1;
    private static final int TARGET = 2;
    private static final int OPTIONS = 5;

    private final SlotCall call;
    private final ListEnd from;
    private final ListEnd to;
    private final long countMax;
    /** Whether the command moves all requested elements or none. */
    private final boolean exactly;
    /** Whether the elements keep the order of the source. Otherwise they are moved one by one. */
    private final boolean together;

    private MoveManyCommands(SlotCall call, int optionsArg) {
        this.call = call;
        from = ListEnd.of(call, 3);
        to = ListEnd.of(call, 4);
        boolean options = call.argc() > optionsArg;
        if (options && call.argc() != optionsArg + 3) {
            throw Errors.SYNTAX;
        }
        exactly = options && call.is(optionsArg, "EXACTLY");
        together = options && call.is(optionsArg + 2, "BULK");
        if ((options && !exactly && !call.is(optionsArg, "COUNT")) || (options && !together && !call.is(optionsArg + 2, "OBO"))) {
            throw Errors.SYNTAX;
        }
        countMax = options ? Arguments.atLeast(1, call.request(), optionsArg + 1, "count should be greater than 0") : 1;
    }

    private static void lmovem(SlotCall call) {
        if (!new MoveManyCommands(call, OPTIONS).run()) {
            call.reply().nullArray();
        }
    }

    private static void blmovem(SlotCall call) {
        MoveManyCommands move = new MoveManyCommands(call, OPTIONS + 1);
        long timeoutMs = KeyWait.timeoutMs(call, OPTIONS);
        if (!move.run()) {
            call.awaitOrReply(new KeyWait(SOURCE, SOURCE + 1, ValueType.LIST, timeoutMs, MoveManyCommands::blmovem));
        }
    }

    /** Moves the elements and replies them. Returns false, without a reply, if there are not enough. */
    private boolean run() {
        ListValue source = ListValue.toWrite(call, SOURCE);
        if (source == null || (exactly && source.size() < countMax)) {
            return false;
        }
        long targetRecord = call.lookupWrite(TARGET);
        boolean same = targetRecord == source.record();
        ListValue found = same ? source : ListValue.of(call, TARGET, targetRecord);
        long moved = Math.min(countMax, source.size());
        source.prepareRemoval(from == ListEnd.LEFT ? 0 : source.size() - moved, moved);
        ListValue target = push(source, found, moved);
        reply(target, moved);
        source.remove(from == ListEnd.RIGHT ? source.size() - moved - (same && to == ListEnd.RIGHT ? moved : 0)
                : same && to == ListEnd.LEFT ? moved : 0, moved);
        call.changedMany(moved);
        call.alsoChanged(call.store(), TARGET, to.pushed);
        call.alsoChanged(call.store(), SOURCE, from.popped);
        if (call.recording()) {
            repeat(same, target, moved);
        }
        ListCommands.afterRemoval(call, SOURCE, source);
        return true;
    }

    /**
     * Adds the elements to the target. They are still in the source, so no element is lost if there is not enough memory. Returns
     * the target.
     */
    private ListValue push(ListValue source, @Nullable ListValue found, long count) {
        ListValue target = found != null ? found : ListValue.create(call, TARGET);
        long first = from == ListEnd.LEFT ? 0 : source.size() - count;
        // the first element that is pushed: one by one, that at the end of the source; together, the one that ends up innermost
        boolean ascending = together ? to == ListEnd.RIGHT : from == ListEnd.LEFT;
        PackedElement element;
        long pushed = 0;
        try (Arena arena = new GatedArena()) {
            MemorySegment copy = MemorySegment.NULL;
            for (; pushed < count; pushed++) {
                long index = ascending ? first + pushed : first + count - 1 - pushed;
                // in the same list, each element that is pushed to the left moves all others
                ListCursor cursor = source.from(target == source && to == ListEnd.LEFT ? index + pushed : index, false);
                cursor.next();
                element = cursor.element();
                if (copy.byteSize() < element.length()) {
                    copy = arena.allocate(Math.max(64, 2L * element.length()));
                }
                Segments.copy(element.bytes(), element.offset(), copy, 0, element.length());
                target.grow(1, element.length(), call.settings().limits());
                target.push(to, copy, 0, element.length());
            }
        } catch (MemoryExhaustedException | CorruptFrameException failure) {
            if (found == null) {
                call.store().remove(target.record(), call.hash(TARGET));
            } else {
                target.remove(to == ListEnd.LEFT ? 0 : target.size() - pushed, pushed);
            }
            throw failure;
        }
        return target;
    }

    private void reply(ListValue target, long moved) {
        call.reply().array(moved);
        ListCursor cursor = movedOf(target, moved, false);
        for (long i = 0; i < moved && cursor.next(); i++) {
            cursor.element().reply(call.reply());
        }
    }

    /** The moved elements in the target. */
    private ListCursor movedOf(ListValue target, long moved, boolean backwards) {
        long first = to == ListEnd.LEFT ? 0 : target.size() - moved;
        return target.from(backwards ? first + moved - 1 : first, backwards);
    }

    /** Replicates the move with commands of Redis 7.4. */
    private void repeat(boolean same, ListValue target, long moved) {
        if (same && together && from == to) {
            // the list has not changed
            call.repeatNothing();
            return;
        }
        call.rewrite(3).arg(from.popCommand).arg(call.request(), SOURCE).arg(moved);
        Effects effects = call.rewrite(2 + (int) moved).arg(to == ListEnd.LEFT ? "LPUSH" : "RPUSH").arg(call.request(), TARGET);
        ListCursor cursor = movedOf(target, moved, to == ListEnd.LEFT);
        for (long i = 0; i < moved && cursor.next(); i++) {
            effects.argCopy(cursor.element());
        }
        if (same && moved == target.size()) {
            // on the replica, the pop has removed the key with all that was set for it
            long expiryMs = call.store().expiry(target.record());
            if (expiryMs >= 0) {
                call.rewrite(3).arg("PEXPIREAT").arg(call.request(), SOURCE).arg(expiryMs);
            }
            call.repeatNotes(SOURCE, target.record());
        }
    }
}
