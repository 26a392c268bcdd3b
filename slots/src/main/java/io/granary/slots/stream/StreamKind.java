package io.granary.slots.stream;

import io.granary.slots.command.CollectionLimits;
import io.granary.slots.command.Effects;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.PartSource;
import io.granary.slots.command.TreeGrowth;
import io.granary.slots.command.ValueDigest;
import io.granary.slots.command.ValueKind;
import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tree.IdTree;
import io.granary.slots.tree.Trees;
import io.granary.slots.tree.ValueHead;
import java.lang.foreign.MemorySegment;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;

/** The stream type, as the rest of the server uses it. A packed stream consists of {@link StreamSection}s. */
public final class StreamKind implements ValueKind {

    @Override
    public ValueType type() {
        return ValueType.STREAM;
    }

    @Override
    public FeatureLevel since(Encoding encoding) {
        return encoding == Encoding.STREAM_IDEMPOTENT ? FeatureLevel.V0_7_0 : FeatureLevel.REDIS;
    }

    @Override
    public long size(SlotStore store, long record) {
        return new StreamValue(store, record, store.newTrees()).length();
    }

    @Override
    public Encoding encodingOf(Encoding form, MemorySegment bytes, long offset, long length, CollectionLimits limits) {
        return form;
    }

    @Override
    public void digest(SlotStore store, long record, ValueDigest digest) {
        EntryCursor entry = new StreamValue(store, record, store.newTrees()).entries(StreamId.MIN, StreamId.MAX, false);
        while (entry.next()) {
            digest.ordered(Long.toUnsignedString(entry.ms()) + '.' + Long.toUnsignedString(entry.sequence()));
            entry.forEach(element -> digest.ordered(element.bytes(), element.offset(), element.length()));
        }
    }

    /**
     * Leaves out the times and counts of deliveries, and consumers without pending entries, because a replica may have others. Also leaves
     * out the pending IDs of deleted entries, which a replica with files of an old release may lack.
     */
    @Override
    public void digestRest(SlotStore store, long record, ValueDigest digest) {
        StreamValue stream = new StreamValue(store, record, store.newTrees());
        EntryCursor entries = stream.entries();
        digest.ordered(stream.lastId().toString());
        for (ConsumerGroup group : stream.consumerGroups().all()) {
            NumberedNames.Name name = group.name();
            digest.ordered(name.memory(), name.offset(), name.length());
            digest.ordered(group.lastId().toString());
            PendingEntries pending = group.pending();
            Map<Integer, Long> counts = new HashMap<>();
            for (boolean more = pending.seek(group.number(), 0, 0); more; more = pending.next()) {
                if (entries.find(pending.ms(), pending.sequence())) {
                    digest.ordered(pending.id().toString());
                    counts.merge(pending.consumer(), 1L, Long::sum);
                }
            }
            for (ConsumerGroup.Listed owner : group.consumersWithPending()) {
                Long owned = counts.get(owner.consumer().number());
                if (owned == null) {
                    continue;
                }
                digest.part(name.memory(), name.offset(), name.length());
                digest.part(owner.name().memory(), owner.name().offset(), owner.name().length());
                digest.part(owned.toString());
                digest.endElement();
            }
        }
    }

    // -- trees

    @Override
    public boolean arrivesAsTree(long length) {
        return true;
    }

    @Override
    public long tree(SlotStore store, MemorySegment bytes, long listpack, long length) {
        return create(store, stream -> SectionReader.add(stream, bytes, listpack));
    }

    @Override
    public long tree(SlotStore store, NativeBytes bytes) {
        return create(store, stream -> SectionReader.take(stream, bytes));
    }

    /** Creates a stream from parts. The buffer has the first one, and {@code next} replaces it until it returns false. */
    public static long tree(SlotStore store, NativeBytes part, BooleanSupplier next) {
        return create(store, stream -> {
            do {
                SectionReader.take(stream, part);
            } while (next.getAsBoolean());
        });
    }

    private static long create(SlotStore store, java.util.function.Consumer<StreamValue> addSections) {
        IdTree tree = store.newTrees().stream();
        return TreeGrowth.create(tree, store, () -> {
            StreamValue stream = new StreamValue(tree);
            addSections.accept(stream);
            SectionReader.requireConsumers(stream);
            tree.trimLastLeaf();
        });
    }

    @Override
    public void pack(Trees trees, ValueHead value, long leaf, ListpackBuilder into) {
        IdTree node = trees.stream();
        node.show(leaf);
        if (node.hasLeaf()) {
            into.add(StreamSection.NODE.ordinal());
            into.add(node.masterMs());
            into.add(node.masterSequence());
            node.readUnlocked(() -> {
                into.addListpack(node.memory(), node.first(), node.end());
                return into;
            });
        }
    }

    @Override
    public boolean isValidPart(MemorySegment part, long length) {
        if (Listpack.isEmpty(part, 0, length)) {
            return true;
        }
        long ms = Listpack.next(part, Listpack.first(0));
        StreamId master = new StreamId(Listpack.integer(part, ms), Listpack.integer(part, Listpack.next(part, ms)));
        long node = Listpack.skip(part, ms, 2);
        return NodeCheck.of(part, Listpack.stringOffset(part, node), Listpack.stringLength(part, node), master, StreamId.MIN) != null;
    }

    @Override
    public PartSource rest(Trees trees) {
        return new SectionWriter(new StreamValue(trees.stream()));
    }

    @Override
    public long add(SlotStore store, long record, long hash, MemorySegment bytes, long listpack, CollectionLimits limits) {
        store.keep(record);
        SectionReader.add(new StreamValue(store, record, store.newTrees()), bytes, listpack);
        return record;
    }

    /**
     * Makes a stream usable after parts were {@linkplain #add added}.
     *
     * @throws io.granary.slots.command.CommandException if they have left a pending entry without a consumer
     */
    public static void complete(SlotStore store, long record) {
        StreamValue stream = new StreamValue(store, record, store.newTrees());
        SectionReader.requireConsumers(stream);
        if (new IdempotentIds(stream).arePresent()) {
            store.encoding(record, Encoding.STREAM_IDEMPOTENT.code);
        }
    }

    @Override
    public void repeat(Effects effects, SlotStore store, long record, MemorySegment bytes, long listpack) {
        new SectionEffects(effects, store, record).repeat(bytes, listpack);
    }
}
