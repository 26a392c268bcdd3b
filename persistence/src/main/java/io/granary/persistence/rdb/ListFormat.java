package io.granary.persistence.rdb;

import io.granary.slots.keyspace.Encoding;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/** The formats of lists in an RDB: element by element, or as the nodes of a quicklist. Before Redis 7, these nodes were ziplists. */
final class ListFormat extends ValueFormat {

    /** The first RDB version whose list nodes are listpacks. */
    private static final int VERSION_OF_LISTPACKS = 10;

    /** The code for a node that is a single element of any length. Other nodes are listpacks. */
    private static final int PLAIN_NODE = 1;
    private static final int PACKED_NODE = 2;

    ListFormat() {
        super(ValueType.LIST, RdbFormat.TYPE_LIST, RdbFormat.TYPE_LIST_ZIPLIST, RdbFormat.TYPE_LIST_QUICKLIST,
                RdbFormat.TYPE_LIST_QUICKLIST_2);
    }

    @Override
    int rdbType(Encoding encoding, int version) {
        return encoding == Encoding.LISTPACK && version >= VERSION_OF_LISTPACKS
                ? RdbFormat.TYPE_LIST_QUICKLIST_2 : RdbFormat.TYPE_LIST;
    }

    @Override
    void write(int rdbType, Encoding encoding, MemorySegment bytes, long offset, long length, RdbOutput out)
            throws IOException {
        if (rdbType == RdbFormat.TYPE_LIST) {
            out.length(Listpack.count(bytes, offset));
            out.elements(bytes, offset);
        } else {
            out.length(1);
            out.length(PACKED_NODE);
            out.string(bytes, offset, length);
        }
    }

    @Override
    @Nullable RdbEntries entries(int rdbType, RdbInput in) throws IOException {
        return switch (rdbType) {
            case RdbFormat.TYPE_LIST -> in.entries("a number of elements", into -> in.elements(into, 1));
            case RdbFormat.TYPE_LIST_ZIPLIST -> null;
            default -> in.entries("a number of nodes", into -> readNode(rdbType, in, into));
        };
    }

    @Override
    Encoding whole(int rdbType, RdbInput in, NativeBytes entries) throws IOException {
        if (Listpack.isEnd(entries.segment(), Listpack.first(0))) {
            throw in.damage("a list is empty");
        }
        return Encoding.LISTPACK;
    }

    @Override
    Encoding read(int rdbType, RdbInput in, NativeBytes into) throws IOException {
        ListpackBuilder elements = new ListpackBuilder(into);
        readNode(rdbType, in, elements);
        elements.end();
        return whole(rdbType, in, into);
    }

    private static void readNode(int rdbType, RdbInput in, ListpackBuilder elements) throws IOException {
        long container = rdbType == RdbFormat.TYPE_LIST_QUICKLIST_2 ? in.length() : PACKED_NODE;
        try (NativeBytes node = new NativeBytes()) {
            if (rdbType != RdbFormat.TYPE_LIST_QUICKLIST_2) {
                in.string(node);
                if (!Ziplist.copy(node, elements)) {
                    throw in.damage("a ziplist is damaged");
                }
            } else if (container == PLAIN_NODE) {
                in.string(node);
                elements.add(node.segment(), 0, (int) node.length());
            } else if (container == PACKED_NODE) {
                in.listpack(node);
                elements.addAll(node.segment());
            } else {
                throw in.refusal("no node of a list is of kind " + container);
            }
        }
    }
}
