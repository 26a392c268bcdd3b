package io.granary.modules.search.index;

import io.granary.modules.search.storage.DocumentSet;
import io.granary.modules.search.vector.SavedLinks;
import io.granary.slots.packed.NativeBytes;
import java.util.ArrayDeque;
import java.util.Deque;

/** Writes the links of all vectors of some indexes for {@link SavedLinks}, in steps between which keys and indexes may change. */
public final class LinkWriter {

    private record Field(String index, String name) {}

    private final String scope;
    private final Deque<Field> fields = new ArrayDeque<>();
    private int next;

    /** @param scope distinguishes these indexes from others in the file */
    public LinkWriter(Indexes indexes, String scope) {
        this.scope = scope;
        for (Index index : indexes.all()) {
            index.fields().graphs().keySet().forEach(field -> fields.add(new Field(index.definition().name(), field)));
        }
    }

    /**
     * Appends the next vectors. Returns whether there are more.
     *
     * @param indexes the same as before, or those that have replaced them
     */
    public boolean step(Indexes indexes, NativeBytes into) {
        Field field = fields.peek();
        if (field == null) {
            return false;
        }
        Index index = indexes.find(field.index);
        next = index == null ? DocumentSet.END : index.links().write(scope, field.name, next, into);
        if (next == DocumentSet.END) {
            fields.remove();
            next = 0;
        }
        return !fields.isEmpty();
    }
}
