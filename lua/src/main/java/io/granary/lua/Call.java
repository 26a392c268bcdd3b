package io.granary.lua;

/**
 * A running call of a function written in Java: its arguments, numbered from 1, the checks that Lua's own libraries make of
 * them, and the services that the function may use. Numbers are accepted as strings, and strings that contain numbers are
 * accepted as numbers.
 */
public final class Call extends Activation {

    /** The maximum number of values, arguments included, that a call of a library function can have on the stack of Lua. */
    public static final int VALUES_MAX = 8000;

    private final LuaFunction function;
    private final Object[] arguments;

    Call(LuaState state, Activation caller, LuaFunction function, Object[] arguments) {
        super(state, caller, true);
        this.function = function;
        this.arguments = arguments;
    }

    /** The outermost call of a coroutine. */
    Call(Activation resumer, LuaFunction function) {
        super(resumer.state, null, resumer, false, 0);
        this.function = function;
        this.arguments = Results.none();
    }

    @Override
    public LuaFunction function() {
        return function;
    }

    @Override
    public String source() {
        return null;
    }

    @Override
    public int line() {
        return -1;
    }

    // ---- arguments

    /** The number of arguments. */
    public int count() {
        return arguments.length;
    }

    /** All arguments. The function may change the array. */
    public Object[] arguments() {
        return arguments;
    }

    /** An argument, or nil if it is missing. */
    public Object get(int number) {
        return number <= arguments.length ? arguments[number - 1] : null;
    }

    /** Whether an argument is missing or nil. */
    public boolean isNil(int number) {
        return get(number) == null;
    }

    /** An argument that must exist but may be nil. */
    public Object any(int number) {
        if (number > arguments.length) {
            throw badArgument(number, "value expected");
        }
        return arguments[number - 1];
    }

    public LuaTable table(int number) {
        if (get(number) instanceof LuaTable table) {
            return table;
        }
        throw badType(number, LuaType.TABLE.toString());
    }

    public LuaFunction function(int number) {
        if (get(number) instanceof LuaFunction expected) {
            return expected;
        }
        throw badType(number, LuaType.FUNCTION.toString());
    }

    public LuaString string(int number) {
        Object value = get(number);
        if (value instanceof LuaString string) {
            return string;
        }
        if (value instanceof Double digits) {
            return NumberText.of(digits);
        }
        throw badType(number, LuaType.STRING.toString());
    }

    /** A string argument, or {@code otherwise} if the argument is missing or nil. */
    public LuaString string(int number, LuaString otherwise) {
        return isNil(number) ? otherwise : string(number);
    }

    public double number(int number) {
        Double parsed = Operations.toNumber(get(number));
        if (parsed == null) {
            throw badType(number, LuaType.NUMBER.toString());
        }
        return parsed;
    }

    /** A number without its fraction. If the number does not fit 64 bits, the result is the smallest long, as on x86. */
    public long integer(int number) {
        return NumberText.toLong(number(number));
    }

    public long integer(int number, long otherwise) {
        return isNil(number) ? otherwise : integer(number);
    }

    /** The low 32 bits of an integer argument. Lua's libraries use this type for indexes. */
    public int index(int number) {
        return (int) integer(number);
    }

    public int index(int number, int otherwise) {
        return isNil(number) ? otherwise : index(number);
    }

    // ---- errors

    /** An error whose message begins with the position of the caller, as with {@code luaL_error}. */
    public LuaError error(String message) {
        return raise(LuaString.of(caller.where() + message));
    }

    /** An error that names the function by the caller's name for it: {@code bad argument #1 to 'rep' (...)}. */
    public LuaError badArgument(int number, String reason) {
        VariableName name = caller.calledName();
        if (name != null && name.isMethod()) {
            return number == 1 ? error("calling '" + name.name() + "' on bad self (" + reason + ")")
                    : badArgument(number - 1, name.name(), reason);
        }
        return badArgument(number, name == null ? "?" : name.name(), reason);
    }

    private LuaError badArgument(int number, String name, String reason) {
        return error("bad argument #" + number + " to '" + name + "' (" + reason + ")");
    }

    /** The error for an argument of the wrong type. */
    public LuaError badType(int number, String expected) {
        return badArgument(number, expected + " expected, got " + typeName(number));
    }

    /** The type of an argument, or {@code no value} if it is missing. */
    public String typeName(int number) {
        return number > arguments.length ? "no value" : LuaType.of(arguments[number - 1]).toString();
    }

    // ---- what a function may do

    /** Calls a function, or the metamethod {@code __call} of another value. {@link Results} describes the result. */
    public Object invoke(Object callee, Object... values) {
        requireJavaStack();
        return Operations.call(this, null, callee, values);
    }

    /** For recursive functions: makes sure that the thread's stack has room for a number of nested calls. */
    public void requireStack(int levels) {
        if (!hasStack(levels)) {
            throw error("stack overflow");
        }
    }

    /** The value of a field, with metamethods. */
    public Object index(Object object, Object key) {
        return Operations.index(this, null, object, key);
    }

    /** Loads a chunk of text from a script. Its globals are those of the engine. */
    public LuaFunction load(LuaString text, String name) {
        return state.load(text, name, caller.javaCalls());
    }

    /** A new table with room for a number of values and of other entries. */
    public LuaTable newTable(int arraySize, int hashSize) {
        return new LuaTable(state, arraySize, hashSize);
    }
}
