package io.granary.slots.tree;

import static io.granary.resp.Segments.getInt;
import static io.granary.resp.Segments.getLong;

import io.granary.slots.memory.Heap;
import io.granary.slots.memory.Reference;
import io.granary.slots.packed.Listpack;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Checks the structure of a tree: the keys, counts and summaries in its inner nodes against what is below them. So a test finds a wrong
 * entry when it arises, and not only if a later search depends on it.
 */
public final class TreeCheck {

    /** Keys are unsigned numbers here, of which the first is the most significant. No key of a tree has as many as this one. */
    private static final long[] ABOVE_ALL = {-1, -1, -1, -1, -1};

    private static final long NEVER_SECONDS = 0xFFFFFFFFL;

    private final Heap heap;
    private final MemorySegment memory;
    private final ValueHead head;
    private final TreeKind kind;
    private final boolean hasScores;
    private final boolean hasFields;

    /** Null if the leaves are not read. */
    private final FieldHash hash;

    private int leaves;
    private long expiring;

    /** What an entry should say about its child. */
    private static final class Sum {

        long elements;
        long earliestSeconds = NEVER_SECONDS;
        long different;
        double lowest = Double.NaN;
        double highest = Double.NaN;

        void addScores(long count, double from, double to) {
            lowest = different == 0 ? from : lowest;
            different += from == highest ? count - 1 : count;
            highest = to;
        }
    }

    private TreeCheck(Heap heap, ValueHead head, FieldHash hash) {
        this.heap = heap;
        this.memory = heap.memory().segment();
        this.head = head;
        this.hash = hash;
        kind = TreeKind.of(head.kind());
        hasScores = kind == TreeKind.SORTED_SET || kind == TreeKind.EXPIRIES;
        hasFields = kind == TreeKind.HASH || kind == TreeKind.SET;
    }

    /** Checks the tree of a value and those below it, with all their leaves. */
    public static void all(Heap heap, long value, FieldHash hash) {
        List<ValueHead> trees = trees(heap, value);
        for (ValueHead tree : trees) {
            TreeCheck check = new TreeCheck(heap, tree, hash);
            check.tree();
            check.require(switch (check.kind) {
                case HASH, SET, SORTED_SET -> check.expiring == tree.expiring();
                case MEMBERS -> tree.elements() == trees.getFirst().elements();
                case EXPIRIES -> tree.elements() == trees.getFirst().expiring();
                default -> true;
            }, "the head of the value counts other members");
        }
    }

    /** Checks only the inner nodes of one tree, which is much faster. */
    static void innerNodes(Heap heap, ValueHead tree) {
        new TreeCheck(heap, tree, null).tree();
    }

    /** The head of a value, and the heads below it. */
    static List<ValueHead> trees(Heap heap, long value) {
        List<ValueHead> trees = new ArrayList<>();
        for (long at = value; at != 0; at = trees.getLast().below()) {
            trees.add(new ValueHead(heap.memory().segment()).at(at));
        }
        return trees;
    }

    private void require(boolean condition, String fault) {
        if (!condition) {
            throw new AssertionError(kind + " of height " + head.height() + ", after " + leaves + " leaves: " + fault);
        }
    }

    private void tree() {
        long[] lowest = hasScores ? scoreKey(Double.NEGATIVE_INFINITY) : new long[key(head.offset()).length];
        cell(head.root(), head.height(), lowest, ABOVE_ALL, head.elements());
        require(leaves == head.leaves(), "the head counts other leaves");
    }

    /** Returns null for a leaf that is not read. */
    private Sum cell(long cell, int height, long[] from, long[] to, long elements) {
        require(elements > 0 || head.leaves() == 1, "a child is empty");
        require(head.isNoted() || Cell.flags(memory, cell) == head.mark(), "a cell still belongs to a snapshot");
        leaves += height == 0 ? 1 : 0;
        Sum sum = height > 0 ? node(cell, height, from, to) : hash == null ? null : leaf(cell, from, to);
        require(sum == null || sum.elements == elements || (height == 0 && kind == TreeKind.STREAM), "a number of elements is wrong");
        return sum;
    }

    // -- inner nodes

    private Sum node(long node, int height, long[] from, long[] to) {
        int children = Node.children(memory, node);
        require(children > 0 && children <= Math.min(kind.childrenMax(), heap.memory().childrenMax()), "a number of children is wrong");
        long[] key = key(Node.entry(node, 0, kind.entryBytes) + Node.KEY);
        require(Arrays.equals(key, from), "the first key of a node is not its key in the parent");
        Sum sum = new Sum();
        for (int i = 0; i < children; i++) {
            long entry = Node.entry(node, i, kind.entryBytes);
            long[] next = i + 1 < children ? key(entry + kind.entryBytes + Node.KEY) : to;
            require(Arrays.compareUnsigned(key, next) <= 0, "the keys of a node are not in order");
            Sum below = cell(Node.child(memory, entry), height - 1, key, next, Node.elements(memory, entry));
            summary(entry + Node.KEY + kind.keyBytes, below, sum);
            sum.elements += Node.elements(memory, entry);
            key = next;
        }
        return sum;
    }

    private void summary(long at, Sum below, Sum ofNode) {
        if (hasFields) {
            require(below == null || unsigned(at) <= below.earliestSeconds, "a summary hides an expiry");
            ofNode.earliestSeconds = Math.min(ofNode.earliestSeconds, unsigned(at));
        } else if (hasScores) {
            double lowest = ScoreEntry.score(memory, at + Integer.BYTES);
            double highest = ScoreEntry.score(memory, at + Integer.BYTES + Double.BYTES);
            require(below == null || (unsigned(at) == below.different && lowest == below.lowest && highest == below.highest),
                    "a summary of scores is wrong");
            ofNode.addScores(unsigned(at), lowest, highest);
        }
    }

