package io.granary.lua;

/**
 * A running call of a Lua function or a Java function. Each call knows its caller, so that errors can name the position where
 * they were raised.
 */
public abstract class Activation {

    /** The maximum number of nested calls. */
    private static final int CALLS_MAX = 20_000;

    /**
     * The maximum number of nested calls that Java code makes, for functions like {@code pcall} and for metamethods. In Redis,
     * these calls use the C stack.
     */
    static final int JAVA_CALLS_MAX = 200;

    private static final int SHORT_MESSAGE_BYTES = 256;

    /** The stack that a call of a Java function uses, as a number of nested nodes. */
    private static final int JAVA_LEVELS = 10;

    /** The amount that a call from Java code adds to {@link #depth}. The low half of {@link #depth} counts all calls. */
    private static final int JAVA_CALL = 1 << 16;

    /** The state of the engine that runs this call. */
    public final LuaState state;

    /** The calling function, or null if the host has made the call. */
    public final Activation caller;

    private final int depth;

    /** The used part of the thread's stack, as the number of nested nodes and functions. */
    private final int stackUsed;

    /** @param java whether Java code calls the functions that this one calls */
    protected Activation(LuaState state, Activation caller, boolean java) {
        this(state, caller, caller, java, JAVA_LEVELS);
    }

    /** @param levels the maximum number of nested nodes in the code that runs */
    protected Activation(Activation caller, int levels) {
        this(caller.state, caller, caller, false, levels);
    }

    /** @param below the call on whose stack this one runs; for a coroutine, this is the function that resumes it */
    Activation(LuaState state, Activation caller, Activation below, boolean java, int levels) {
        this.state = state;
        this.caller = caller;
        this.depth = (below == null ? 0 : below.depth) + (java ? JAVA_CALL + 1 : 1);
        this.stackUsed = (below == null ? 0 : below.stackUsed) + levels;
    }

    /** The number of running calls that Java code has made. */
    final int javaCalls() {
        return depth / JAVA_CALL;
    }

    /** Whether there are too many nested calls, or too little room on the stack. */
    protected final boolean isTooDeep() {
        return (depth & (JAVA_CALL - 1)) > CALLS_MAX || !state.hasStack(stackUsed);
    }

    final boolean hasStack(int levels) {
        return state.hasStack(stackUsed + levels);
    }

    protected final void requireJavaStack() {
        if (javaCalls() >= JAVA_CALLS_MAX) {
            throw fail("C stack overflow");
        }
    }

    public abstract LuaFunction function();

    /** The name of the chunk with the running code, or null for Java code. */
    public abstract String source();

    /** The running line, or -1 for Java code. */
    public abstract int line();

    /** The number of callers that this call has replaced, because they ended with {@code return f()}. */
    public int lostCallers() {
        return 0;
    }

    /** The name by which the running code calls the present function, or null. */
    public VariableName calledName() {
        return null;
    }

    /** The position as the beginning of an error message, such as {@code user_script:1: }. It is empty for Java code. */
    public final String where() {
        return line() > 0 ? ChunkName.display(source()) + ":" + line() + ": " : "";
    }

    /** An error of the code that runs, with its position in front of the message. */
    public final LuaError fail(String message) {
        return raise(LuaString.of(where() + message));
    }

    /** An error with any value, raised by the code that runs. */
    public final LuaError raise(Object value) {
        if (value instanceof LuaString message && message.length() > SHORT_MESSAGE_BYTES) {
            // pcall lets the script keep it
            state.reserve(message.length());
        }
        Activation running = line() < 0 && caller != null ? caller : this;
        return new LuaError(value, running.source(), running.line());
    }

    /**
     * The call at a level of the stack, where 0 is this one and 1 its caller.
     *
     * @return null if the stack is not that high, or if {@link #isReplaced}
     */
    public final Activation level(int level) {
        Activation at = this;
        int left = level;
        while (left > 0 && at != null) {
            left -= 1 + at.lostCallers();
            at = at.caller;
        }
        // The outermost call is that of the host.
        return left == 0 && at != null && at.caller != null ? at : null;
    }

    /** Whether the call at a level of the stack has been replaced by the one that it returned. */
    public final boolean isReplaced(int level) {
        Activation at = this;
        int left = level;
        while (left > 0 && at != null) {
            left -= 1 + at.lostCallers();
            at = at.caller;
        }
        return left < 0;
    }
}
