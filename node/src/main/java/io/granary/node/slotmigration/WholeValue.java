package io.granary.node.slotmigration;

import io.granary.slots.command.ValueKind;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.ListpackBuilder;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.packed.PackedElement;
import java.util.function.Consumer;

/**
 * Collects the parts of a large value whose type has a {@linkplain ValueKind#hasNewForm new form}, and divides its known form into parts
 * again. So the target of a slot move may have an older version.
 */
final class WholeValue implements AutoCloseable {

    private static final int PART_BYTES = 4096;

    private final NativeBytes collected = NativeBytes.shared();
    private final NativeBytes known = NativeBytes.shared();
    private final NativeBytes part = NativeBytes.shared();
    private final PackedElement element = new PackedElement();

    /** Takes a listpack with the next bytes of the value. */
    void take(NativeBytes listpack) {
        for (long at = Listpack.first(0); !Listpack.isEnd(listpack.segment(), at); at = Listpack.next(listpack.segment(), at)) {
            element.read(listpack.segment(), at);
            collected.append(element.bytes(), element.offset(), element.length());
        }
    }

    /** Passes the parts of the value that was taken to a consumer. */
    void forEachPart(ValueKind kind, Consumer<NativeBytes> consumer) {
        known.clear();
        NativeBytes value = kind.writeKnownForm(collected.segment(), 0, collected.length(), known) ? known : collected;
        for (long at = 0; at < value.length(); at += PART_BYTES) {
            part.clear();
            ListpackBuilder builder = new ListpackBuilder(part);
            builder.add(value.segment(), at, (int) Math.min(PART_BYTES, value.length() - at));
            builder.end();
            consumer.accept(part);
        }
        known.clear();
        collected.clear();
    }

    @Override
    public void close() {
        collected.close();
        known.close();
        part.close();
    }
}
