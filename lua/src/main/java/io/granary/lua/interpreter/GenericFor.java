package io.granary.lua.interpreter;

import io.granary.lua.JavaFunction;
import io.granary.lua.LuaError;
import io.granary.lua.LuaFunction;
import io.granary.lua.LuaTable;
import io.granary.lua.MetamethodCall;
import io.granary.lua.Operations;
import io.granary.lua.Results;
import io.granary.lua.VariableName;

/**
 * {@code for a, b in iterator, state, control do}. Loops over {@code pairs} and {@code ipairs} walk through the table without
 * calling the iterator.
 */
final class GenericFor extends StatementSite {

    private final int[] slots;
    private final boolean[] captured;
    private final ListNode values;
    private final StatementNode body;

    GenericFor(int[] slots, boolean[] captured, ListNode values, StatementNode body, int line) {
        super(line);
        this.slots = slots;
        this.captured = captured;
        this.values = values;
        this.body = body;
    }

    @Override
    int execute(Frame frame) {
        Object[] start = values.evaluateExactly(frame, 3);
        int outcome;
        if (start[0] instanceof JavaFunction iterator && start[1] instanceof LuaTable table) {
            outcome = switch (iterator.walk()) {
                case ENTRIES -> walkEntries(frame, table, start[2]);
                case LIST -> start[2] instanceof Double first ? walkList(frame, table, first) : callIterator(frame, start);
                case NONE -> callIterator(frame, start);
            };
        } else {
            outcome = callIterator(frame, start);
        }
        return outcome == BREAK ? NORMAL : outcome;
    }

    private int walkEntries(Frame frame, LuaTable table, Object start) {
        int position = start == null ? -1 : table.find(start);
        if (start != null && position < 0) {
            throw invalidKey();
        }
        while (true) {
            position = table.after(position);
            if (position < 0) {
                return NORMAL;
            }
            Object key = table.keyAt(position);
            int outcome = runBody(frame, key, table.valueAt(position));
            if (outcome != NORMAL) {
                return outcome;
            }
            position = table.findAgain(key, position);
            if (position < 0) {
                throw invalidKey();
            }
        }
    }

    private static LuaError invalidKey() {
        return new LuaError("invalid key to 'next'");
    }

    private int walkList(Frame frame, LuaTable table, double start) {
        int index = (int) start;
        while (true) {
            index++;
            Object value = table.getIndex(index);
            if (value == null) {
                return NORMAL;
            }
            int outcome = runBody(frame, (double) index, value);
            if (outcome != NORMAL) {
                return outcome;
            }
        }
    }

    private int runBody(Frame frame, Object first, Object second) {
        set(frame, 0, first);
        if (slots.length > 1) {
            set(frame, 1, second);
            for (int i = 2; i < slots.length; i++) {
                set(frame, i, null);
            }
        }
        frame.state.work(1);
        return body.execute(frame);
    }

    private void set(Frame frame, int variable, Object value) {
        frame.slots[slots[variable]] = captured[variable] ? new Cell(value) : value;
    }

    private int callIterator(Frame frame, Object[] start) {
        Object iterator = start[0];
        Object control = start[2];
        while (true) {
            Object results = iterator instanceof LuaFunction function
                    ? function.call(new MetamethodCall(frame.at(this)), start[1], control)
                    : Operations.call(frame.at(this), null, iterator, new Object[] {start[1], control});
            control = Results.first(results);
            if (control == null) {
                return NORMAL;
            }
            Object[] all = results instanceof Object[] several ? several : null;
            set(frame, 0, control);
            for (int i = 1; i < slots.length; i++) {
                set(frame, i, all != null && i < all.length ? all[i] : null);
            }
            frame.at(this).state.work(1);
            int outcome = body.execute(frame);
            if (outcome != NORMAL) {
                return outcome;
            }
        }
    }

    /** The name of the variable in which Lua stores the iterator. */
    @Override
    public VariableName called() {
        return new VariableName("local", "(for generator)");
    }
}
