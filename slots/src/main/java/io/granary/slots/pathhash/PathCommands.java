package io.granary.slots.pathhash;

import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.DELETE;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.RW;

import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.packed.NativeBytes;
import java.util.List;

/** The commands on whole paths of a path hash. */
public final class PathCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.PATHHASH,
        Command.of("PHPATHDEL", "key path [WITHSUBPATHS]", PathCommands::delete)
                .doc("Valkey 9.2.0", "O(N*log(M)) where N is the number of deleted fields and M the size of the path hash.",
                        "Deletes a path of a path hash, or all paths that begin with it.")
                .arity(-3)
                .flags(WRITE)
                .keys(RW, DELETE)
                .since(FeatureLevel.V0_7_0),
        Command.of("PHPATHEXISTS", "key path", PathCommands::exists)
                .doc("Valkey 9.2.0", "O(log(M)) where M is the size of the path hash.", "Tells whether a path hash has a path.")
                .flags(READONLY)
                .keys(RO),
        Command.of("PHPATHCOUNT", "key [PREFIX prefix:string]", PathCommands::count)
                .doc("Valkey 9.2.0", "O(N*log(M)) where N is the number of paths and M the size of the path hash.",
                        "Returns the number of paths of a path hash.")
                .arity(-2)
                .flags(READONLY)
                .keys(RO),
        Command.of("PHPATHSCAN", "key cursor:string [PREFIX prefix:string] [COUNT count:integer]", PathScan::paths)
                .doc("Valkey 9.2.0", "O(N*log(M)) where N is the count and M the size of the path hash.",
                        "Iterates over the paths of a path hash.")
                .arity(-3)
                .flags(READONLY)
                .keys(RO, ACCESS),
        Command.of("PHSCAN", "key path cursor:string [MATCH pattern] [COUNT count:integer]", PathScan::fields)
                .doc("Valkey 9.2.0", "O(N) where N is the count.", "Iterates over the fields of a path in a path hash.")
                .arity(-4)
                .flags(READONLY)
                .keys(RO, ACCESS),
        Command.of("PHPREFIXES", "key path [COUNT count:integer] [MAXPATHLEN length:integer] [LENGTHS] [EXCLUDESELF]"
                                + " [WITHVALUES | FIELDS numfields:integer field [field ...]]",
                        PathPrefixes::reply)
                .doc("Valkey 9.2.0", "O(N*log(M)) where N is the number of paths found and M the size of the path hash.",
                        "Returns the paths of a path hash that a path begins with.")
                .arity(-3)
                .flags(READONLY)
                .keys(RO, ACCESS));

    private PathCommands() {}

    private static PathKey key(SlotCall call) {
        return new PathKey(call.buffer(0));
    }

    private static void delete(SlotCall call) {
        boolean many = call.argc() > 3;
        if (many && (call.argc() > 4 || !call.is(3, "WITHSUBPATHS"))) {
            throw Errors.SYNTAX;
        }
        PathHashValue value = PathHashValue.toWrite(call);
        if (value == null) {
            call.reply().integer(0);
            return;
        }
        value.own(many ? prefix(call, 2) : PathKey.of(call, 2));
        long deleted = many ? deleteAll(call, value) : Math.min(1, value.remove(PathKey.of(call, 2)));
        if (deleted > 0) {
            call.changedMany(deleted);
            value.removed(call, "phpathdel");
        }
        call.reply().integer(deleted);
    }

    private static long deleteAll(SlotCall call, PathHashValue value) {
        PathKey prefix = prefix(call, 2);
        PathKey path = new PathKey(call.buffer(1));
        long deleted = 0;
        while (value.find(prefix)) {
            NativeBytes found = value.entry().path();
            value.remove(path.path(found.segment(), 0, found.length()));
            deleted++;
        }
        return deleted;
    }

    /** The beginning of all entries whose path begins with an argument. */
    static PathKey prefix(SlotCall call, int argument) {
        Request request = call.request();
        return key(call).prefix(request.bytes(), request.offset(argument), request.length(argument));
    }

    private static void exists(SlotCall call) {
        PathHashValue value = PathHashValue.toRead(call);
        call.reply().integer(value != null && value.find(PathKey.of(call, 2)) ? 1 : 0);
    }

    private static void count(SlotCall call) {
        boolean some = call.argc() > 2;
        if (some && (call.argc() != 4 || !call.is(2, "PREFIX"))) {
            throw Errors.SYNTAX;
        }
        PathHashValue value = PathHashValue.toRead(call);
        call.reply().integer(value == null ? 0 : paths(call, value, some ? prefix(call, 3) : key(call)));
    }

    private static long paths(SlotCall call, PathHashValue value, PathKey prefix) {
        PathKey next = new PathKey(call.buffer(1));
        long count = 0;
        for (boolean more = value.find(prefix); more; more = nextPath(value, next) && value.entry().beginsWith(prefix)) {
            count++;
        }
        return count;
    }

    /** Moves from an entry to the next path. Returns false after the last one. {@code next} is only used by this method. */
    static boolean nextPath(PathHashValue value, PathKey next) {
        NativeBytes path = value.entry().path();
        return value.seek(next.path(path.segment(), 0, path.length()).behind());
    }
}