    private long unsigned(long at) {
        return Integer.toUnsignedLong(getInt(memory, at));
    }

    private long[] key(long at) {
        return switch (kind) {
            case SET, HASH, MEMBERS -> new long[] {unsigned(at)};
            case SORTED_SET, EXPIRIES -> scoreKey(ScoreEntry.score(memory, at));
            case INDEXED -> new long[] {getLong(memory, at)};
            case STREAM -> new long[] {getLong(memory, at), getLong(memory, at + 8)};
            case KEYED -> new long[] {unsigned(at), unsigned(at + 4), getLong(memory, at + 8), getLong(memory, at + 16)};
            case LIST, BYTES, ELEMENTS, NAMES -> new long[0];
        };
    }

    private static long[] scoreKey(double score) {
        long bits = Double.doubleToLongBits(score + 0.0);
        return new long[] {bits < 0 ? ~bits : bits ^ Long.MIN_VALUE};
    }

    // -- leaves

    private Sum leaf(long leaf, long[] from, long[] to) {
        long end = leaf + BlockTree.used(memory, leaf);
        require(end - leaf <= heap.capacity(leaf), "a leaf is larger than its cell");
        Sum sum = new Sum();
        long at = leaf + BlockTree.LEAF_HEADER_BYTES;
        if (kind == TreeKind.BYTES) {
            sum.elements = end - at;
            return sum;
        }
        for (; at < end; at = next(at, end)) {
            long[] key = read(at, sum);
            // Equal scores may be on both sides of a key.
            require(key.length == 0 || (Arrays.compareUnsigned(from, key) <= 0 && Arrays.compareUnsigned(key, to) < (hasScores ? 1 : 0)),
                    "an element is outside of the keys of its leaf");
            sum.elements++;
        }
        boolean isListpack = kind == TreeKind.LIST || kind == TreeKind.INDEXED || kind == TreeKind.STREAM;
        require(at == end && (!isListpack || (end - leaf < heap.capacity(leaf) && Listpack.isEnd(memory, end))), "a leaf has a wrong end");
        return sum;
    }

    private int form() {
        return kind == TreeKind.HASH ? FieldLayout.FIELD : kind == TreeKind.SET ? FieldLayout.MEMBER : FieldLayout.REFERENCE;
    }

    private long next(long at, long end) {
        return switch (kind) {
            case SET, HASH, MEMBERS -> at + FieldLayout.entryBytes(FieldLayout.header(memory, at, form()), form());
            case SORTED_SET, EXPIRIES -> at + ScoreEntry.BYTES;
            case LIST -> Listpack.next(memory, at);
            case INDEXED -> Listpack.skip(memory, at, 2);
            case KEYED -> at + KeyedEntry.size(memory, at);
            case NAMES -> at + Integer.BYTES;
            case STREAM, ELEMENTS, BYTES -> end;
        };
    }

    /** Adds an element to the summary of its leaf, and returns its key. */
    private long[] read(long at, Sum sum) {
        return switch (kind) {
            case SET, HASH -> readField(at, sum);
            case SORTED_SET, EXPIRIES -> readScore(at, sum);
            case MEMBERS -> {
                long cell = Reference.read(memory, at + FieldLayout.REFERENCE);
                yield position(MemberCell.offset(memory, cell), MemberCell.length(memory, cell));
            }
            case INDEXED -> new long[] {Listpack.integer(memory, at)};
            case KEYED -> {
                int sizes = KeyedEntry.sizes(memory, at);
                yield new long[] {
                    Integer.toUnsignedLong(KeyedEntry.first(memory, at, sizes)),
                    Integer.toUnsignedLong(KeyedEntry.second(memory, at, sizes)),
                    KeyedEntry.ms(memory, at, sizes), KeyedEntry.sequence(memory, at, sizes)};
            }
            case STREAM, LIST, BYTES, ELEMENTS, NAMES -> key(at);
        };
    }

    private long[] position(long name, int length) {
        return new long[] {HashedTree.position(hash.of(memory, name, length))};
    }

    private long[] readField(long at, Sum sum) {
        FieldEntry entry = new FieldEntry(memory, form());
        entry.show(at);
        readExpiry(entry.expiryMs(), sum);
        return position(entry.fieldOffset(), entry.fieldLength());
    }

    private long[] readScore(long at, Sum sum) {
        double score = ScoreEntry.score(memory, at);
        long cell = ScoreEntry.cell(memory, at);
        if (kind == TreeKind.SORTED_SET) {
            require(score == MemberCell.score(memory, cell), "a member has two scores");
            readExpiry(MemberCell.expiryMs(memory, cell), sum);
        } else {
            require((long) score == MemberCell.expiryMs(memory, cell), "a member has two expiries");
        }
        require(sum.elements == 0 || sum.highest <= score, "the scores of a leaf are not in order");
        sum.addScores(1, score, score);
        return scoreKey(score);
    }

    private void readExpiry(long expiryMs, Sum sum) {
        if (expiryMs != ValueHead.NO_EXPIRY) {
            require(head.earliestExpiryMs() != ValueHead.NO_EXPIRY && head.earliestExpiryMs() <= expiryMs, "the head hides an expiry");
            sum.earliestSeconds = Math.min(sum.earliestSeconds, expiryMs / 1000);
            expiring++;
        }
    }
}
