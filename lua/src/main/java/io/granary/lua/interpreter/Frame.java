package io.granary.lua.interpreter;

import io.granary.lua.Activation;
import io.granary.lua.LuaError;
import io.granary.lua.LuaFunction;
import io.granary.lua.LuaString;
import io.granary.lua.Results;
import io.granary.lua.VariableName;

/** A running call of a Lua function. */
final class Frame extends Activation {

    final Closure closure;

    /** The local variables, each a value, a {@link Cell} or a {@link Counter}. */
    final Object[] slots;

    /** The arguments beyond the parameters. */
    Object[] varargs = Results.none();

    /**
     * A second result of nodes: the return value of a function, or the value that {@link ExpressionNode#number} has found
     * instead of a number.
     */
    Object value;

    private Site site;
    private int lostCallers;

    /** The number in a variable of a loop or a sum. It saves an object for each change, and never leaves its slot. */
    private static final class Counter {
        double number;
    }

    Frame(Activation caller, Closure closure) {
        super(caller, closure.code.levels());
        this.closure = closure;
        this.slots = new Object[closure.code.slots()];
    }

    /** Records the running operation. This is necessary before the operation fails or calls a function. */
    Frame at(Site operation) {
        site = operation;
        return this;
    }

    /** Adds to the number of calls that this one has replaced. */
    void replace(Frame previous) {
        lostCallers = previous.lostCallers + 1;
    }

    @Override
    public LuaFunction function() {
        return closure;
    }

    @Override
    public String source() {
        return closure.code.chunkName();
    }

    @Override
    public int line() {
        return site == null ? closure.code.line() : site.line();
    }

    @Override
    public int lostCallers() {
        return lostCallers;
    }

    @Override
    public VariableName calledName() {
        return site == null ? null : site.called();
    }

    /**
     * Converts a value into an operand for an operation on numbers. If it is not a number, returns NaN and stores the value in
     * {@link #value}.
     */
    double toNumber(Object result) {
        if (result instanceof Double number) {
            double exact = number;
            if (!Double.isNaN(exact)) {
                return exact;
            }
        }
        value = result;
        return Double.NaN;
    }

    /** The value of a local variable that no inner function uses. */
    Object local(int slot) {
        Object held = slots[slot];
        return held instanceof Counter counter ? (Object) counter.number : held;
    }

    /** As {@link #toNumber}, for such a variable. */
    double localNumber(int slot) {
        Object held = slots[slot];
        return held instanceof Counter counter ? counter.number : toNumber(held);
    }

    /** Sets such a variable to a number that is not NaN. */
    void count(int slot, double number) {
        if (!(slots[slot] instanceof Counter)) {
            slots[slot] = new Counter();
        }
        ((Counter) slots[slot]).number = number;
    }

    /** Reverts {@link #toNumber}. */
    Object toObject(double number) {
        return Double.isNaN(number) ? value : (Object) number;
    }

    void requireStack() {
        if (isTooDeep()) {
            throw stackOverflow();
        }
    }

    LuaError stackOverflow() {
        return caller.raise(LuaString.of(caller.where() + "stack overflow"));
    }
}
