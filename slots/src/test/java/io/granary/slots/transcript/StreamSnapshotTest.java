package io.granary.slots.transcript;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.keyspace.LargeValueVisitor;
import io.granary.slots.keyspace.NotedKeys;
import io.granary.slots.keyspace.SlotStore;
import io.granary.slots.keyspace.SnapshotVisitor;
import io.granary.slots.keyspace.SnapshotWalk;
import io.granary.slots.keyspace.ValueType;
import io.granary.slots.packed.NativeBytes;
import io.granary.slots.tier.Seeds;
import io.granary.slots.tree.CutNote;
import io.granary.slots.types.PackedParts;
import java.io.ByteArrayOutputStream;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Snapshots show streams and their groups as they were at the cut, whatever random commands change meanwhile. */
@Tag("seeded")
@Tag("system")
class StreamSnapshotTest {

    private static final int REQUESTS = 300;
    private static final int SNAPSHOTS = 10;

    /** What a snapshot has shown of each stream. */
    private static final class Shown implements SnapshotVisitor, LargeValueVisitor {

        private final Map<String, String> streams = new TreeMap<>();
        private final PackedParts parts;
        private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        private String key = "";

        Shown(PackedParts parts) {
            this.parts = parts;
        }

        @Override
        public void visit(int database, SlotStore store, NotedKeys notes, long record) {
            // a string
        }

        @Override
        public LargeValueVisitor largeValues() {
            return this;
        }

        @Override
        public void begins(CutNote value) {
            parts.begin(value);
            bytes.reset();
            key = new String(value.memory().asSlice(value.keyOffset(), value.keyLength()).toArray(ValueLayout.JAVA_BYTE),
                    StandardCharsets.ISO_8859_1);
        }

        @Override
        public void leaf(long leaf, long elements) {
            bytes.writeBytes(parts.leaf(leaf).toArray());
        }

        @Override
        public boolean rest() {
            NativeBytes part = parts.rest();
            if (part != null) {
                bytes.writeBytes(part.toArray());
            }
            return part != null;
        }

        @Override
        public void ends() {
            assertThat(streams.put(key, bytes.toString(StandardCharsets.ISO_8859_1))).as(key).isNull();
        }
    }

    /** All streams as they are now. */
    private static Map<String, String> streams(InProcess server, PackedParts parts) {
        Map<String, String> streams = new TreeMap<>();
        SlotStore store = server.keyspace().store(0, 0);
        for (String key : List.of("a", "b", "c", "d", "e")) {
            long record = store.find(key.getBytes(StandardCharsets.ISO_8859_1));
            if (record != SlotStore.NONE && store.type(record) == ValueType.STREAM.code) {
                ByteArrayOutputStream bytes = new ByteArrayOutputStream();
                parts.forEach(store, record, part -> bytes.writeBytes(part.toArray()));
                streams.put(key, bytes.toString(StandardCharsets.ISO_8859_1));
            }
        }
        return streams;
    }

    @Test
    void aSnapshotShowsStreamsAsTheyWereAtTheCut() {
        for (long seed : Seeds.of(4, 100)) {
            try (InProcess server = new InProcess(false, 1_000_000);
                    PackedParts now = new PackedParts(server.kinds(), server.keyspace().newTrees());
                    PackedParts atTheCut = new PackedParts(server.kinds(), server.keyspace().newTrees())) {
                server.configure("stream-node-max-entries", "4");
                Random random = new Random(seed);
                for (int i = 0; i < SNAPSHOTS; i++) {
                    server.ask("FLUSHALL");
                    change(server, seed * SNAPSHOTS + i, REQUESTS);
                    Map<String, String> expected = streams(server, now);
                    Shown shown = new Shown(atTheCut);
                    SnapshotWalk walk = server.keyspace().snapshot(null, shown);
                    walk.begin(() -> { });
                    boolean more = true;
                    for (int step = 0; more && !(i % 4 == 3 && step == 2); step++) {
                        change(server, random.nextLong(), random.nextInt(20));
                        more = walk.step(1);
                    }
                    if (more) {
                        walk.abort();
                    } else {
                        assertThat(shown.streams).as("seed %d, snapshot %d", seed, i).isEqualTo(expected);
                    }
                }
            }
        }
    }

    private static void change(InProcess server, long seed, int requests) {
        List<String> ofGroups = new RandomGroupCommands(seed).next(requests / 2 + 2);
        List<String> ofEntries = new RandomStreamCommands(seed).next(requests / 2);
        ofEntries.forEach(server::ask);
        ofGroups.forEach(server::ask);
    }
}
