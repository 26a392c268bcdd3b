package io.granary.lua.interpreter;

import io.granary.lua.LuaTable;
import io.granary.lua.Operations;
import io.granary.lua.Results;

/**
 * A table constructor. The length of the table and the order of its entries depend on the initial sizes and on the order of the
 * assignments. So both are the same as in Lua 5.1.
 */
final class TableNode extends ExpressionNode {

    /** The number of list elements that are stored together, after all fields between them. */
    private static final int BATCH = 50;

    private final ExpressionNode[] keys;
    private final ExpressionNode[] values;
    private final Site[] sites;
    private final int arraySize;
    private final int hashSize;

    /**
     * @param keys null for each element of the list part
     * @param sites the operations to which an error belongs if a field cannot be stored
     */
    TableNode(ExpressionNode[] keys, ExpressionNode[] values, Site[] sites) {
        this.keys = keys;
        this.values = values;
        this.sites = sites;
        int named = 0;
        for (ExpressionNode key : keys) {
            named += key == null ? 0 : 1;
        }
        boolean endsOpen = keys.length > 0 && keys[keys.length - 1] == null && values[keys.length - 1].isOpen();
        this.arraySize = roundUp(keys.length - named - (endsOpen ? 1 : 0));
        this.hashSize = roundUp(named);
    }

    /** Rounds a size up as Lua does, which stores a size in one byte with three bits of precision. */
    private static int roundUp(int size) {
        int exponent = 0;
        int mantissa = size;
        while (mantissa >= 16) {
            mantissa = (mantissa + 1) >> 1;
            exponent++;
        }
        return mantissa << exponent;
    }

    @Override
    Object evaluate(Frame frame) {
        LuaTable table = new LuaTable(frame.state, arraySize, hashSize);
        if (keys.length > 0) {
            fill(frame, table);
        }
        return table;
    }

    private void fill(Frame frame, LuaTable table) {
        Object[] batch = new Object[Math.min(BATCH, keys.length)];
        int pending = 0;
        int stored = 0;
        for (int i = 0; i < keys.length; i++) {
            if (pending == BATCH) {
                store(table, stored, batch, pending);
                stored += pending;
                pending = 0;
            }
            if (keys[i] != null) {
                setField(frame, table, i);
            } else if (i == keys.length - 1 && values[i].isOpen()) {
                Object[] last = Results.toArray(values[i].evaluateAll(frame));
                table.growArray(stored + pending + last.length);
                store(table, stored + pending, last, last.length);
            } else {
                batch[pending++] = values[i].value(frame);
            }
        }
        store(table, stored, batch, pending);
    }

    private void setField(Frame frame, LuaTable table, int index) {
        Object key = keys[index].value(frame);
        Object value = values[index].value(frame);
        Operations.setIndex(frame.at(sites[index]), null, table, key, value);
    }

    private static void store(LuaTable table, int offset, Object[] source, int count) {
        for (int i = 0; i < count; i++) {
            table.setIndex(offset + i + 1, source[i]);
        }
    }
}
