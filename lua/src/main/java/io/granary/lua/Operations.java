package io.granary.lua;

/**
 * The less common cases of operations: metamethods, strings used as numbers, and errors. The first argument is the running
 * code. Arguments with names contain the code's names for the values, for error messages.
 */
public final class Operations {

    /** The maximum number of tables in a chain of {@code __index} or {@code __newindex}. */
    private static final int CHAIN_MAX = 100;

    private Operations() {}

    // ---- errors

    public static LuaError typeError(Activation code, String operation, VariableName name, Object value) {
        String what = name == null ? "a " + LuaType.of(value) + " value"
                : name.kind() + " '" + name.name() + "' (a " + LuaType.of(value) + " value)";
        return code.fail("attempt to " + operation + " " + what);
    }

    private static LuaError orderError(Activation code, Object left, Object right) {
        String a = LuaType.of(left).toString();
        String b = LuaType.of(right).toString();
        // Lua only compares the third letters of the type names. So it considers a string and a thread to have the same type.
        return code.fail(a.charAt(2) == b.charAt(2) ? "attempt to compare two " + a + " values"
                : "attempt to compare " + a + " with " + b);
    }

    // ---- calls

    /** Calls a metamethod, and returns its first result. */
    private static Object callMetamethod(Activation code, Object method, Object first, Object second) {
        return Results.first(method instanceof LuaFunction function ? function.call(callerOf(code), first, second)
                : call(code, null, method, new Object[] {first, second}));
    }

    private static Activation callerOf(Activation code) {
        return code instanceof Call ? code : new MetamethodCall(code);
    }

    /** Calls a value that is not a function. */
    public static Object call(Activation code, VariableName name, Object callee, Object[] arguments) {
        if (callee instanceof LuaFunction function) {
            return function.call(code, arguments);
        }
        return callHandler(code, name, callee).call(code, Results.withFirst(callee, arguments));
    }

    /** The metamethod that handles the call of a value. */
    private static LuaFunction callHandler(Activation code, VariableName name, Object callee) {
        if (code.state.metamethod(callee, Metamethod.CALL) instanceof LuaFunction handler) {
            return handler;
        }
        throw typeError(code, "call", name, callee);
    }

    // ---- tables

    public static Object index(Activation code, VariableName name, Object object, Object key) {
        Object from = object;
        for (int i = 0; i < CHAIN_MAX; i++) {
            Object handler;
            if (from instanceof LuaTable table) {
                Object value = table.get(key);
                handler = value == null && table.metatable() != null ? table.metatable().metamethod(Metamethod.INDEX) : null;
                if (handler == null) {
                    return value;
                }
            } else {
                handler = code.state.metamethod(from, Metamethod.INDEX);
                if (handler == null) {
                    throw typeError(code, "index", i == 0 ? name : null, from);
                }
            }
            if (handler instanceof LuaFunction) {
                return callMetamethod(code, handler, from, key);
            }
            from = handler;
        }
        throw code.fail("loop in gettable");
    }

    public static void setIndex(Activation code, VariableName name, Object object, Object key, Object value) {
        Object to = object;
        for (int i = 0; i < CHAIN_MAX; i++) {
            Object handler;
            if (to instanceof LuaTable table) {
                int position = positionToWrite(code, table, key);
                handler = table.valueAt(position) == null && table.metatable() != null
                        ? table.metatable().metamethod(Metamethod.NEWINDEX) : null;
                if (handler == null) {
                    table.setValueAt(position, value);
                    return;
                }
            } else {
                handler = code.state.metamethod(to, Metamethod.NEWINDEX);
                if (handler == null) {
                    throw typeError(code, "index", i == 0 ? name : null, to);
                }
            }
            if (handler instanceof LuaFunction function) {
                function.call(callerOf(code), to, key, value);
                return;
            }
            to = handler;
        }
        throw code.fail("loop in settable");
    }

    /** The position of the entry to write. Like Lua, this method creates the entry before it looks for a metamethod. */
    private static int positionToWrite(Activation code, LuaTable table, Object key) {
        if (table.isReadOnly()) {
            throw code.fail("Attempt to modify a readonly table");
        }
        if (key == null) {
            throw code.fail("table index is nil");
        }
        if (key instanceof Double number && number.isNaN()) {
            throw code.fail("table index is NaN");
        }
        return table.positionFor(key);
    }

