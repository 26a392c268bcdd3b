package io.granary.slots.pathhash;

import static io.granary.slots.command.CommandFlag.DENYOOM;
import static io.granary.slots.command.CommandFlag.READONLY;
import static io.granary.slots.command.CommandFlag.WRITE;
import static io.granary.slots.command.KeyFlag.ACCESS;
import static io.granary.slots.command.KeyFlag.DELETE;
import static io.granary.slots.command.KeyFlag.RO;
import static io.granary.slots.command.KeyFlag.RW;
import static io.granary.slots.command.KeyFlag.UPDATE;

import io.granary.resp.Request;
import io.granary.slots.command.Command;
import io.granary.slots.command.Effects;
import io.granary.slots.command.Errors;
import io.granary.slots.command.FeatureLevel;
import io.granary.slots.command.Group;
import io.granary.slots.command.SlotCall;
import io.granary.slots.memory.MemoryExhaustedException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The commands that set, return and delete fields of paths. */
public final class PathHashCommands {

    public static final List<Command<SlotCall>> TABLE = Command.family(
            Group.PATHHASH,
        Command.of("PHSET", "key path [FNX | FXX] FIELDS numfields:integer field value [field value ...]", PathHashCommands::set)
                .doc("Valkey 9.2.0", "O(N*log(M)) where N is the number of fields and M the size of the path hash.",
                        "Sets fields of a path in a path hash.")
                .arity(-7)
                .flags(WRITE, DENYOOM)
                .keys(RW, UPDATE)
                .since(FeatureLevel.V0_7_0),
        Command.of("PHMSET", "key path FIELDS numfields:integer field value [field value ...]"
                                + " [path FIELDS numfields:integer field value [field value ...] ...]",
                        PathHashCommands::setMany)
                .doc("Valkey 9.2.0", "O(N*log(M)) where N is the number of fields and M the size of the path hash.",
                        "Sets fields of several paths in a path hash.")
                .arity(-7)
                .flags(WRITE, DENYOOM)
                .keys(RW, UPDATE)
                .since(FeatureLevel.V0_7_0),
        Command.of("PHGET", "key path field [field ...]", PathHashCommands::get)
                .doc("Valkey 9.2.0", "O(N*log(M)) where N is the number of fields and M the size of the path hash.",
                        "Returns fields of a path in a path hash.")
                .flags(READONLY)
                .keys(RO, ACCESS),
        Command.of("PHMGET", "key path FIELDS numfields:integer field [field ...] [path FIELDS numfields:integer field [field ...] ...]",
                        PathHashCommands::getMany)
                .doc("Valkey 9.2.0", "O(N*log(M)) where N is the number of fields and M the size of the path hash.",
                        "Returns fields of several paths in a path hash.")
                .arity(-6)
                .flags(READONLY)
                .keys(RO, ACCESS),
        Command.of("PHGETALL", "key path", PathHashCommands::getAll)
                .doc("Valkey 9.2.0", "O(N) where N is the number of fields.", "Returns all fields of a path in a path hash.")
                .flags(READONLY)
                .keys(RO, ACCESS),
        Command.of("PHDEL", "key path [field ...]", PathHashCommands::delete)
                .doc("Valkey 9.2.0", "O(N*log(M)) where N is the number of fields and M the size of the path hash.",
                        "Deletes fields of a path in a path hash, or the whole path.")
                .flags(WRITE)
                .keys(RW, DELETE)
                .since(FeatureLevel.V0_7_0));

    private PathHashCommands() {}

    // -- changes

    private static void set(SlotCall call) {
        boolean onlyNew = call.is(3, "FNX");
        boolean onlyPresent = call.is(3, "FXX");
        FieldGroup group = FieldGroup.of(call, 2, onlyNew || onlyPresent ? 4 : 3, 2);
        if (group.end() != call.argc()) {
            throw Errors.SYNTAX;
        }
        PathHashValue value = PathHashValue.toWrite(call);
        if (onlyNew || onlyPresent) {
            PathKey key = PathKey.of(call, 2);
            for (int i = group.first(); i < group.end(); i += 2) {
                if ((value != null && value.find(key.field(call.request(), i))) != onlyPresent) {
                    call.reply().nullBulk();
                    return;
                }
            }
        }
        setAll(call, value, List.of(group), "phset");
    }

    private static void setMany(SlotCall call) {
        List<FieldGroup> groups = FieldGroup.all(call, 2, 2);
        setAll(call, PathHashValue.toWrite(call), groups, "phmset");
    }

