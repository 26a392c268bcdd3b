package io.granary.modules.json;

import io.granary.modules.json.document.Document;
import io.granary.modules.json.document.DocumentBuilder;
import io.granary.modules.json.document.JsonType;
import io.granary.slots.packed.NativeBytes;

/** Merges a patch into a value (RFC 7396). */
final class JsonMerge {

    private JsonMerge() {}

    /** Appends the value at a position as it is after a patch. */
    static void merge(Document document, long at, Document patch, NativeBytes into) {
        merge(document, at, patch, 0, new DocumentBuilder(into));
    }

    /** @param at the position of the value, or -1 if there is none */
    private static void merge(Document document, long at, Document patch, long patchAt, DocumentBuilder out) {
        if (patch.type(patchAt) != JsonType.OBJECT) {
            out.copy(patch, patchAt);
            return;
        }
        JsonEdit.requireDepth(out.depth(), 1);
        out.beginObject();
        boolean object = at >= 0 && document.type(at) == JsonType.OBJECT;
        if (object) {
            members(document, at, patch, patchAt, out);
        }
        long end = patch.end(patchAt);
        for (long name = patch.first(patchAt); name < end; ) {
            long value = patch.end(name);
            if (patch.type(value) != JsonType.NULL && !(object && document.member(at, patch, name) >= 0)) {
                out.name(patch, name);
                merge(document, -1, patch, value, out);
            }
            name = patch.end(value);
        }
        out.end();
    }

    /** Adds the members of an object, as far as the patch does not remove them. */
    private static void members(Document document, long at, Document patch, long patchAt, DocumentBuilder out) {
        long end = document.end(at);
        for (long name = document.first(at); name < end; ) {
            long value = document.end(name);
            long change = patch.member(patchAt, document, name);
            long changed = change < 0 ? -1 : patch.end(change);
            if (change < 0 || patch.type(changed) != JsonType.NULL) {
                out.name(document, name);
                if (change < 0) {
                    out.copy(document, value);
                } else {
                    merge(document, value, patch, changed, out);
                }
            }
            name = document.end(value);
        }
    }
}
