package io.granary.modules.json.document;

import io.granary.slots.packed.NativeBytes;

/**
 * Copies documents, and gives arrays of numbers another form: the usual one, which commands can change, or a short one.
 */
public final class ValueCopy {

    private final Document from;
    private final DocumentBuilder into;

    private ValueCopy(Document from, DocumentBuilder into) {
        this.from = from;
        this.into = into;
    }

    /** Appends a document without {@link ShortNumbers}. */
    public static void usual(Document from, NativeBytes into) {
        new ValueCopy(from, new DocumentBuilder(into, false)).copy(0);
    }

    /** Appends a document in which arrays have the form of {@link ShortNumbers} where possible. */
    public static void shortened(Document from, NativeBytes into) {
        new ValueCopy(from, new DocumentBuilder(into)).copy(0);
    }

    /** Returns the position after the value. */
    private long copy(long at) {
        JsonType type = from.type(at);
        if (!type.isContainer()) {
            into.copy(from, at);
            return from.end(at);
        }
        if (type == JsonType.OBJECT) {
            into.beginObject();
        } else {
            into.beginArray();
        }
        long end = from.end(at);
        for (long next = from.first(at); next != end; ) {
            if (type == JsonType.OBJECT) {
                into.name(from, next);
                next = from.end(next);
            }
            next = copy(next);
        }
        into.end();
        return end;
    }
}
