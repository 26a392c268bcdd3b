package io.granary.modules.json;

import io.granary.modules.json.document.Document;
import io.granary.modules.json.document.DocumentBuilder;
import io.granary.modules.json.document.JsonType;
import io.granary.modules.json.path.JsonPath;
import io.granary.modules.json.path.Matches;
import io.granary.modules.json.path.PathSearch;
import io.granary.slots.command.CommandException;
import io.granary.slots.command.Errors;
import io.granary.slots.command.SlotCall;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.memory.Layouts;
import io.granary.slots.packed.NativeBytes;
import java.lang.foreign.MemorySegment;

/**
 * A new value for a path: the whole document, the values that the path selects, or a new member. The constructor finds the place and
 * refuses what cannot be done, so {@link #apply} fails only if memory runs out.
 */
final class JsonAssignment {

    /** Which of the places that a path names may get a value. */
    enum When { ALWAYS, NEW, EXISTING }

    private static final CommandException NOT_AT_ROOT = new CommandException("ERR new objects must be created at the root");
    private static final CommandException NOT_DEFINITE = new CommandException("Err wrong static path");
    private static final CommandException NO_SUCH_INDEX = new CommandException("ERR array index out of range");
    private static final CommandException NOT_UTF_8 = new CommandException("Couldn't parse as UTF-8 string");

    private enum Place { NONE, DOCUMENT, VALUES, MEMBER }

    private final SlotCall call;
    private final int keyArg;
    private long record;
    private final JsonPath path;
    private final JsonArguments value;
    private final Place place;

    /** The values to replace, or the object that gets a member. */
    private Matches matches = new Matches();

    /** The name of the new member. */
    private byte[] name = {};

    /** @param record the record of the key, which has a document, or {@link SlotStore#NONE} */
    JsonAssignment(SlotCall call, int keyArg, long record, JsonPath path, JsonArguments value, When when) {
        this.call = call;
        this.keyArg = keyArg;
        this.record = record;
        this.path = path;
        this.value = value;
        this.place = place(when);
    }

    private Place place(When when) {
        boolean exists = record != SlotStore.NONE;
        if (path.isRoot()) {
            requireLength(value.bytes().length());
            return when == (exists ? When.NEW : When.EXISTING) ? Place.NONE : Place.DOCUMENT;
        }
        if (!exists) {
            if (when == When.EXISTING) {
                return Place.NONE;
            }
            throw NOT_AT_ROOT;
        }
        if (when != When.NEW) {
            JsonValue.Selection selection = JsonValue.select(call, keyArg, record, path, false);
            record = selection.record();
            matches = selection.matches();
            if (!matches.isEmpty()) {
                requireRoom(JsonValue.document(call, record));
                return Place.VALUES;
            }
        }
        Document document = JsonValue.document(call, record);
        return when != When.EXISTING && findParent(document) ? Place.MEMBER : Place.NONE;
    }

    private void requireLength(long bytes) {
        if (bytes > call.settings().stringBytesMax()) {
            throw Errors.STRING_TOO_LONG;
        }
    }

    private void requireRoom(Document document) {
        long length = document.length();
        for (int match : matches.outermostFromTheEnd()) {
            JsonEdit.requireDepth(matches.depth(match), value.depth());
            long at = matches.value(match);
            length += value.bytes().length() - (document.end(at) - at);
        }
        requireLength(length);
        if (matches.size() > 1) {
            call.requireMemory(JsonEdit.COPIES * (length - document.length()));
        }
    }

    /** Finds the object that gets a member with the last name of the path. Returns false if there is none, or if it has this member. */
    private boolean findParent(Document document) {
        if (!path.isDefinite()) {
            throw NOT_DEFINITE;
        }
        byte[] last = path.lastName();
        if (last == null) {
            if (PathSearch.first(document, path) < 0) {
                throw NO_SUCH_INDEX;
            }
            return false;
        }
        matches = PathSearch.all(document, path.parent());
        if (matches.isEmpty() || document.type(matches.value(0)) != JsonType.OBJECT
                || document.member(matches.value(0), last) >= 0) {
            return false;
        }
        // Other servers load no file with such a name. Earlier releases have accepted and replicated it.
        if (!call.settings().streamed() && !DocumentBuilder.isText(MemorySegment.ofArray(last), 0, last.length)) {
            throw NOT_UTF_8;
        }
        JsonEdit.requireDepth(matches.depth(0) + 1, value.depth());
        requireLength(document.length() + last.length + value.bytes().length());
        name = last;
        return true;
    }

    /** Whether there is a place for the value. */
    boolean isPossible() {
        return place != Place.NONE;
    }

    boolean differsFromOldReleases() {
        return matches.differFromOldReleases();
    }

    /**
     * Sets the value. Returns false if there is no place for it.
     *
     * @param event for keyspace notifications
     */
    boolean apply(String event) {
        switch (place) {
            case NONE -> { }
            case DOCUMENT -> {
                JsonValue.put(call, keyArg, record, value.bytes());
                call.changed(keyArg, event);
            }
            case VALUES -> replaceAll(event);
            case MEMBER -> addMember(event);
        }
        return isPossible();
    }

    private void replaceAll(String event) {
        int[] outermost = matches.outermostFromTheEnd();
        try (JsonEdit edit = new JsonEdit(call, keyArg, record, outermost.length)) {
            for (int match : outermost) {
                edit.select(matches, match);
                edit.replace(matches, value.bytes());
            }
            edit.commit(event);
        }
    }

    private void addMember(String event) {
        try (JsonEdit edit = new JsonEdit(call, keyArg, record, 1); NativeBytes member = new NativeBytes()) {
            edit.select(matches, 0);
            edit.enter(matches.value());
            new DocumentBuilder(member).string(Layouts.nativeCopy(name), 0, name.length);
            member.append(value.bytes().segment(), 0, value.bytes().length());
            edit.replace(edit.document().end(matches.value()), 0, member, 0, member.length(), 1);
            edit.commit(event);
        }
    }
}
