package io.granary.lua.interpreter;

import io.granary.lua.LuaFunction;
import io.granary.lua.Operations;
import io.granary.lua.Results;

/** Blocks, conditions, and the ways out of a function. */
final class ControlNodes {

    private ControlNodes() {}

    static final class Block extends StatementNode {

        private final StatementNode[] statements;

        Block(StatementNode[] statements) {
            this.statements = statements;
        }

        @Override
        int execute(Frame frame) {
            for (StatementNode statement : statements) {
                int outcome = statement.execute(frame);
                if (outcome != NORMAL) {
                    return outcome;
                }
            }
            return NORMAL;
        }
    }

    static final class If extends StatementNode {

        private final ExpressionNode condition;
        private final StatementNode body;
        private final StatementNode otherwise;

        /** @param otherwise the {@code else} part, or null */
        If(ExpressionNode condition, StatementNode body, StatementNode otherwise) {
            this.condition = condition;
            this.body = body;
            this.otherwise = otherwise;
        }

        @Override
        int execute(Frame frame) {
            if (condition.test(frame)) {
                return body.execute(frame);
            }
            return otherwise == null ? NORMAL : otherwise.execute(frame);
        }
    }

    /** A call whose results are not used. */
    static final class CallStatement extends StatementNode {

        private final ExpressionNode call;

        CallStatement(ExpressionNode call) {
            this.call = call;
        }

        @Override
        int execute(Frame frame) {
            call.evaluateAll(frame);
            return NORMAL;
        }
    }

    static final class Break extends StatementNode {

        @Override
        int execute(Frame frame) {
            return BREAK;
        }
    }

    /** Returns one value. */
    static final class Return extends StatementNode {

        private final ExpressionNode value;

        Return(ExpressionNode value) {
            this.value = value;
        }

        @Override
        int execute(Frame frame) {
            frame.value = value.value(frame);
            return RETURN;
        }
    }

    /** Returns no value, or several values. */
    static final class ReturnList extends StatementNode {

        private final ListNode values;

        ReturnList(ListNode values) {
            this.values = values;
        }

        @Override
        int execute(Frame frame) {
            frame.value = Results.of(values.evaluate(frame));
            return RETURN;
        }
    }

    /** Ends a function with the results of a call. If the callee is a Lua function, its call replaces the present one. */
    private static int returnResults(Frame frame, Site call, Object callee, Object[] arguments) {
        if (callee instanceof Closure closure) {
            frame.value = new Closure.TailCall(closure, arguments);
            return StatementNode.REPLACE;
        }
        frame.value = callee instanceof LuaFunction function ? function.call(frame.at(call), arguments)
                : Operations.call(frame.at(call), call.called(), callee, arguments);
        return StatementNode.RETURN;
    }

    /** Returns the results of a call. */
    static final class ReturnCall extends StatementNode {

        private final CallNode call;

        ReturnCall(CallNode call) {
            this.call = call;
        }

        @Override
        int execute(Frame frame) {
            Object callee = call.function.value(frame);
            Object[] arguments = call.arguments(frame);
            return returnResults(frame, call, callee, arguments);
        }
    }

    /** Returns the results of a method call, like {@link ReturnCall}. */
    static final class ReturnMethodCall extends StatementNode {

        private final MethodCallNode call;

        ReturnMethodCall(MethodCallNode call) {
            this.call = call;
        }

        @Override
        int execute(Frame frame) {
            Object self = call.self(frame);
            Object callee = call.method(frame, self);
            Object[] arguments = call.arguments(frame, self);
            return returnResults(frame, call, callee, arguments);
        }
    }
}
