package io.granary.lua.interpreter;

import io.granary.lua.Operations;

/** Loops with a condition or a counter. Each loop records its line before it counts steps, because the host may end the script there. */
final class LoopNodes {

    private LoopNodes() {}

    static final class While extends StatementSite {

        private final ExpressionNode condition;
        private final StatementNode body;

        While(ExpressionNode condition, StatementNode body, int line) {
            super(line);
            this.condition = condition;
            this.body = body;
        }

        @Override
        int execute(Frame frame) {
            while (condition.test(frame)) {
                int outcome = body.execute(frame);
                if (outcome != NORMAL) {
                    return outcome == BREAK ? NORMAL : outcome;
                }
                frame.at(this).state.work(1);
            }
            return NORMAL;
        }
    }

    static final class Repeat extends StatementSite {

        private final StatementNode body;
        private final ExpressionNode condition;

        Repeat(StatementNode body, ExpressionNode condition, int line) {
            super(line);
            this.body = body;
            this.condition = condition;
        }

        @Override
        int execute(Frame frame) {
            do {
                int outcome = body.execute(frame);
                if (outcome != NORMAL) {
                    return outcome == BREAK ? NORMAL : outcome;
                }
                frame.at(this).state.work(1);
            } while (!condition.test(frame));
            return NORMAL;
        }
    }

    static final class NumericFor extends StatementSite {

        /** The number of iterations that are counted together. */
        private static final int ROUNDS_PER_COUNT = 16;

        private final int slot;
        private final boolean captured;
        private final ExpressionNode start;
        private final ExpressionNode limit;
        private final ExpressionNode step;
        private final StatementNode body;

        NumericFor(int slot, boolean captured, ExpressionNode start, ExpressionNode limit, ExpressionNode step,
                StatementNode body, int line) {
            super(line);
            this.slot = slot;
            this.captured = captured;
            this.start = start;
            this.limit = limit;
            this.step = step;
            this.body = body;
        }

        @Override
        int execute(Frame frame) {
            Object first = start.value(frame);
            Object last = limit.value(frame);
            Object increment = step.value(frame);
            double from = toNumber(frame, first, "initial value");
            double to = toNumber(frame, last, "limit");
            double by = toNumber(frame, increment, "step");
            // Like Lua, this subtracts the step once, and then adds it before each iteration. The rounding errors are therefore
            // the same.
            return run(frame, from - by + by, to, by);
        }

        private int run(Frame frame, double from, double to, double by) {
            frame.state.work(1);
            int rounds = 0;
            for (double index = from; by > 0 ? index <= to : to <= index; index += by) {
                if (captured) {
                    frame.slots[slot] = new Cell(index);
                } else {
                    frame.count(slot, index);
                }
                int outcome = body.execute(frame);
                if (outcome != NORMAL) {
                    return outcome == BREAK ? NORMAL : outcome;
                }
                rounds++;
                if (rounds == ROUNDS_PER_COUNT) {
                    frame.at(this).state.work(rounds);
                    rounds = 0;
                }
            }
            return NORMAL;
        }

        private double toNumber(Frame frame, Object value, String what) {
            Double number = Operations.toNumber(value);
            if (number == null) {
                throw frame.at(this).fail("'for' " + what + " must be a number");
            }
            return number;
        }
    }
}
