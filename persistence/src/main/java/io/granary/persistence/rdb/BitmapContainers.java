package io.granary.persistence.rdb;

import static io.granary.slots.memory.Layouts.INT;
import static io.granary.slots.memory.Layouts.LONG;

import io.granary.slots.bitmap.BitmapKind;
import io.granary.slots.bitmap.PortableContainer;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.tree.IndexTree;
import java.lang.foreign.MemorySegment;

/** The containers of a bitmap in their order. Each has a place, to which a reader can return. */
sealed interface BitmapContainers {

    /** The place after the last container. */
    long END = -1;

    long first();

    /** The number of a container within its bitmap. */
    long number(long place);

    /** Selects a container. Returns the place of the next one. */
    long show(long place, PortableContainer container);

    /** The place of a container is its number. */
    record InTree(IndexTree tree) implements BitmapContainers {

        @Override
        public long first() {
            return tree.seekFrom(0) ? tree.index() : END;
        }

        @Override
        public long number(long place) {
            return place;
        }

        @Override
        public long show(long place, PortableContainer container) {
            tree.find(place);
            PackedElement element = tree.element();
            container.at(element.bytes(), element.offset(), element.length());
            return tree.next() ? tree.index() : END;
        }
    }

    /** The place of a container is an offset in a buffer, which has for each: {@code number 8 | length 4 | container}. */
    record Collected(NativeBytes bytes) implements BitmapContainers {

        private static final int HEAD_BYTES = Long.BYTES + Integer.BYTES;

        /** Adds the containers of a part to a buffer. */
        static void add(MemorySegment part, NativeBytes collected) {
            for (long at = Listpack.first(0); !Listpack.isEnd(part, at); at = Listpack.skip(part, at, 2)) {
                long value = Listpack.next(part, at);
                if (Listpack.integer(part, at) == BitmapKind.LENGTH) {
                    continue;
                }
                int length = Listpack.stringLength(part, value);
                long head = collected.length();
                MemorySegment memory = collected.resize(head + HEAD_BYTES);
                memory.set(LONG, head, Listpack.integer(part, at));
                memory.set(INT, head + Long.BYTES, length);
                collected.append(part, Listpack.stringOffset(part, value), length);
            }
        }

        @Override
        public long first() {
            return place(0);
        }

        private long place(long offset) {
            return offset < bytes.length() ? offset : END;
        }

        @Override
        public long number(long place) {
            return bytes.segment().get(LONG, place);
        }

        @Override
        public long show(long place, PortableContainer container) {
            int length = bytes.segment().get(INT, place + Long.BYTES);
            container.at(bytes.segment(), place + HEAD_BYTES, length);
            return place(place + HEAD_BYTES + length);
        }
    }
}
