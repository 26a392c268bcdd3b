package io.granary.lua;

import java.util.Locale;

/** A coroutine: a function that {@code yield} suspends and {@code resume} continues. */
public final class Coroutine extends LuaObject {

    /** What the stack of a suspended coroutine usually takes in the heap. */
    private static final int STACK_BYTES = 2048;

    private final LuaFunction function;
    private final Continuation continuation;
    private Status status = Status.SUSPENDED;

    /** The function that has resumed this coroutine, and the coroutine to which this function belongs, if any. */
    private Activation resumer;
    private Coroutine outer;

    /** The outermost call in this coroutine. */
    private Call base;

    /** The arguments and results that {@code resume} and {@code yield} exchange. */
    private Object[] values;
    private Throwable failure;

    public Coroutine(LuaState state, LuaFunction function) {
        state.reserve(STACK_BYTES);
        this.function = function;
        this.continuation = new Continuation(state.coroutineScope(), this::runBody);
    }

    /** The state of a coroutine, with the names of {@code coroutine.status}. */
    public enum Status {
        RUNNING, SUSPENDED, NORMAL, DEAD;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public Status status() {
        return status;
    }

    /**
     * Runs the function until it yields or ends.
     *
     * @return the yielded or returned values
     * @throws LuaError if the function has raised an error
     */
    public Object[] resume(Call call, Object[] arguments) {
        if (call.caller.javaCalls() >= Activation.JAVA_CALLS_MAX) {
            throw call.fail("C stack overflow");
        }
        outer = call.state.coroutine();
        resumer = call;
        values = arguments;
        status = Status.RUNNING;
        if (outer != null) {
            outer.status = Status.NORMAL;
        }
        call.state.setCoroutine(this);
        continuation.run();
        call.state.setCoroutine(outer);
        if (outer != null) {
            outer.status = Status.RUNNING;
        }
        status = continuation.isDone() ? Status.DEAD : Status.SUSPENDED;
        rethrowFailure();
        return values;
    }

    private void rethrowFailure() {
        switch (failure) {
            case null -> { }
            case RuntimeException exception -> throw exception;
            case Error error -> throw error;
            default -> throw new IllegalStateException(failure);
        }
    }

    private void runBody() {
        base = new Call(resumer, function);
        try {
            values = Results.toArray(function.call(base, values));
        } catch (StackOverflowError error) {
            failure = new LuaError("stack overflow");
        } catch (RuntimeException | Error error) {
            failure = error;
        }
    }

    /** Suspends the running coroutine. Returns the arguments of the next {@code resume}. */
    public static Object[] suspend(Call call) {
        Coroutine running = call.state.coroutine();
        if (running == null || call.caller.javaCalls() != running.base.javaCalls()) {
            throw call.fail("attempt to yield across metamethod/C-call boundary");
        }
        running.values = call.arguments();
        Continuation.suspend(call.state.coroutineScope());
        return running.values;
    }
}
