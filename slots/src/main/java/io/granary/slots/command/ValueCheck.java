package io.granary.slots.command;

import io.granary.slots.keyspace.DamagedKeys;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.memory.AllocationGate;
import io.granary.slots.memory.GrowthWatch;
import io.granary.slots.memory.Heap;
import io.granary.slots.memory.Layouts;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.memory.OpenGate;
import io.granary.slots.memory.Reference;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tree.CutNote;
import io.granary.slots.tree.Trees;
import io.granary.slots.tree.ValueHead;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Finds out whether a fault of Granary has damaged a value in memory. Replicas have run the same code, so they usually have the same
 * damage, and the end of the node would not help. The damage costs only its key.
 *
 * <p>A check reads the whole value. So commands check only after an exception, while code that passes a value on checks before it
 * begins: it cannot take back the first bytes. Only a failed check lets a snapshot leave a key out, and never the exception of a command.
 */
public final class ValueCheck {

    /** The classes in the allocator's package that allocate nothing. Gates and watches are on the stack of their work. */
    private static final Set<String> NOT_ALLOCATING = Set.of(Layouts.class.getName(), Reference.class.getName(),
            AllocationGate.class.getName(), OpenGate.class.getName(), GrowthWatch.class.getName());

    private ValueCheck() {}

    /** The reply to a request for a damaged value. */
    public static CommandException error(SlotStore store, long record) {
        return Errors.err("the value of the key " + DamagedKeys.shown(store, record) + " is damaged. Remove it with DEL or SET");
    }

    /** What to throw after a fault in a read of a value: the {@link #error} if the value is damaged, and otherwise the fault. */
    public static RuntimeException explained(RuntimeException fault, ValueKind kind, SlotStore store, long record) {
        // a check copies leaves, so it must not follow a refusal for lack of memory
        boolean refusal = fault instanceof CommandException || fault instanceof ReplyTooLongException;
        return !refusal && !isOfAllocator(fault) && marksDamage(kind, store, record) ? error(store, record) : fault;
    }

    /** Whether a fault has come from the code that allocates and frees memory. Such a fault concerns all values. */
    public static boolean isOfAllocator(RuntimeException fault) {
        return fault instanceof MemoryExhaustedException || Stream.of(fault.getStackTrace()).map(StackTraceElement::getClassName)
                .anyMatch(name -> name.startsWith(Heap.class.getPackageName()) && !NOT_ALLOCATING.contains(name));
    }

    /** Checks the value in a record, and marks its key if it is damaged. Returns true in this case. The slot is locked. */
    public static boolean marksDamage(ValueKind kind, SlotStore store, long record) {
        if (isIntact(kind, store, record)) {
            return false;
        }
        store.notes().markDamaged(record);
        return true;
    }

    /** Checks the value in a record. The slot is locked. */
    public static boolean isIntact(ValueKind kind, SlotStore store, long record) {
        if (!store.isLarge(record)) {
            Encoding encoding = Encoding.of(store.encoding(record));
            return store.isReadable(record) && kind.isValid(encoding, store.memory(), store.valueOffset(record), store.valueLength(record));
        }
        Trees trees = store.newTrees();
        long head = store.head(record);
        if (kind instanceof ByteKind) {
            trees.bytes().open(store, head);
        }
        return isIntact(kind, trees, trees.head(head), leaves -> trees.forEachLeaf(store, head, leaves), false);
    }

    /**
     * Checks a large value before a snapshot reads it.
     *
     * @param arriving whether a slot move may not have brought all of its parts yet
     */
    public static boolean isIntact(ValueKind kind, CutNote note, Trees trees, boolean arriving) {
        trees.open(note);
        return isIntact(kind, trees, note.head(), leaves -> trees.forEachLeaf(note, leaves), arriving);
    }

    private static boolean isIntact(ValueKind kind, Trees trees, ValueHead value, Consumer<Trees.LeafReader> leaves, boolean arriving) {
        try {
            if (!(kind instanceof ByteKind bytes)) {
                return hasValidParts(kind, trees, value, leaves);
            }
            bytes.checkReceived(trees.bytes());
            return arriving || !bytes.isRepeatedWhole() || bytes.isComplete(trees.bytes());
        } catch (RuntimeException fault) {
            if (isOfAllocator(fault)) {
                throw fault;
            }
            return false;
        }
    }

    private static boolean hasValidParts(ValueKind kind, Trees trees, ValueHead value, Consumer<Trees.LeafReader> leaves) {
        long[] packed = {0};
        boolean[] valid = {true};
        try (NativeBytes part = new NativeBytes()) {
            leaves.accept((_, leaf) -> {
                ListpackBuilder builder = new ListpackBuilder(part);
                kind.pack(trees, value, leaf, builder);
                builder.end();
                packed[0] += builder.count();
                valid[0] &= kind.isValidPart(part.segment(), part.length());
            });
            PartSource rest = kind.rest(trees);
            while (rest.next(new ListpackBuilder(part))) {
                part.clear();
            }
        }
        // An RDB has the number before the elements. After a wrong one, no reader would find the next key.
        return valid[0] && switch (kind.type()) {
            case LIST -> packed[0] == value.elements();
            case SET, SORTED_SET, HASH -> packed[0] == value.elements()
                    * kind.togetherInPart(value.expiring() > 0 ? Encoding.HASHTABLE_EXPIRING : Encoding.HASHTABLE);
            default -> true;
        };
    }
}
