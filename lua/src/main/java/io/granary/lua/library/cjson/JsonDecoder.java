package io.granary.lua.library.cjson;

import io.granary.lua.Call;
import io.granary.lua.LuaError;
import io.granary.lua.LuaString;
import io.granary.lua.LuaTable;

/** Parses the JSON text in an argument into a Lua value. */
final class JsonDecoder {

    /** The number of nested Java calls for each nested table. */
    private static final int CALLS_PER_TABLE = 2;

    private final Call call;
    private final byte[] json;
    private final JsonReader reader;
    private final int maxDepth;
    private final boolean markArrays;
    private JsonToken token;
    private int depth;

    /** The number of values that the original would have on the stack of Lua. This number also limits the depth. */
    private int values = 1;

    JsonDecoder(Call call, JsonSettings settings) {
        this.call = call;
        this.json = call.string(1).bytes();
        this.reader = new JsonReader(call.state, json, settings.decodeInvalidNumbers);
        this.maxDepth = settings.decodeMaxDepth;
        this.markArrays = settings.markArrays;
    }

    Object decode() {
        if (json.length >= 2 && (json[0] == 0 || json[1] == 0)) {
            throw call.error("JSON parser does not support UTF-16 or UTF-32");
        }
        next();
        Object value = value();
        next();
        if (token != JsonToken.END) {
            throw unexpected("the end");
        }
        return value;
    }

    private void next() {
        token = reader.next();
    }

    private LuaError unexpected(String expected) {
        Object found = token == JsonToken.ERROR ? reader.error() : token;
        return call.error("Expected " + expected + " but found " + found + " at character " + reader.character());
    }

    private Object value() {
        return switch (token) {
            case STRING, NUMBER, BOOLEAN, NULL -> reader.value();
            case OBJ_BEGIN -> object();
            case ARR_BEGIN -> array();
            default -> throw unexpected("value");
        };
    }

    /** Creates a table. The original needs room for some values on the stack of Lua. */
    private LuaTable newTable(int room) {
        depth++;
        if (depth > maxDepth || values + room > Call.VALUES_MAX) {
            throw call.error("Found too many nested data structures (" + depth + ") at character " + reader.position());
        }
        call.requireStack(depth * CALLS_PER_TABLE);
        return call.newTable(0, 0);
    }

    private LuaTable object() {
        LuaTable table = newTable(3);
        values += 2;
        next();
        while (token != JsonToken.OBJ_END) {
            if (token != JsonToken.STRING) {
                throw unexpected("object key string");
            }
            LuaString key = (LuaString) reader.value();
            next();
            if (token != JsonToken.COLON) {
                throw unexpected("colon");
            }
            next();
            table.set(key, value());
            call.state.work(1);
            if (isLast(JsonToken.OBJ_END, "comma or object end")) {
                break;
            }
        }
        values -= 2;
        depth--;
        return table;
    }

    private LuaTable array() {
        LuaTable table = newTable(2);
        if (markArrays) {
            LuaTable mark = call.newTable(0, 1);
            mark.set(JsonSettings.ARRAY_MARK, true);
            mark.setReadOnly(true);
            table.setMetatable(mark);
        }
        values++;
        next();
        int index = 0;
        while (token != JsonToken.ARR_END) {
            table.setIndex(++index, value());
            call.state.work(1);
            if (isLast(JsonToken.ARR_END, "comma or array end")) {
                break;
            }
        }
        values--;
        depth--;
        return table;
    }

    /**
     * Reads the token after an element. Returns true at the end of the table. After a comma, reads the first token of the next
     * element.
     */
    private boolean isLast(JsonToken end, String expected) {
        next();
        if (token == end) {
            return true;
        }
        if (token != JsonToken.COMMA) {
            throw unexpected(expected);
        }
        next();
        if (token == end) {
            throw unexpected(end == JsonToken.OBJ_END ? "object key string" : "value");
        }
        return false;
    }
}
