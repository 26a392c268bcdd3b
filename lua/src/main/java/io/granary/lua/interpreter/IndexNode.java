package io.granary.lua.interpreter;

import io.granary.lua.LuaString;
import io.granary.lua.LuaTable;
import io.granary.lua.Operations;
import io.granary.lua.VariableName;

/** Reads a field of a table: {@code object[key]}. */
class IndexNode extends ExpressionSite {

    private static final String UNKNOWN = "?";

    final ExpressionNode object;
    private final ExpressionNode key;

    IndexNode(ExpressionNode object, ExpressionNode key, int line) {
        super(line);
        this.object = object;
        this.key = key;
    }

    @Override
    Object evaluate(Frame frame) {
        Object from = object.value(frame);
        double index = key.number(frame);
        if (Double.isNaN(index)) {
            return get(frame, from, frame.value);
        }
        if (from instanceof LuaTable table) {
            Object value = table.getNumber(index);
            if (value != null || table.metatable() == null) {
                return value;
            }
        }
        return Operations.index(frame.at(this), object.name(), from, index);
    }

    final Object get(Frame frame, Object from, Object field) {
        if (from instanceof LuaTable table) {
            Object value = table.get(field);
            if (value != null || table.metatable() == null) {
                return value;
            }
        }
        return Operations.index(frame.at(this), object.name(), from, field);
    }

    @Override
    VariableName name() {
        return new VariableName("field", UNKNOWN);
    }

    /** Reads a field with a constant name: {@code object.name}. */
    static final class Named extends IndexNode {

        private final LuaString name;

        Named(ExpressionNode object, LuaString name, int line) {
            super(object, null, line);
            this.name = name;
        }

        @Override
        Object evaluate(Frame frame) {
            Object from = object.value(frame);
            if (from instanceof LuaTable table) {
                Object value = table.get(name);
                if (value != null || table.metatable() == null) {
                    return value;
                }
            }
            return Operations.index(frame.at(this), object.name(), from, name);
        }

        @Override
        VariableName name() {
            return new VariableName("field", name.upToZero());
        }
    }
}
