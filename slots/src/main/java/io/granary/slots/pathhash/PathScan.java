package io.granary.slots.pathhash;

import io.granary.slots.command.Errors;
import io.granary.slots.command.Glob;
import io.granary.slots.command.SlotCall;
import io.granary.slots.memory.Layouts;
import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.MemorySegment;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * The commands PHPATHSCAN and PHSCAN. They return paths or fields in the order of their bytes. The cursor contains the last one as
 * hexadecimal digits, so it stays valid if the path hash changes.
 */
final class PathScan {

    private static final String START = "0";

    /** The first character of all other cursors. */
    private static final char AFTER = 'x';

    /** The longest name in a cursor. A scan goes on behind a longer one, so that neither the server nor the client has to copy it. */
    private static final int CURSOR_BYTES_MAX = 1 << 20;

    /** Up to so many fields are returned at once. */
    private static final int FEW_FIELDS = 128;

    private long count = 10;

    /** The argument of PREFIX or MATCH; 0 if there is none. */
    private int filter;

    private PathScan(SlotCall call, int first, String filterWord) {
        boolean counted = false;
        for (int i = first; i < call.argc(); i += 2) {
            boolean isCount = call.is(i, "COUNT");
            if (i + 1 == call.argc() || (isCount ? counted : filter != 0 || !call.is(i, filterWord))) {
                throw Errors.SYNTAX;
            }
            if (isCount) {
                counted = true;
                count = call.integerArg(i + 1, 1, Errors.OUT_OF_RANGE);
            } else {
                filter = i + 1;
            }
        }
    }

    /** The name in a cursor; null at the start. */
    private static @Nullable MemorySegment last(SlotCall call, int argument) {
        String cursor = call.request().toText(argument);
        if (cursor.equals(START)) {
            return null;
        }
        try {
            if (cursor.charAt(0) == AFTER) {
                return Layouts.nativeCopy(HexFormat.of().parseHex(cursor, 1, cursor.length()));
            }
        } catch (IllegalArgumentException | IndexOutOfBoundsException _) {
            throw Errors.INVALID_CURSOR;
        }
        throw Errors.INVALID_CURSOR;
    }

    /** The cursor behind a name, or {@link #START} if the scan has to go on there. */
    private static String cursor(boolean enough, NativeBytes last) {
        return enough && last.length() <= CURSOR_BYTES_MAX ? AFTER + HexFormat.of().formatHex(last.toArray()) : START;
    }

    private static void reply(SlotCall call, long mark, long replied, String cursor) {
        call.reply().arrayBefore(mark, replied);
        call.reply().bulkBefore(mark, cursor);
        call.reply().arrayBefore(mark, 2);
    }

    static void paths(SlotCall call) {
        PathScan scan = new PathScan(call, 3, "PREFIX");
        MemorySegment last = last(call, 2);
        PathKey prefix = scan.filter == 0 ? new PathKey(call.buffer(0)) : PathCommands.prefix(call, scan.filter);
        PathKey next = new PathKey(call.buffer(1));
        if (last != null) {
            next.path(last, 0, last.byteSize());
            boolean belongs = next.length() >= prefix.length()
                    && Layouts.equal(next.bytes().segment(), 0, prefix.bytes().segment(), 0, prefix.length());
            if (!belongs) {
                throw Errors.err("cursor does not belong to this prefix");
            }
            next.behind();
        }
        PathHashValue value = PathHashValue.toRead(call);
        long mark = call.reply().buffer().mark();
        long replied = 0;
        String cursor = START;
        boolean more = value != null && value.seek(last == null ? prefix : next) && value.entry().beginsWith(prefix);
        while (value != null && more) {
            value.entry().replyPath(call.reply());
            replied++;
            String here = cursor(replied >= scan.count, value.entry().path());
            more = PathCommands.nextPath(value, next) && value.entry().beginsWith(prefix);
            if (more && !here.equals(START)) {
                cursor = here;
                more = false;
            }
        }
        reply(call, mark, replied, cursor);
    }

    static void fields(SlotCall call) {
        PathScan scan = new PathScan(call, 4, "MATCH");
        MemorySegment last = last(call, 3);
        Glob pattern = scan.filter == 0 ? null : new Glob(call.request().toBytes(scan.filter), false);
        PathHashValue value = PathHashValue.toRead(call);
        PathKey path = PathKey.of(call, 2);
        long count = last == null && value != null && hasFewFields(value, path) ? Long.MAX_VALUE : scan.count;
        long mark = call.reply().buffer().mark();
        long replied = 0;
        String cursor = START;
        boolean more = value != null && (last == null ? value.find(path) : seekBehind(call, value, path, last));
        for (long visited = 1; value != null && more; visited++) {
            NativeBytes field = value.entry().field();
            if (pattern == null || pattern.matches(field.segment(), 0, field.length())) {
                value.entry().replyField(call.reply());
                value.entry().replyValue(call.reply());
                replied += 2;
            }
            String here = cursor(visited >= count, value.entry().field());
            more = value.next(path);
            if (more && !here.equals(START)) {
                cursor = here;
                more = false;
            }
        }
        reply(call, mark, replied, cursor);
    }

    private static boolean hasFewFields(PathHashValue value, PathKey path) {
        int fields = 0;
        for (boolean more = value.find(path); more && fields <= FEW_FIELDS; more = value.next(path)) {
            fields++;
        }
        return fields <= FEW_FIELDS;
    }

    private static boolean seekBehind(SlotCall call, PathHashValue value, PathKey path, MemorySegment field) {
        PathKey next = new PathKey(call.buffer(1)).path(call.request(), 2).field(field, 0, field.byteSize()).behind();
        return value.seek(next) && value.entry().beginsWith(path);
    }
}
