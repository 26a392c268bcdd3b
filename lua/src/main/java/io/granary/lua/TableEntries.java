package io.granary.lua;

import java.util.Arrays;

/**
 * The entries of a table, in exactly the same layout as in ltable.c of Lua 5.1. Scripts can observe this layout, because it
 * determines the order of {@code pairs} and the length of a table with holes.
 *
 * <p>Values of the keys 1 to n are in an array part. All other entries are nodes of a hash part, whose size is a power of two.
 * A node is free, used, or dead: a dead one has a key without a value. Each key has a main position. If the main position of a
 * new key is used, the last free node is taken. The new key gets this node if the old key is in its own main position.
 * Otherwise, the old key moves to it. Nodes with the same main position are chained. When no node is free, both parts get new
 * sizes. The array part gets the largest n for which more than half of it would be used, and the hash part gets room for all
 * other entries.
 *
 * <p>Entries have positions: first those of the array part, then those of the nodes. Walks and the interpreter use them.
 */
abstract class TableEntries extends LuaObject {

    private static final int HASH_SIZE_LOG2_MAX = 26;
    private static final Object[] NO_VALUES = {};

    /** The hash part of a table without any: a single node that is never written to. */
    private static final Object[] NO_NODES = {null, null};
    private static final int[] NO_CHAIN = {0};

    /** The size in bytes of an entry in each part, for the memory limit. */
    private static final int ARRAY_ENTRY_BYTES = 4;
    private static final int NODE_BYTES = 12;

    private final LuaState state;
    Object[] array;

    /** The keys and values of the nodes, alternating. */
    Object[] nodes;

    /** For each node, the next node of its chain plus 1, or 0 at the end of the chain. */
    int[] chain;

    /** All free nodes are before this position. */
    private int lastFree;

    /** If this table is a metatable: the bits of the events that certainly have no metamethod. */
    int missing;

    /**
     * @param state the engine that limits the memory of the table, or null
     * @param arraySize the number of values for which the array part has room
     * @param hashSize the minimum number of entries for which the hash part has room
     */
    TableEntries(LuaState state, int arraySize, int hashSize) {
        this.state = state;
        reserve((long) arraySize * ARRAY_ENTRY_BYTES);
        array = arraySize == 0 ? NO_VALUES : new Object[arraySize];
        newNodes(hashSize);
    }

    private void reserve(long bytes) {
        if (state != null) {
            state.reserve(bytes);
        }
    }

    final boolean hasNodes() {
        return nodes != NO_NODES;
    }

    // ---- reading

    public Object getNumber(double key) {
        int index = (int) key;
        return index == key ? getIndex(index) : valueOrNull(findNumber(key));
    }

    public Object getIndex(int key) {
        Object[] values = array;
        int index = key - 1;
        return index >= 0 && index < values.length ? values[index] : valueOrNull(findNumber(key));
    }

    public Object get(LuaString key) {
        Object[] entries = nodes;
        int[] links = chain;
        int node = key.hashCode() & (links.length - 1);
        while (true) {
            Object candidate = entries[node << 1];
            if (candidate == key || (candidate instanceof LuaString string && string.equals(key))) {
                return entries[(node << 1) + 1];
            }
            int next = links[node];
            if (next == 0) {
                return null;
            }
            node = next - 1;
        }
    }

    final Object valueOrNull(int node) {
        return node < 0 ? null : nodes[(node << 1) + 1];
    }

    // ---- entries by position

    /**
     * The position of a key's entry. If there is no entry, this method creates one with the value nil, which may change the
     * sizes of both parts.
     */
    public int positionFor(Object key) {
        int found = find(key);
        if (found >= 0) {
            return found;
        }
        if (key == null) {
            throw new LuaError("table index is nil");
        }
        if (key instanceof Double number && number.isNaN()) {
            throw new LuaError("table index is NaN");
        }
        return insert(key);
    }

    /** The position of a key's entry, or -1. */
    public int find(Object key) {
        if (key instanceof Double number) {
            double value = number;
            int index = (int) value - 1;
            if (index >= 0 && index < array.length && index + 1 == value) {
                return index;
            }
        }
        if (key == null) {
            return -1;
        }
        int node = findNode(key, mainPosition(key));
        return node < 0 ? -1 : array.length + node;
    }

    /** Changes the value at a position from {@link #positionFor}. The table must not have been written to since. */
    public void setValueAt(int position, Object value) {
        missing = 0;
        int size = array.length;
        if (position < size) {
            array[position] = value;
        } else {
            nodes[((position - size) << 1) + 1] = value;
        }
    }

    /** Makes room for this many values in the array part, for a constructor that will write them. */
    public void growArray(int size) {
        if (size > array.length) {
            resize(size, nodes == NO_NODES ? 0 : chain.length);
        }
    }

