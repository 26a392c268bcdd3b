package io.granary.lua;

/**
 * A table. Scripts can observe the order of {@code pairs} and the length of a table with holes. Both are the same as in Lua
 * 5.1: see {@link TableEntries}.
 */
public final class LuaTable extends TableEntries {

    private LuaTable metatable;
    private boolean readOnly;

    /** A table that does not belong to a script. Its memory is not limited. */
    public LuaTable() {
        this(null, 0, 0);
    }

    /**
     * @param state the engine that limits the memory of the table, or null
     * @param arraySize the number of values for which the array part has room
     * @param hashSize the minimum number of entries for which the hash part has room
     */
    public LuaTable(LuaState state, int arraySize, int hashSize) {
        super(state, arraySize, hashSize);
    }

    // ---- reading

    /** The value of a key, or null. */
    public Object get(Object key) {
        if (key instanceof LuaString string) {
            return get(string);
        }
        if (key instanceof Double number) {
            return getNumber(number.doubleValue());
        }
        return key == null ? null : valueOrNull(findNode(key, mainPosition(key)));
    }

    public Object get(String key) {
        return get(LuaString.of(key));
    }

    /**
     * A border: an index whose value is not nil, while that of the next index is nil. A table with holes has several borders.
     * The sizes of its two parts determine which one is found.
     */
    public int length() {
        int size = array.length;
        if (size > 0 && array[size - 1] == null) {
            int low = 0;
            int high = size;
            while (high - low > 1) {
                int middle = (low + high) >>> 1;
                if (array[middle - 1] == null) {
                    high = middle;
                } else {
                    low = middle;
                }
            }
            return low;
        }
        return hasNodes() ? lengthBeyond(size) : size;
    }

    private int lengthBeyond(int size) {
        int low = size;
        int high = size + 1;
        while (getIndex(high) != null) {
            low = high;
            if (high > Integer.MAX_VALUE / 2 - 1) {
                return lengthStepByStep();
            }
            high *= 2;
        }
        while (high - low > 1) {
            int middle = (low + high) >>> 1;
            if (getIndex(middle) == null) {
                high = middle;
            } else {
                low = middle;
            }
        }
        return low;
    }

    private int lengthStepByStep() {
        int length = 0;
        while (getIndex(length + 1) != null) {
            length++;
        }
        return length;
    }

    /** Equality without metamethods. */
    public static boolean rawEquals(Object a, Object b) {
        if (a instanceof Double x) {
            return b instanceof Double y && x.doubleValue() == y.doubleValue();
        }
        return a == b || (a instanceof LuaString string && string.equals(b))
                || (a instanceof LightUserdata userdata && userdata.equals(b));
    }

    // ---- writing

    /** Sets the value of a key without metamethods, as {@code rawset} does. */
    public void set(Object key, Object value) {
        requireWritable();
        setValueAt(positionFor(key), value);
    }

    public void setIndex(int key, Object value) {
        requireWritable();
        int index = key - 1;
        if (index >= 0 && index < array.length) {
            array[index] = value;
        } else {
            int node = findNumber(key);
            setValueAt(node < 0 ? insert((double) key) : array.length + node, value);
        }
    }

    public void set(String key, Object value) {
        set(LuaString.of(key), value);
    }

    private void requireWritable() {
        if (readOnly) {
            throw new LuaError("Attempt to modify a readonly table");
        }
    }

    /**
     * Sets the value of a number key without calls of metamethods. This only succeeds if the table has no metatable, and if the
     * key already exists or fits the array part.
     *
     * @return false if nothing was changed
     */
    public boolean setIfPlain(double key, Object value) {
        Object[] values = array;
        int index = (int) key - 1;
        if (index < 0 || index >= values.length || index + 1 != key || metatable != null || readOnly) {
            return false;
        }
        values[index] = value;
        return true;
    }

    // ---- entries by position

    /**
     * The position of the next entry that has a value, or -1 at the end. An iteration begins with -1. Meanwhile, values may be
     * changed and removed, but no key may be added.
     */
    public int after(int position) {
        Object[] values = array;
        int next = position + 1;
        for (; next < values.length; next++) {
            if (values[next] != null) {
                return next;
            }
        }
        Object[] entries = nodes;
        for (int at = ((next - values.length) << 1) + 1; at < entries.length; at += 2) {
            if (entries[at] != null) {
                return (at >> 1) + values.length;
            }
        }
        return -1;
    }

    /** The position of a key that was at {@code position} before the table was changed, or -1. */
    public int findAgain(Object key, int position) {
        int size = array.length;
        boolean isThere = position < size ? key instanceof Double index && index == position + 1
                : position - size < chain.length && nodes[(position - size) << 1] == key;
        return isThere ? position : find(key);
    }

    public Object keyAt(int position) {
        int size = array.length;
        return position < size ? (Object) (double) (position + 1) : nodes[(position - size) << 1];
    }

    public Object valueAt(int position) {
        int size = array.length;
        return position < size ? array[position] : nodes[((position - size) << 1) + 1];
    }

    // ---- metatables

    /** The metatable, or null. */
    public LuaTable metatable() {
        return metatable;
    }

    public void setMetatable(LuaTable metatable) {
        requireWritable();
        this.metatable = metatable;
    }

    /** The metamethod for an event if this table is used as a metatable, or null. */
    public Object metamethod(Metamethod event) {
        if ((missing & event.bit) != 0) {
            return null;
        }
        Object method = get(event.key);
        if (method == null) {
            missing |= event.bit;
        }
        return method;
    }

    /** Whether scripts cannot write to the table. This is the case for the globals and the libraries. */
    public boolean isReadOnly() {
        return readOnly;
    }

    public void setReadOnly(boolean readOnly) {
        this.readOnly = readOnly;
    }
}
