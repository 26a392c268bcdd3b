package io.granary.lua;

/**
 * The services that the interpreter needs from the program that runs it. If one of them throws an exception other than {@link
 * LuaError}, the script ends. {@code pcall} does not catch such an exception.
 */
public interface LuaHost {

    /** The number of bytes that a script may allocate between two calls of {@link #check}. */
    int BYTES_PER_CHECK = 250_000;

    /**
     * Called about every 10,000 steps of a script, and after every {@value #BYTES_PER_CHECK} bytes that it allocates. Throws a {@link
     * LuaTermination} to end the script, or a {@link LuaError} if it has too much memory.
     */
    void check();

    /** Called before a large allocation, which is complete before the next call of the host. Throws a {@link LuaError} to refuse it. */
    void reserve(long bytes);

    /** The processor time in seconds so far, for {@code os.clock}. */
    double processorSeconds();
}
