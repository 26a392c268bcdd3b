package io.granary.lua.interpreter;

import io.granary.lua.LuaFunction;
import io.granary.lua.LuaString;
import io.granary.lua.LuaTable;
import io.granary.lua.Operations;
import io.granary.lua.Results;
import io.granary.lua.VariableName;

/** A method call {@code object:name(...)}. The object is passed as the first argument. */
final class MethodCallNode extends ExpressionSite {

    private final ExpressionNode object;
    private final LuaString name;
    private final ListNode arguments;

    /** The argument, if there is exactly one value. */
    private final ExpressionNode single;

    /** The operation that finds the method. An error there may have another line than an error of the call. */
    private final Site lookup;

    MethodCallNode(ExpressionNode object, LuaString name, ExpressionNode[] arguments, int nameLine, int line) {
        super(line);
        this.object = object;
        this.name = name;
        this.arguments = new ListNode(arguments);
        this.single = arguments.length == 1 && !arguments[0].isOpen() ? arguments[0] : null;
        this.lookup = () -> nameLine;
    }

    @Override
    Object evaluate(Frame frame) {
        return Results.first(evaluateAll(frame));
    }

    @Override
    Object evaluateAll(Frame frame) {
        Object self = self(frame);
        Object method = method(frame, self);
        if (single != null && method instanceof LuaFunction target) {
            Object argument = single.value(frame);
            return target.call(frame.at(this), self, argument);
        }
        return callWithList(frame, method, arguments(frame, self));
    }

    private Object callWithList(Frame frame, Object method, Object[] values) {
        return method instanceof LuaFunction target ? target.call(frame.at(this), values)
                : Operations.call(frame.at(this), called(), method, values);
    }

    Object self(Frame frame) {
        return object.value(frame);
    }

    Object method(Frame frame, Object self) {
        if (self instanceof LuaTable table) {
            Object method = table.get(name);
            if (method != null) {
                return method;
            }
        }
        return Operations.index(frame.at(lookup), object.name(), self, name);
    }

    /** All arguments, with the object in front. */
    Object[] arguments(Frame frame, Object self) {
        return arguments.evaluateAfter(frame, self);
    }

    @Override
    boolean isOpen() {
        return true;
    }

    @Override
    public VariableName called() {
        return new VariableName("method", name.toString());
    }
}
