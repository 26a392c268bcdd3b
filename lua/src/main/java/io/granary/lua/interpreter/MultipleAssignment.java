package io.granary.lua.interpreter;

import io.granary.lua.LuaString;
import io.granary.lua.Operations;

/**
 * {@code a, b.c = x, y}. The tables and keys are evaluated first, then the values. The values are assigned from the last to the
 * first.
 */
final class MultipleAssignment extends StatementSite {

    private final Target[] targets;
    private final ListNode values;

    MultipleAssignment(Target[] targets, ListNode values, int line) {
        super(line);
        this.targets = targets;
        this.values = values;
    }

    /** A variable or field that gets one of the values. */
    sealed interface Target {

        record Local(int slot, boolean captured) implements Target {}

        record Outer(int index) implements Target {}

        record Global(LuaString name) implements Target {}

        record Index(ExpressionNode object, ExpressionNode key) implements Target {}
    }

    @Override
    int execute(Frame frame) {
        Object[] tables = new Object[targets.length];
        Object[] keys = new Object[targets.length];
        for (int i = 0; i < targets.length; i++) {
            if (targets[i] instanceof Target.Index index) {
                tables[i] = index.object().value(frame);
                keys[i] = index.key().value(frame);
            }
        }
        Object[] results = values.evaluateExactly(frame, targets.length);
        for (int i = targets.length - 1; i >= 0; i--) {
            switch (targets[i]) {
                case Target.Local(int slot, boolean captured) when captured -> ((Cell) frame.slots[slot]).value = results[i];
                case Target.Local local -> frame.slots[local.slot()] = results[i];
                case Target.Outer outer -> frame.closure.upvalues[outer.index()].value = results[i];
                case Target.Global global ->
                        Operations.setIndex(frame.at(this), null, frame.closure.environment(), global.name(), results[i]);
                case Target.Index index ->
                        Operations.setIndex(frame.at(this), index.object().name(), tables[i], keys[i], results[i]);
            }
        }
        return NORMAL;
    }
}
