package io.granary.modules.bloom;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.modules.DataTypes;
import io.granary.modules.WithModules;
import io.granary.resp.Frame;
import io.granary.slots.keyspace.LargeValueVisitor;
import io.granary.slots.keyspace.NotedKeys;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.SnapshotVisitor;
import io.granary.slots.keyspace.SnapshotWalk;
import io.granary.slots.packed.Listpack;
import io.granary.slots.packed.PackedElement;
import io.granary.slots.transcript.InProcess;
import io.granary.slots.tree.CutNote;
import io.granary.slots.types.PackedParts;
import java.io.ByteArrayOutputStream;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/** A large filter changes during a snapshot. */
class BloomSnapshotTest {

    /** A leaf, and the inner nodes above it. */
    private static final long COPIED_BYTES_MAX = 4096;

    private static final int HASHES = 8;

    /** The bytes of the filter that a snapshot shows. */
    private static final class Shown implements SnapshotVisitor, LargeValueVisitor {

        private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        private final PackedParts parts;

        Shown(PackedParts parts) {
            this.parts = parts;
        }

        @Override
        public void visit(int database, SlotStore store, NotedKeys notes, long record) {
            throw new AssertionError("a small value");
        }

        @Override
        public LargeValueVisitor largeValues() {
            return this;
        }

        @Override
        public void begins(CutNote value) {
            parts.begin(value);
        }

        @Override
        public void leaf(long leaf, long elements) {
            MemorySegment part = parts.leaf(leaf).segment();
            PackedElement element = new PackedElement().read(part, Listpack.first(0));
            bytes.writeBytes(element.bytes().asSlice(element.offset(), element.length()).toArray(ValueLayout.JAVA_BYTE));
        }

        @Override
        public boolean rest() {
            return false;
        }

        @Override
        public void ends() {
            // the bytes are complete
        }
    }

    /** The header and the bits, as BF.SCANDUMP returns them. */
    private static byte[] bytes(InProcess server) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        for (String iterator : new String[] {"0", "1"}) {
            Frame data = server.ask("BF.SCANDUMP k " + iterator).items().get(1);
            bytes.writeBytes(data.text().getBytes(StandardCharsets.ISO_8859_1));
        }
        return bytes.toByteArray();
    }

    @Test
    void anItemThatIsAddedDuringASnapshotCopiesOnlyTheLeavesWithItsBits() {
        try (InProcess server = WithModules.server(false, 0);
                PackedParts parts = new PackedParts(DataTypes.KINDS, server.keyspace().newTrees())) {
            server.ask("BF.RESERVE k 0.01 1000000");
            server.ask("BF.ADD k before");
            byte[] before = bytes(server);
            Shown shown = new Shown(parts);
            SnapshotWalk walk = server.keyspace().snapshot(null, shown);
            walk.begin(() -> { });

            server.ask("BF.ADD k during");
            assertThat(server.keyspace().snapshotBytes()).isBetween(1L, (HASHES + 1) * COPIED_BYTES_MAX);
            while (walk.step(1)) {
                assertThat(server.ask("BF.MEXISTS k before during after").items()).extracting(Frame::text).containsExactly("1", "1", "0");
            }
            assertThat(shown.bytes.toByteArray()).isEqualTo(before);
            assertThat(bytes(server)).isNotEqualTo(before);
        }
    }
}