    public static Object length(Activation code, VariableName name, Object value) {
        if (value instanceof LuaTable table) {
            return (double) table.length();
        }
        if (value instanceof LuaString string) {
            return (double) string.length();
        }
        Object method = code.state.metamethod(value, Metamethod.LEN);
        if (method == null) {
            throw typeError(code, "get length of", name, value);
        }
        return callMetamethod(code, method, value, null);
    }

    // ---- numbers

    /** The number that a value is, or that its text contains. Null if there is none. */
    public static Double toNumber(Object value) {
        if (value instanceof Double number) {
            return number;
        }
        return value instanceof LuaString text ? NumberText.parse(text) : null;
    }

    public static Object arithmetic(Activation code, Metamethod event, VariableName leftName, Object left,
            VariableName rightName, Object right) {
        Double a = toNumber(left);
        Double b = a == null ? null : toNumber(right);
        if (b != null) {
            double result = Arithmetic.apply(event, a, b);
            return Double.isNaN(result) ? Arithmetic.nan(a, b) : result;
        }
        Object method = binaryMetamethod(code, left, right, event);
        if (method == null) {
            throw a == null ? typeError(code, "perform arithmetic on", leftName, left)
                    : typeError(code, "perform arithmetic on", rightName, right);
        }
        return callMetamethod(code, method, left, right);
    }

    public static Object negate(Activation code, VariableName name, Object value) {
        Double number = toNumber(value);
        if (number != null) {
            return -number;
        }
        Object method = code.state.metamethod(value, Metamethod.UNM);
        if (method == null) {
            throw typeError(code, "perform arithmetic on", name, value);
        }
        return callMetamethod(code, method, value, value);
    }

    private static Object binaryMetamethod(Activation code, Object left, Object right, Metamethod event) {
        Object method = code.state.metamethod(left, event);
        return method == null ? code.state.metamethod(right, event) : method;
    }

    // ---- strings

    public static Object concatenate(Activation code, Object left, Object right) {
        return callMetamethod(code, binaryMetamethod(code, left, right, Metamethod.CONCAT), left, right);
    }

    public static boolean canConcatenate(Activation code, Object left, Object right) {
        return binaryMetamethod(code, left, right, Metamethod.CONCAT) != null;
    }

    // ---- comparisons

    public static boolean equal(Activation code, Object left, Object right) {
        if (LuaTable.rawEquals(left, right)) {
            return true;
        }
        boolean mayDiffer = (left instanceof LuaTable && right instanceof LuaTable)
                || (left instanceof LuaUserdata && right instanceof LuaUserdata);
        if (!mayDiffer) {
            return false;
        }
        Object method = code.state.metamethod(left, Metamethod.EQ);
        return method != null && LuaTable.rawEquals(method, code.state.metamethod(right, Metamethod.EQ))
                && isTrue(callMetamethod(code, method, left, right));
    }

    public static boolean less(Activation code, Object left, Object right) {
        if (left instanceof Double a && right instanceof Double b) {
            return a < b;
        }
        if (left instanceof LuaString a && right instanceof LuaString b) {
            return a.compareTo(b) < 0;
        }
        Object method = orderMetamethod(code, left, right, Metamethod.LT);
        if (method == null) {
            throw orderError(code, left, right);
        }
        return isTrue(callMetamethod(code, method, left, right));
    }

    public static boolean lessOrEqual(Activation code, Object left, Object right) {
        if (left instanceof Double a && right instanceof Double b) {
            return a <= b;
        }
        if (left instanceof LuaString a && right instanceof LuaString b) {
            return a.compareTo(b) <= 0;
        }
        Object method = orderMetamethod(code, left, right, Metamethod.LE);
        if (method != null) {
            return isTrue(callMetamethod(code, method, left, right));
        }
        Object less = orderMetamethod(code, right, left, Metamethod.LT);
        if (less == null) {
            throw orderError(code, left, right);
        }
        return !isTrue(callMetamethod(code, less, right, left));
    }

    /** The metamethod that compares two values of the same type. Null if the two have different metamethods. */
    private static Object orderMetamethod(Activation code, Object left, Object right, Metamethod event) {
        if (LuaType.of(left) != LuaType.of(right)) {
            return null;
        }
        Object method = code.state.metamethod(left, event);
        return method != null && LuaTable.rawEquals(method, code.state.metamethod(right, event)) ? method : null;
    }

    /** Whether a value counts as true in a condition. */
    public static boolean isTrue(Object value) {
        return value != null && value != Boolean.FALSE;
    }
}
