package io.granary.modules.vector;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.modules.DataTypes;
import io.granary.modules.WithModules;
import io.granary.slots.keyspace.LargeValueVisitor;
import io.granary.slots.keyspace.NotedKeys;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.SnapshotVisitor;
import io.granary.slots.keyspace.SnapshotWalk;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.transcript.InProcess;
import io.granary.slots.tree.CutNote;
import io.granary.slots.types.PackedParts;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A vector set changes during a snapshot. */
@Tag("system")
class VectorSnapshotTest {

    private static final int ELEMENTS = 400;

    /** The parts of the vector set that a snapshot shows. */
    private static final class Shown implements SnapshotVisitor, LargeValueVisitor {

        private final List<String> shown = new ArrayList<>();
        private final PackedParts parts;

        Shown(PackedParts parts) {
            this.parts = parts;
        }

        void add(NativeBytes part) {
            shown.add(HexFormat.of().formatHex(part.toArray()));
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
            add(parts.leaf(leaf));
        }

        @Override
        public void ends() {
            // all parts were shown
        }
    }

    @Test
    void aSnapshotHasTheElementsAndLinksFromItsBeginning() {
        try (InProcess server = WithModules.server(false, 0);
                PackedParts parts = new PackedParts(DataTypes.KINDS, server.keyspace().newTrees())) {
            SampleVectors vectors = new SampleVectors(2, 8);
            vectors.add(server, 0, ELEMENTS, "M", "4");
            SlotStore store = server.keyspace().store(0, 0);
            Shown before = new Shown(parts);
            parts.forEach(store, store.find(SampleVectors.ascii("v")), before::add);
            long bytes = store.bytes();

            Shown shown = new Shown(parts);
            SnapshotWalk walk = server.keyspace().snapshot(null, shown);
            walk.begin(() -> { });
            int changed = 0;
            do {
                server.ask("VREM v " + changed);
                vectors.add(server, ELEMENTS + changed, 1, "M", "4");
                vectors.add(server, ELEMENTS - 1 - changed, 1, "M", "4", "SETATTR", "{}");
                changed++;
            } while (walk.step(1));

            assertThat(changed).isGreaterThan(2);
            assertThat(shown.shown).isEqualTo(before.shown);
            assertThat(server.keyspace().snapshotBytes()).isZero();
            server.ask("DEL v");
            while (server.keyspace().reclaim()) {
                // frees the cells step by step
            }
            assertThat(bytes).isPositive();
            assertThat(server.keyspace().usedMemory()).isLessThan(bytes / 2);
        }
    }
}
