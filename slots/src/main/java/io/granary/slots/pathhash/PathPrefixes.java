package io.granary.slots.pathhash;

import io.granary.resp.Request;
import io.granary.slots.command.Errors;
import io.granary.slots.command.SlotCall;
import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/** The command PHPREFIXES: it returns the paths that a path begins with, the longest one first. */
final class PathPrefixes {
    private final SlotCall call;
    private final PathKey key;
    private long count = Long.MAX_VALUE;
    private long lengthMax = Long.MAX_VALUE;
    private boolean lengths;
    private boolean excludesSelf;
    private boolean withValues;
    private @Nullable FieldGroup fields;

    private PathPrefixes(SlotCall call) {
        this.call = call;
        this.key = new PathKey(call.buffer(0));
        boolean counted = false;
        boolean limited = false;
        for (int i = 3; i < call.argc(); i++) {
            if (call.is(i, "COUNT") && !counted) {
                counted = true;
                count = number(++i, 1);
            } else if (call.is(i, "MAXPATHLEN") && !limited) {
                limited = true;
                lengthMax = number(++i, 0);
            } else if (call.is(i, "LENGTHS") && !lengths) {
                lengths = true;
            } else if (call.is(i, "EXCLUDESELF") && !excludesSelf) {
                excludesSelf = true;
            } else if (call.is(i, "WITHVALUES") && !withValues && fields == null) {
                withValues = true;
            } else if (call.is(i, "FIELDS") && !withValues && fields == null) {
                FieldGroup group = FieldGroup.of(call, 2, i, 1);
                fields = group;
                i = group.end() - 1;
            } else {
                throw Errors.SYNTAX;
            }
        }
    }

    private long number(int argument, long least) {
        if (argument == call.argc()) {
            throw Errors.SYNTAX;
        }
        return call.integerArg(argument, least, Errors.OUT_OF_RANGE);
    }

    static void reply(SlotCall call) {
        PathPrefixes prefixes = new PathPrefixes(call);
        PathHashValue value = PathHashValue.toRead(call);
        long mark = call.reply().buffer().mark();
        call.reply().arrayBefore(mark, value == null ? 0 : prefixes.write(value));
    }

    /**
     * Writes the paths. The last path that is not behind the given one either is a prefix of it, or shows how long the next prefix can
     * be at most: all longer ones would lie between the two.
     */
    private long write(PathHashValue value) {
        Request request = call.request();
        int offset = request.offset(2);
        int whole = request.length(2);
        long length = Math.min(lengthMax, excludesSelf ? whole - 1 : whole);
        long replied = 0;
        while (length >= 0 && replied < count && value.seekBefore(key.path(request.bytes(), offset, length).behind())) {
            NativeBytes path = value.entry().path();
            long common = common(request, offset, length, path);
            if (common == path.length()) {
                write(value, common);
                replied++;
                length = common - 1;
            } else {
                length = common;
            }
        }
        return replied;
    }

    private static long common(Request request, int offset, long length, NativeBytes path) {
        long most = Math.min(length, path.length());
        long differing = MemorySegment.mismatch(request.bytes(), offset, offset + most, path.segment(), 0, most);
        return differing < 0 ? most : differing;
    }

    private void write(PathHashValue value, long length) {
        Request request = call.request();
        FieldGroup selected = fields;
        if (withValues || selected != null) {
            call.reply().array(2);
        }
        if (lengths) {
            call.reply().integer(length);
        } else {
            call.reply().bulk(request.bytes(), request.offset(2), length);
        }
        key.path(request.bytes(), request.offset(2), length);
        if (withValues) {
            PathHashCommands.replyAll(call, value, key);
        } else if (selected != null) {
            call.reply().array(selected.end() - (long) selected.first());
            PathHashCommands.replyFields(call, value, key, selected.first(), selected.end());
        }
    }
}