    // ---- the hash part

    final int mainPosition(Object key) {
        int size = chain.length;
        if (key instanceof LuaString string) {
            return string.hashCode() & (size - 1);
        }
        if (key instanceof Double number) {
            return mainPosition(number.doubleValue());
        }
        if (key instanceof Boolean truth) {
            return (truth ? 1 : 0) & (size - 1);
        }
        int address = key instanceof LightUserdata userdata ? (int) userdata.address() : System.identityHashCode(key);
        return Integer.remainderUnsigned(address, (size - 1) | 1);
    }

    private int mainPosition(double key) {
        if (key == 0) {
            return 0;
        }
        long bits = Double.doubleToRawLongBits(key);
        return Integer.remainderUnsigned((int) bits + (int) (bits >>> 32), (chain.length - 1) | 1);
    }

    final int findNumber(double key) {
        int node = mainPosition(key);
        while (true) {
            if (nodes[node << 1] instanceof Double candidate && candidate == key) {
                return node;
            }
            int next = chain[node];
            if (next == 0) {
                return -1;
            }
            node = next - 1;
        }
    }

    final int findNode(Object key, int mainPosition) {
        int node = mainPosition;
        while (true) {
            if (LuaTable.rawEquals(nodes[node << 1], key)) {
                return node;
            }
            int next = chain[node];
            if (next == 0) {
                return -1;
            }
            node = next - 1;
        }
    }

    /** Creates an entry for a key that has none, and returns its position. */
    final int insert(Object key) {
        int node = mainPosition(key);
        if (nodes == NO_NODES || nodes[(node << 1) + 1] != null) {
            int free = takeFreeNode();
            if (free < 0) {
                rehash(key);
                return positionFor(key);
            }
            int owner = mainPosition(nodes[node << 1]);
            if (owner == node) {
                chain[free] = chain[node];
                chain[node] = free + 1;
                node = free;
            } else {
                moveNode(owner, node, free);
            }
        }
        nodes[node << 1] = key;
        return array.length + node;
    }

    /** Moves a node away from the main position of another key. The chain of the node begins at its own main position. */
    private void moveNode(int chainStart, int node, int free) {
        int previous = chainStart;
        while (chain[previous] != node + 1) {
            previous = chain[previous] - 1;
        }
        chain[previous] = free + 1;
        nodes[free << 1] = nodes[node << 1];
        nodes[(free << 1) + 1] = nodes[(node << 1) + 1];
        chain[free] = chain[node];
        chain[node] = 0;
        nodes[(node << 1) + 1] = null;
    }

    private int takeFreeNode() {
        while (lastFree > 0) {
            lastFree--;
            if (nodes[lastFree << 1] == null) {
                return lastFree;
            }
        }
        return -1;
    }

    private void newNodes(int size) {
        if (size == 0) {
            nodes = NO_NODES;
            chain = NO_CHAIN;
            lastFree = 0;
            return;
        }
        int logarithm = IndexCounts.slice(size);
        if (logarithm > HASH_SIZE_LOG2_MAX) {
            throw new LuaError("table overflow");
        }
        int rounded = 1 << logarithm;
        reserve((long) rounded * NODE_BYTES);
        nodes = new Object[rounded * 2];
        chain = new int[rounded];
        lastFree = rounded;
    }

    // ---- new sizes

    private void rehash(Object extraKey) {
        IndexCounts indexes = new IndexCounts();
        int total = indexes.addArray(array) + 1;
        for (int at = 0; at < nodes.length; at += 2) {
            if (nodes[at + 1] != null) {
                indexes.add(nodes[at]);
                total++;
            }
        }
        indexes.add(extraKey);
        int size = indexes.bestArraySize();
        resize(size, total - indexes.upTo(size));
    }

    private void resize(int arraySize, int hashSize) {
        Object[] oldNodes = nodes;
        Object[] oldArray = array;
        Object[] newArray = oldArray;
        if (arraySize != oldArray.length) {
            reserve((long) arraySize * ARRAY_ENTRY_BYTES);
            newArray = Arrays.copyOf(oldArray, arraySize);
        }
        // The host may refuse the nodes. Then the table must stay as it is.
        newNodes(hashSize);
        array = newArray;
        for (int index = arraySize; index < oldArray.length; index++) {
            if (oldArray[index] != null) {
                setValueAt(positionFor((double) (index + 1)), oldArray[index]);
            }
        }
        for (int at = oldNodes.length - 2; at >= 0; at -= 2) {
            if (oldNodes[at + 1] != null) {
                setValueAt(positionFor(oldNodes[at]), oldNodes[at + 1]);
            }
        }
    }
}
