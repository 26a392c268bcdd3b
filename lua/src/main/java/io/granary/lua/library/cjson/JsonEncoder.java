package io.granary.lua.library.cjson;

import io.granary.lua.Call;
import io.granary.lua.LightUserdata;
import io.granary.lua.LuaBuffer;
import io.granary.lua.LuaError;
import io.granary.lua.LuaString;
import io.granary.lua.LuaTable;
import io.granary.lua.LuaType;
import io.granary.lua.NumberText;
import io.granary.lua.library.cjson.JsonSettings.InvalidNumbers;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/** Writes a value as JSON. A table is an array if all its keys are positive integers. An empty table is an object. */
final class JsonEncoder {

    private static final byte[] NULL = ascii("null");
    private static final byte[] TRUE = ascii("true");
    private static final byte[] FALSE = ascii("false");
    private static final byte[] NAN = ascii("nan");
    private static final byte[][] ESCAPES = escapes();

    /** The number of nested Java calls for each nested table. */
    private static final int CALLS_PER_TABLE = 2;

    /** The number of values for which lua-cjson needs room on the stack of Lua before it reads a table. */
    private static final int VALUES_PER_TABLE = 3;

    private final Call call;
    private final JsonSettings settings;
    private final LuaBuffer json;
    private int depth;

    /** The number of values that lua-cjson would have on the stack of Lua. This number also limits the depth. */
    private int values = 1;

    JsonEncoder(Call call, JsonSettings settings) {
        this.call = call;
        this.settings = settings;
        this.json = new LuaBuffer(call.state);
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    private static byte[][] escapes() {
        byte[][] escapes = new byte[256][];
        for (int control = 0; control < ' '; control++) {
            escapes[control] = ascii(String.format(Locale.ROOT, "\\u%04x", control));
        }
        escapes[0x7f] = ascii("\\u007f");
        String letters = "\bb\tt\nn\ff\rr\"\"\\\\//";
        for (int i = 0; i < letters.length(); i += 2) {
            escapes[letters.charAt(i)] = ascii("\\" + letters.charAt(i + 1));
        }
        return escapes;
    }

    LuaString encode(Object value) {
        append(value);
        return json.toLuaString();
    }

    private void append(Object value) {
        if (value instanceof LuaString text) {
            appendString(text);
        } else if (value instanceof Double number) {
            appendNumber(number);
        } else if (value instanceof LuaTable table) {
            appendTable(table);
        } else if (value instanceof Boolean truth) {
            json.append(truth ? TRUE : FALSE);
        } else if (value == null || value.equals(LightUserdata.NULL)) {
            json.append(NULL);
        } else {
            throw failure(value, "type not supported");
        }
    }

    private LuaError failure(Object value, String reason) {
        return call.error("Cannot serialise " + LuaType.of(value) + ": " + reason);
    }

    private void appendString(LuaString text) {
        byte[] bytes = text.bytes();
        json.append('"');
        int written = 0;
        for (int i = 0; i < bytes.length; i++) {
            byte[] escape = ESCAPES[bytes[i] & 0xff];
            if (escape != null) {
                json.append(bytes, written, i).append(escape);
                written = i + 1;
            }
        }
        json.append(bytes, written, bytes.length).append('"');
        call.state.work(bytes.length >>> 6);
    }

    private void appendNumber(Double number) {
        boolean invalid = number.isNaN() || number.isInfinite();
        if (invalid && settings.encodeInvalidNumbers == InvalidNumbers.ERROR) {
            throw failure(number, "must not be NaN or Inf");
        }
        if (invalid && settings.encodeInvalidNumbers == InvalidNumbers.NULL) {
            json.append(NULL);
        } else {
            json.append(number.isNaN() ? NAN : NumberText.general(number, settings.precision));
        }
    }

    private void appendTable(LuaTable table) {
        depth++;
        if (depth > settings.encodeMaxDepth || values + VALUES_PER_TABLE > Call.VALUES_MAX) {
            throw call.error("Cannot serialise, excessive nesting (" + depth + ")");
        }
        call.requireStack(depth * CALLS_PER_TABLE);
        Object mark = table.metatable() == null ? null : table.metatable().get(JsonSettings.ARRAY_MARK);
        boolean marked = mark != null && !mark.equals(false);
        int length = marked ? table.length() : arrayLength(table);
        if (marked || length > 0) {
            values++;
            appendArray(table, length);
            values--;
        } else {
            values += 2;
            appendObject(table);
            values -= 2;
        }
        depth--;
    }

    /** The length of the array if the table is one. A number below 1 if it is an object. */
    private int arrayLength(LuaTable table) {
        int largest = 0;
        int count = 0;
        for (int at = table.after(-1); at >= 0; at = table.after(at)) {
            if (!(table.keyAt(at) instanceof Double key) || key < 1 || Math.floor(key) != key) {
                return -1;
            }
            if (key > largest) {
                // A number that does not fit becomes the smallest int, as on x86.
                largest = key > Integer.MAX_VALUE ? Integer.MIN_VALUE : key.intValue();
            }
            count++;
        }
        call.state.work(count >>> 3);
        int ratio = settings.sparseRatio;
        if (ratio > 0 && largest > count * ratio && largest > settings.sparseSafe) {
            if (!settings.sparseConvert) {
                throw failure(table, "excessively sparse array");
            }
            return -1;
        }
        return largest;
    }

    private void appendArray(LuaTable table, int length) {
        json.append('[');
        for (int i = 1; i <= length && i > 0; i++) {
            if (i > 1) {
                json.append(',');
            }
            append(table.getIndex(i));
            call.state.work(1);
        }
        json.append(']');
    }

    private void appendObject(LuaTable table) {
        json.append('{');
        boolean first = true;
        for (int at = table.after(-1); at >= 0; at = table.after(at)) {
            if (!first) {
                json.append(',');
            }
            first = false;
            appendKey(table.keyAt(at));
            json.append(':');
            append(table.valueAt(at));
            call.state.work(1);
        }
        json.append('}');
    }

    private void appendKey(Object key) {
        if (key instanceof LuaString text) {
            appendString(text);
        } else if (key instanceof Double number) {
            json.append('"');
            appendNumber(number);
            json.append('"');
        } else {
            throw failure(key, "table key must be a number or string");
        }
    }
}
