package io.granary.slots.tree;

import io.granary.slots.memory.NativeMemory;
import io.granary.slots.packed.PackedScore;
import org.jspecify.annotations.Nullable;

/**
 * The trees of one thread. There is one tree for each type. It is created on first use, and gives access to one value after
 * another.
 */
public final class Trees {

    private final NativeMemory memory;
    private final FieldHash hash;
    private @Nullable FieldTree set;
    private @Nullable FieldTree fields;
    private @Nullable ScoreTree sortedSet;
    private @Nullable PlaceTree list;
    private @Nullable IdTree stream;
    private @Nullable ByteTree bytes;
    private @Nullable IndexTree indexed;
    private @Nullable ElementTree elements;
    private @Nullable PackedScore packedScore;

    public Trees(NativeMemory memory, FieldHash hash) {
        this.memory = memory;
        this.hash = hash;
    }

    public ValueHead head(long head) {
        return new ValueHead(memory.segment()).at(head);
    }

    /**
     * Prepares the tree of a value's type to read the value as it was at the cut of a snapshot, if the snapshot needs more than its leaves
     * in their order. The snapshot has not passed any of the value's cells yet.
     */
    public void open(CutNote note) {
        TreeKind kind = TreeKind.of(note.head().kind());
        if (kind.isTreeBelowRead() || kind == TreeKind.INDEXED || kind == TreeKind.BYTES) {
            of(kind).open(note);
        }
    }

    /** Copies a value, which belongs to the slot of {@code owner}. Returns the head of the copy. */
    public long copy(long head, CellOwner owner) {
        BlockTree from = of(TreeKind.of(head(head).kind()));
        from.open(owner, head);
        return new Trees(memory, hash).of(from.kind).copy(from, owner);
    }

    /** Receives the leaves of a value in their order, together with the value's head. */
    @FunctionalInterface
    public interface LeafReader {

        void read(ValueHead value, long leaf);
    }

    /** Visits all leaves of a value in the order in which a snapshot reads them. The value's slot is locked. */
    public void forEachLeaf(CellOwner owner, long head, LeafReader reader) {
        BlockTree tree = of(TreeKind.of(head(head).kind()));
        tree.open(owner, head);
        forEachLeaf(tree, reader);
    }

    /** As the other method, for a value at the cut of a snapshot that has not passed any of its cells yet. */
    public void forEachLeaf(CutNote note, LeafReader reader) {
        BlockTree tree = of(TreeKind.of(note.head().kind()));
        tree.head().at(note.head().offset());
        forEachLeaf(tree, reader);
    }

    private static void forEachLeaf(BlockTree tree, LeafReader reader) {
        TreeKind kind = tree.kind;
        tree.seek(kind.isReadBackwards() ? tree.size() - 1 : 0);
        do {
            reader.read(tree.head(), tree.leaf);
        } while (kind.isReadBackwards() ? tree.previousLeaf() : tree.nextLeaf());
    }

    private BlockTree of(TreeKind kind) {
        return switch (kind) {
            case SET -> set();
            case HASH -> fields();
            case SORTED_SET -> sortedSet();
            case LIST -> list();
            case STREAM -> stream();
            case BYTES -> bytes();
            case INDEXED -> indexed();
            case ELEMENTS -> elements();
            case MEMBERS, EXPIRIES, KEYED, NAMES ->
                throw new IllegalArgumentException("a tree below another is no value of its own");
        };
    }

    public FieldTree set() {
        if (set == null) {
            set = new FieldTree(memory, TreeKind.SET, hash);
        }
        return set;
    }

    public FieldTree fields() {
        if (fields == null) {
            fields = new FieldTree(memory, TreeKind.HASH, hash);
        }
        return fields;
    }

    public ScoreTree sortedSet() {
        if (sortedSet == null) {
            sortedSet = new ScoreTree(memory, hash);
        }
        return sortedSet;
    }

    /** The memory in which a small sorted set prepares a score. To allocate it costs more than the rest of a ZADD. */
    public PackedScore packedScore() {
        if (packedScore == null) {
            packedScore = new PackedScore();
        }
        return packedScore;
    }

    public IdTree stream() {
        if (stream == null) {
            stream = new IdTree(memory, hash);
        }
        return stream;
    }

    public ByteTree bytes() {
        if (bytes == null) {
            bytes = new ByteTree(memory);
        }
        return bytes;
    }

    public IndexTree indexed() {
        if (indexed == null) {
            indexed = new IndexTree(memory);
        }
        return indexed;
    }

    /** The tree for vector sets. */
    public ElementTree elements() {
        if (elements == null) {
            elements = new ElementTree(memory);
        }
        return elements;
    }

    public PlaceTree list() {
        if (list == null) {
            list = new PlaceTree(memory);
        }
        return list;
    }
}
