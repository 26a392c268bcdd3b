package io.granary.node.scripting;

import io.granary.lua.LuaState;
import io.granary.lua.LuaString;
import io.granary.lua.LuaTable;
import io.granary.resp.DoubleText;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Converts the encoded reply of a command to Lua values. In RESP2 a null becomes {@code false}. The types that only RESP3 has
 * become tables with a field that names the type.
 */
final class ReplyToLua {

    private final LuaState state;
    private final ByteBuf reply;

    private ReplyToLua(LuaState state, ByteBuf reply) {
        this.state = state;
        this.reply = reply;
    }

    /** Throws a {@code LuaError} if the host of the script refuses the memory. */
    static @Nullable Object read(LuaState state, ByteBuf reply) {
        return new ReplyToLua(state, reply).next();
    }

    private @Nullable Object next() {
        state.work(1);
        byte type = reply.readByte();
        return switch (type) {
            case '+' -> field("ok", line());
            case '-' -> RedisTable.countedError(state, line());
            case ':' -> (double) integer();
            case '$' -> bulk();
            case '*' -> array((int) integer());
            case '_' -> {
                line();
                yield null;
            }
            case '#' -> line().at(0) == 't';
            case ',' -> field("double", DoubleText.parse(text()));
            case '(' -> field("big_number", line());
            case '=' -> verbatim();
            case '%' -> map((int) integer());
            case '~' -> set((int) integer());
            case '|' -> {
                // Lua has no place for the attributes of a reply.
                map((int) integer());
                yield next();
            }
            default -> throw new IllegalStateException("no reply begins with " + type);
        };
    }

    private LuaTable field(String name, Object value) {
        LuaTable table = new LuaTable(state, 0, 0);
        table.set(name, value);
        return table;
    }

    private LuaString line() {
        int length = reply.bytesBefore((byte) '\r');
        LuaString line = bytes(length);
        reply.skipBytes(2);
        return line;
    }

    private long integer() {
        byte next = reply.readByte();
        boolean negative = next == '-';
        long value = negative ? 0 : next - '0';
        for (next = reply.readByte(); next != '\r'; next = reply.readByte()) {
            value = 10 * value + next - '0';
        }
        reply.skipBytes(1);
        return negative ? -value : value;
    }

    private String text() {
        int length = reply.bytesBefore((byte) '\r');
        String text = reply.readCharSequence(length, StandardCharsets.US_ASCII).toString();
        reply.skipBytes(2);
        return text;
    }

    private LuaString bytes(int length) {
        state.reserve(length);
        byte[] bytes = new byte[length];
        reply.readBytes(bytes);
        return LuaString.of(bytes);
    }

    private @Nullable Object bulk() {
        int length = (int) integer();
        if (length < 0) {
            return false;
        }
        LuaString value = bytes(length);
        reply.skipBytes(2);
        return value;
    }

    private Object verbatim() {
        LuaString whole = (LuaString) Objects.requireNonNull(bulk());
        LuaTable parts = new LuaTable(state, 0, 0);
        parts.set("format", whole.substring(0, 3));
        state.reserve(whole.length());
        parts.set("string", whole.substring(4, whole.length()));
        return field("verbatim_string", parts);
    }

    private @Nullable Object array(int size) {
        if (size < 0) {
            return false;
        }
        LuaTable table = new LuaTable(state, size, 0);
        for (int i = 1; i <= size; i++) {
            table.setIndex(i, next());
        }
        return table;
    }

    private Object map(int pairs) {
        LuaTable entries = new LuaTable(state, 0, pairs);
        for (int i = 0; i < pairs; i++) {
            Object key = next();
            entries.set(key, next());
        }
        return field("map", entries);
    }

    private Object set(int size) {
        LuaTable members = new LuaTable(state, 0, size);
        for (int i = 0; i < size; i++) {
            members.set(next(), true);
        }
        return field("set", members);
    }
}
