package io.granary.lua.library;

import io.granary.lua.Activation;
import io.granary.lua.Call;
import io.granary.lua.JavaFunction;
import io.granary.lua.LuaError;
import io.granary.lua.LuaFunction;
import io.granary.lua.LuaString;
import io.granary.lua.LuaTable;
import io.granary.lua.LuaType;
import io.granary.lua.LuaUserdata;
import io.granary.lua.Metamethod;
import io.granary.lua.Operations;
import io.granary.lua.Results;
import java.util.Arrays;

/** The global functions that belong to no library table. */
public final class BaseLibrary {

    private BaseLibrary() {}

    /** Adds the functions to a table of globals. */
    public static void install(LuaTable globals) {
        globals.set("_G", globals);
        LibraryTable base = new LibraryTable(globals);
        base.add("assert", BaseLibrary::assertTrue);
        base.add("collectgarbage", GarbageCollector::collect);
        base.add("error", BaseLibrary::error);
        base.add("gcinfo", GarbageCollector::info);
        base.add("getfenv", Environments::get);
        base.add("getmetatable", BaseLibrary::getMetatable);
        base.add("load", ChunkFunctions::load);
        base.add("loadstring", ChunkFunctions::loadString);
        LuaFunction next = new JavaFunction(BaseLibrary::next, JavaFunction.Walk.ENTRIES);
        globals.set("next", next);
        base.add("pcall", ProtectedCalls::call);
        base.add("rawequal", BaseLibrary::rawEqual);
        base.add("rawget", BaseLibrary::rawGet);
        base.add("rawset", BaseLibrary::rawSet);
        base.add("select", BaseLibrary::select);
        base.add("setfenv", Environments::set);
        base.add("setmetatable", BaseLibrary::setMetatable);
        base.add("tonumber", BaseLibrary::toNumber);
        base.add("tostring", BaseLibrary::toText);
        base.add("type", BaseLibrary::type);
        base.add("unpack", BaseLibrary::unpack);
        base.add("xpcall", ProtectedCalls::callWithHandler);
        globals.set("_VERSION", LuaString.of("Lua 5.1"));
        LuaFunction nextOfList = new JavaFunction(BaseLibrary::nextOfList, JavaFunction.Walk.LIST);
        base.add("ipairs", call -> Results.of(nextOfList, call.table(1), 0.0));
        base.add("pairs", call -> Results.of(next, call.table(1), null));
        base.add("newproxy", BaseLibrary::newProxy);
    }

    private static Object assertTrue(Call call) {
        if (!Operations.isTrue(call.any(1))) {
            throw call.error(call.isNil(2) ? "assertion failed!" : call.string(2).upToZero());
        }
        return Results.of(call.arguments());
    }

    private static Object error(Call call) {
        Object value = call.get(1);
        int level = call.index(2, 1);
        if (level > 0 && (value instanceof LuaString || value instanceof Double)) {
            Activation raiser = call.level(level);
            value = LuaString.of((raiser == null ? "" : raiser.where()) + call.string(1));
        }
        throw call.raise(value);
    }

    private static Object getMetatable(Call call) {
        LuaTable metatable = call.state.metatable(call.any(1));
        Object visible = metatable == null ? null : metatable.metamethod(Metamethod.METATABLE);
        return visible == null ? metatable : visible;
    }

    private static Object setMetatable(Call call) {
        LuaTable table = call.table(1);
        if (call.count() < 2 || (!call.isNil(2) && !(call.get(2) instanceof LuaTable))) {
            throw call.badArgument(2, "nil or table expected");
        }
        if (table.metatable() != null && table.metatable().metamethod(Metamethod.METATABLE) != null) {
            throw call.error("cannot change a protected metatable");
        }
        table.setMetatable((LuaTable) call.get(2));
        return table;
    }

    private static Object next(Call call) {
        LuaTable table = call.table(1);
        int position = call.isNil(2) ? -1 : table.find(call.get(2));
        if (position < 0 && !call.isNil(2)) {
            throw new LuaError("invalid key to 'next'");
        }
        int next = table.after(position);
        return next < 0 ? null : Results.of(table.keyAt(next), table.valueAt(next));
    }

    private static Object nextOfList(Call call) {
        int index = call.index(2) + 1;
        Object value = call.table(1).getIndex(index);
        return value == null ? Results.none() : Results.of((double) index, value);
    }

    private static Object rawEqual(Call call) {
        return LuaTable.rawEquals(call.any(1), call.any(2));
    }

    private static Object rawGet(Call call) {
        return call.table(1).get(call.any(2));
    }

    private static Object rawSet(Call call) {
        LuaTable table = call.table(1);
        call.any(2);
        table.set(call.get(2), call.any(3));
        return table;
    }

    private static Object select(Call call) {
        int count = call.count();
        if (call.get(1) instanceof LuaString text && text.length() > 0 && text.at(0) == '#') {
            return (double) (count - 1);
        }
        int first = call.index(1);
        if (first < 0) {
            first += count;
        } else if (first > count) {
            first = count;
        }
        if (first < 1) {
            throw call.badArgument(1, "index out of range");
        }
        return Results.of(Arrays.copyOfRange(call.arguments(), first, count));
    }

    private static Object toNumber(Call call) {
        int base = call.index(2, 10);
        if (base == 10) {
            return Operations.toNumber(call.any(1));
        }
        LuaString digits = call.string(1);
        if (base < 2 || base > 36) {
            throw call.badArgument(2, "base out of range");
        }
        return UnsignedText.parse(digits.bytes(), base);
    }

    private static Object toText(Call call) {
        Object value = call.any(1);
        Object method = call.state.metamethod(value, Metamethod.TOSTRING);
        if (method != null) {
            return Results.first(call.invoke(method, value));
        }
        return call.state.text(value);
    }

    private static Object type(Call call) {
        return LuaType.of(call.any(1)).text();
    }

    private static Object unpack(Call call) {
        LuaTable table = call.table(1);
        int first = call.index(2, 1);
        int last = call.isNil(3) ? table.length() : call.index(3);
        if (first > last) {
            return Results.none();
        }
        long count = (long) last - first + 1;
        if (count + call.count() > Call.VALUES_MAX) {
            throw call.error("too many results to unpack");
        }
        Object[] values = new Object[(int) count];
        for (int i = 0; i < values.length; i++) {
            values[i] = table.getIndex(first + i);
        }
        return Results.of(values);
    }

    private static Object newProxy(Call call) {
        Object model = call.get(1);
        if (model == null || model == Boolean.FALSE) {
            return new LuaUserdata(null);
        }
        if (model == Boolean.TRUE) {
            return new LuaUserdata(call.newTable(0, 0));
        }
        if (model instanceof LuaUserdata proxy && proxy.metatable() != null) {
            return new LuaUserdata(proxy.metatable());
        }
        throw call.badArgument(1, "boolean or proxy expected");
    }
}
