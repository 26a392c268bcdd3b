package io.granary.lua.interpreter;

import io.granary.lua.LuaFunction;
import io.granary.lua.Operations;
import io.granary.lua.Results;
import io.granary.lua.VariableName;

/** A function call. Calls with few arguments have separate classes, so that they need no array. */
abstract class CallNode extends ExpressionSite {

    final ExpressionNode function;

    CallNode(ExpressionNode function, int line) {
        super(line);
        this.function = function;
    }

    static CallNode of(ExpressionNode function, ExpressionNode[] arguments, int line) {
        if (arguments.length > 3 || (arguments.length > 0 && arguments[arguments.length - 1].isOpen())) {
            return new Many(function, new ListNode(arguments), line);
        }
        return switch (arguments.length) {
            case 0 -> new None(function, line);
            case 1 -> new One(function, arguments[0], line);
            case 2 -> new Two(function, arguments[0], arguments[1], line);
            default -> new Three(function, arguments, line);
        };
    }

    @Override
    final Object evaluate(Frame frame) {
        return Results.first(evaluateAll(frame));
    }

    @Override
    abstract Object evaluateAll(Frame frame);

    /** The arguments as an array, for a call that replaces this one. */
    abstract Object[] arguments(Frame frame);

    @Override
    final boolean isOpen() {
        return true;
    }

    @Override
    public VariableName called() {
        return function.name();
    }

    /** Calls a value that is not a function. */
    final Object callOther(Frame frame, Object callee, Object... arguments) {
        return Operations.call(frame.at(this), called(), callee, arguments);
    }

    private static final class None extends CallNode {

        None(ExpressionNode function, int line) {
            super(function, line);
        }

        @Override
        Object evaluateAll(Frame frame) {
            Object callee = function.value(frame);
            return callee instanceof LuaFunction target ? target.call(frame.at(this)) : callOther(frame, callee);
        }

        @Override
        Object[] arguments(Frame frame) {
            return Results.none();
        }
    }

    private static final class One extends CallNode {

        private final ExpressionNode argument;

        One(ExpressionNode function, ExpressionNode argument, int line) {
            super(function, line);
            this.argument = argument;
        }

        @Override
        Object evaluateAll(Frame frame) {
            Object callee = function.value(frame);
            Object first = argument.value(frame);
            return callee instanceof LuaFunction target ? target.call(frame.at(this), first)
                    : callOther(frame, callee, first);
        }

        @Override
        Object[] arguments(Frame frame) {
            return new Object[] {argument.value(frame)};
        }
    }

    private static final class Two extends CallNode {

        private final ExpressionNode first;
        private final ExpressionNode second;

        Two(ExpressionNode function, ExpressionNode first, ExpressionNode second, int line) {
            super(function, line);
            this.first = first;
            this.second = second;
        }

        @Override
        Object evaluateAll(Frame frame) {
            Object callee = function.value(frame);
            Object a = first.value(frame);
            Object b = second.value(frame);
            return callee instanceof LuaFunction target ? target.call(frame.at(this), a, b) : callOther(frame, callee, a, b);
        }

        @Override
        Object[] arguments(Frame frame) {
            return new Object[] {first.value(frame), second.value(frame)};
        }
    }

    private static final class Three extends CallNode {

        private final ExpressionNode first;
        private final ExpressionNode second;
        private final ExpressionNode third;

        Three(ExpressionNode function, ExpressionNode[] arguments, int line) {
            super(function, line);
            this.first = arguments[0];
            this.second = arguments[1];
            this.third = arguments[2];
        }

        @Override
        Object evaluateAll(Frame frame) {
            Object callee = function.value(frame);
            Object a = first.value(frame);
            Object b = second.value(frame);
            Object c = third.value(frame);
            return callee instanceof LuaFunction target ? target.call(frame.at(this), a, b, c)
                    : callOther(frame, callee, a, b, c);
        }

        @Override
        Object[] arguments(Frame frame) {
            return new Object[] {first.value(frame), second.value(frame), third.value(frame)};
        }
    }

    private static final class Many extends CallNode {

        private final ListNode list;

        Many(ExpressionNode function, ListNode list, int line) {
            super(function, line);
            this.list = list;
        }

        @Override
        Object evaluateAll(Frame frame) {
            Object callee = function.value(frame);
            Object[] values = list.evaluate(frame);
            return callee instanceof LuaFunction target ? target.call(frame.at(this), values)
                    : callOther(frame, callee, values);
        }

        @Override
        Object[] arguments(Frame frame) {
            return list.evaluate(frame);
        }
    }
}
