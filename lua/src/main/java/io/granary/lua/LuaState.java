package io.granary.lua;

/** The mutable state of an engine that runs scripts: the used part of each limit, random numbers, globals, addresses. */
public final class LuaState {

    private static final int BYTES_PER_CHECK = LuaHost.BYTES_PER_CHECK;

    /** The bytes that each step counts as. With this value, a script that allocates little is checked every 10,000 steps. */
    private static final int BYTES_PER_STEP = 25;

    /** The number of nested nodes between two checks of the stack. */
    private static final int STACK_STEP = 300;

    /** The approximate size of an empty string, table or function. */
    private static final int OBJECT_BYTES = 40;

    private static final int ASK_ABOVE_BYTES = 1 << 17;

    /** The first address that {@code tostring} prints. It looks like an address in Redis. */
    private static final long FIRST_ADDRESS = 0x7f0000000000L;
    private static final int ADDRESS_STEP = 0x20;

    private final LuaHost host;
    private final ChunkLoader loader;
    private final RandomNumbers random = new RandomNumbers();
    private final Continuation.Scope coroutineScope = new Continuation.Scope("Lua coroutine");
    private int bytesLeft = BYTES_PER_CHECK;

    /** The number of nested nodes for which the stack is known to have room. */
    private int stackKnown = STACK_STEP;
    private int addresses;
    private LuaTable globals = new LuaTable();
    private LuaTable stringMetatable;
    private Coroutine coroutine;

    public LuaState(LuaHost host, ChunkLoader loader) {
        this.host = host;
        this.loader = loader;
    }

    /** Parses the text of a chunk, and returns it as a function. */
    @FunctionalInterface
    public interface ChunkLoader {

        /**
         * @param name the name of the chunk for messages: see {@link ChunkName}
         * @param levels the number of running calls of Java functions; each of them reduces the number of nested levels of
         *     syntax that the chunk may have
         * @throws LuaError with the message of a syntax error
         */
        LuaFunction load(LuaState state, LuaString text, String name, int levels);
    }

    public LuaHost host() {
        return host;
    }

    LuaFunction load(LuaString text, String name, int levels) {
        return loader.load(this, text, name, levels);
    }

    /** Calls a function for the host. {@link Results} describes the result. */
    public Object run(LuaFunction function, Object... arguments) {
        Call host = new Call(this, null, function, arguments);
        LuaTable globalsBefore = globals;
        Coroutine coroutineBefore = coroutine;
        stackKnown = STACK_STEP;
        try {
            return function.call(host, arguments);
        } catch (StackOverflowError error) {
            throw host.fail("stack overflow");
        } finally {
            // The script may have changed the globals with setfenv(0, ...), or may have ended inside of a coroutine.
            globals = globalsBefore;
            coroutine = coroutineBefore;
        }
    }

    /** Counts steps of work. Long loops in Java should count about one step for 100 ns. */
    public void work(int steps) {
        bytesLeft -= Math.min(steps, BYTES_PER_CHECK / BYTES_PER_STEP) * BYTES_PER_STEP;
        if (bytesLeft < 0) {
            check();
        }
    }

    private void check() {
        bytesLeft = BYTES_PER_CHECK;
        // The size of stack frames changes when the JIT compiler compiles code, so the stack is checked again.
        stackKnown = STACK_STEP;
        host.check();
    }

    /** Whether the stack has room for a number of nested nodes, and for the functions that they may call. */
    boolean hasStack(int nodes) {
        return nodes < stackKnown || lookAtStack(nodes);
    }

    private boolean lookAtStack(int nodes) {
        if (!StackSpace.isLeftFor(nodes - stackKnown)) {
            return false;
        }
        stackKnown = nodes + STACK_STEP;
        return true;
    }

    /** Must be called before the creation of an object that a script can keep. {@code bytes} is the size of its content. */
    public void reserve(long bytes) {
        bytesLeft -= OBJECT_BYTES + (int) Math.min(bytes, BYTES_PER_CHECK);
        if (bytesLeft < 0) {
            check();
        }
        if (bytes > ASK_ABOVE_BYTES) {
            host.reserve(bytes);
        }
    }

    /** The globals for chunks that a running script loads: {@code getfenv(0)}. */
    public LuaTable globals() {
        return globals;
    }

    public void setGlobals(LuaTable globals) {
        this.globals = globals;
    }

    public void setStringMetatable(LuaTable metatable) {
        stringMetatable = metatable;
    }

    /** The running coroutine, or null outside of coroutines. */
    public Coroutine coroutine() {
        return coroutine;
    }

    Continuation.Scope coroutineScope() {
        return coroutineScope;
    }

    void setCoroutine(Coroutine running) {
        coroutine = running;
    }

    public RandomNumbers random() {
        return random;
    }

    /** A number that identifies an object among all objects of this engine. */
    public long addressOf(LuaObject object) {
        if (object.address == 0) {
            object.address = ++addresses;
        }
        return FIRST_ADDRESS + (long) object.address * ADDRESS_STEP;
    }

    /** The text of a value, as {@code tostring} returns it for a value without the metamethod {@code __tostring}. */
    public LuaString text(Object value) {
        return switch (value) {
            case LuaString text -> text;
            case Double number -> NumberText.of(number);
            case null -> LuaType.NIL.text();
            case Boolean truth -> LuaString.of(truth.toString());
            case LightUserdata(long address) ->
                    LuaString.of("userdata: " + (address == 0 ? "(nil)" : "0x" + Long.toHexString(address)));
            case LuaObject object -> LuaString.of(LuaType.of(object) + ": 0x" + Long.toHexString(addressOf(object)));
            default -> throw new IllegalArgumentException("not a Lua value: " + value.getClass());
        };
    }

    /** The metatable of a value, or null. */
    public LuaTable metatable(Object value) {
        if (value instanceof LuaTable table) {
            return table.metatable();
        }
        if (value instanceof LuaString) {
            return stringMetatable;
        }
        return value instanceof LuaUserdata userdata ? userdata.metatable() : null;
    }

    /** The metamethod of a value for an event, or null. */
    public Object metamethod(Object value, Metamethod event) {
        LuaTable metatable = metatable(value);
        return metatable == null ? null : metatable.metamethod(event);
    }
}
