package io.granary.node.scripting;

import io.granary.lua.LuaString;
import io.granary.lua.LuaTable;
import io.granary.lua.NumberText;
import io.granary.resp.ReplyWriter;

/** Writes what a script returns as a reply. Tables are read without metamethods, up to the first nil. */
final class LuaToReply {

    /** The highest depth of nested tables. In Redis the stack of Lua sets this limit. */
    private static final int DEPTH_MAX = 7995;

    private final ReplyWriter reply;
    private final boolean booleans;
    private int depth;

    /** @param booleans whether the script has chosen RESP3; otherwise true becomes an integer, and false becomes null */
    LuaToReply(ReplyWriter reply, boolean booleans) {
        this.reply = reply;
        this.booleans = booleans;
    }

    void write(Object value) {
        switch (value) {
            case LuaString text -> reply.bulk(text.bytes());
            case Double number -> reply.integer(NumberText.toLong(number));
            case Boolean bool -> writeBoolean(bool);
            case LuaTable table when depth < DEPTH_MAX -> {
                depth++;
                writeTable(table);
                depth--;
            }
            case LuaTable _ -> reply.error("ERR reached lua stack limit");
            case null, default -> reply.nullBulk();
        }
    }

    private void writeBoolean(boolean value) {
        if (booleans) {
            reply.bool(value);
        } else if (value) {
            reply.integer(1);
        } else {
            reply.nullBulk();
        }
    }

    private void writeTable(LuaTable table) {
        if (table.get("err") instanceof LuaString error) {
            reply.error(line(error));
        } else if (table.get("ok") instanceof LuaString status) {
            reply.status(line(status));
        } else if (table.get("double") instanceof Double number) {
            reply.dbl(number);
        } else if (table.get("big_number") instanceof LuaString digits) {
            reply.bigNumber(line(digits));
        } else if (table.get("verbatim_string") instanceof LuaTable parts
                && parts.get("format") instanceof LuaString format && parts.get("string") instanceof LuaString text) {
            reply.verbatim(format.toString(), text.bytes());
        } else if (table.get("map") instanceof LuaTable entries) {
            writeMap(entries);
        } else if (table.get("set") instanceof LuaTable members) {
            writeSet(members);
        } else {
            writeArray(table);
        }
    }

    /** Replaces line ends, because an error or a status must be one line in RESP. */
    private static String line(LuaString text) {
        return text.toString().replace('\r', ' ').replace('\n', ' ');
    }

    private void writeMap(LuaTable entries) {
        long mark = reply.buffer().mark();
        long count = 0;
        for (int at = entries.after(-1); at >= 0; at = entries.after(at)) {
            write(entries.keyAt(at));
            write(entries.valueAt(at));
            count++;
        }
        reply.mapBefore(mark, count);
    }

    private void writeSet(LuaTable members) {
        long mark = reply.buffer().mark();
        long count = 0;
        for (int at = members.after(-1); at >= 0; at = members.after(at)) {
            write(members.keyAt(at));
            count++;
        }
        reply.setBefore(mark, count);
    }

    private void writeArray(LuaTable table) {
        long mark = reply.buffer().mark();
        int count = 0;
        for (Object value = table.get(1.0); value != null; value = table.get(count + 1.0)) {
            write(value);
            count++;
        }
        reply.arrayBefore(mark, count);
    }
}