    private static void setAll(SlotCall call, @Nullable PathHashValue found, List<FieldGroup> groups, String event) {
        Request request = call.request();
        requireFits(request, groups);
        PathHashValue value = found != null ? found : PathHashValue.create(call);
        PathKey key = new PathKey(call.buffer(0));
        long done = 0;
        try {
            for (FieldGroup group : groups) {
                key.path(request, group.path());
                for (int i = group.first(); i < group.end(); i += 2) {
                    value.set(key.field(request, i), request.bytes(), request.offset(i + 1), request.length(i + 1));
                    done++;
                }
            }
        } catch (MemoryExhaustedException full) {
            keepPart(call, value, groups, done, event);
            throw full;
        }
        call.changed(1, event, done);
        call.reply().ok();
    }

    private static void requireFits(Request request, List<FieldGroup> groups) {
        for (FieldGroup group : groups) {
            for (int i = group.first(); i < group.end(); i += 2) {
                if (!PathHashKind.fits(request.length(group.path()), request.length(i), request.length(i + 1))) {
                    throw Errors.STRING_TOO_LONG;
                }
            }
        }
    }

    /** Keeps the fields that were set before the memory ran out, also on replicas. */
    private static void keepPart(SlotCall call, PathHashValue value, List<FieldGroup> groups, long done, String event) {
        if (value.isEmpty()) {
            call.store().remove(value.record(), call.hash(1));
        }
        if (done == 0) {
            return;
        }
        call.changed(1, event, done);
        if (call.recording()) {
            Effects effects = call.rewrite((int) (2 + 5 * done)).arg("PHMSET").arg(call.request(), 1);
            long left = done;
            for (FieldGroup group : groups) {
                for (int i = group.first(); i < group.end() && left > 0; i += 2, left--) {
                    effects.arg(call.request(), group.path()).arg("FIELDS").arg(1).arg(call.request(), i).arg(call.request(), i + 1);
                }
            }
        }
    }

    private static void delete(SlotCall call) {
        PathHashValue value = PathHashValue.toWrite(call);
        if (value == null) {
            call.reply().integer(0);
            return;
        }
        PathKey key = PathKey.of(call, 2);
        long deleted = 0;
        if (call.argc() == 3) {
            value.own(key);
            deleted = Math.min(1, value.remove(key));
        }
        for (int i = 3; i < call.argc(); i++) {
            value.own(key.field(call.request(), i));
        }
        for (int i = 3; i < call.argc(); i++) {
            deleted += value.remove(key.field(call.request(), i));
        }
        if (deleted > 0) {
            call.changedMany(deleted);
            value.removed(call, "phdel");
        }
        call.reply().integer(deleted);
    }

    // -- look-ups

    private static void get(SlotCall call) {
        PathHashValue value = PathHashValue.toRead(call);
        call.reply().array(call.argc() - 3L);
        replyFields(call, value, PathKey.of(call, 2), 3, call.argc());
    }

    private static void getMany(SlotCall call) {
        List<FieldGroup> groups = FieldGroup.all(call, 2, 1);
        PathHashValue value = PathHashValue.toRead(call);
        call.reply().array(groups.stream().mapToLong(group -> group.end() - group.first()).sum());
        for (FieldGroup group : groups) {
            replyFields(call, value, PathKey.of(call, group.path()), group.first(), group.end());
        }
    }

    /** Writes the values of the fields in some arguments, with nulls for the missing ones. */
    static void replyFields(SlotCall call, @Nullable PathHashValue value, PathKey path, int first, int end) {
        for (int i = first; i < end; i++) {
            if (value != null && value.find(path.field(call.request(), i))) {
                value.entry().replyValue(call.reply());
            } else {
                call.reply().nullBulk();
            }
        }
    }

    private static void getAll(SlotCall call) {
        PathHashValue value = PathHashValue.toRead(call);
        if (value == null) {
            call.reply().map(0);
        } else {
            replyAll(call, value, PathKey.of(call, 2));
        }
    }

    /** Writes all fields of a path with their values. */
    static void replyAll(SlotCall call, PathHashValue value, PathKey path) {
        long mark = call.reply().buffer().mark();
        long fields = 0;
        for (boolean more = value.find(path); more; more = value.next(path)) {
            value.entry().replyField(call.reply());
            value.entry().replyValue(call.reply());
            fields++;
        }
        call.reply().mapBefore(mark, fields);
    }
}
