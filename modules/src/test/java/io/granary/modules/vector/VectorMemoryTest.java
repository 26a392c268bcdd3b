package io.granary.modules.vector;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.modules.WithModules;
import io.granary.resp.Frame;
import io.granary.slots.SlotSet;
import io.granary.slots.command.CallSettings;
import io.granary.slots.command.ExpiredKeys;
import io.granary.slots.keyspace.SnapshotWalk;
import io.granary.slots.memory.Heap;
import io.granary.slots.memory.MemoryExhaustedException;
import io.granary.slots.transcript.InProcess;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Memory runs out while a snapshot needs the old state of a vector set. Every change then either happens completely or not at all. */
@Tag("system")
class VectorMemoryTest {

    private static final int ELEMENTS = 200;
    private static final int CHANGES = 60;
    private static final int ROOM_SIZES = 8;

    private static List<Long> takeAll(Heap heap) {
        List<Long> taken = new ArrayList<>();
        for (long bytes = 1L << 31; bytes >= Long.BYTES; bytes = bytes > 1 << 16 ? bytes / 2 : bytes - Long.BYTES) {
            try {
                while (true) {
                    taken.add(heap.allocate(bytes));
                }
            } catch (MemoryExhaustedException _) {
                // smaller pieces may be left
            }
        }
        return taken;
    }

    private static boolean isRefused(InProcess server, String change) {
        try {
            return server.ask(change).isError();
        } catch (MemoryExhaustedException _) {
            return true;
        }
    }

    /** The vector and the attributes of each element. */
    private static TreeMap<String, String> elements(InProcess server) {
        TreeMap<String, String> elements = new TreeMap<>();
        for (Frame name : server.ask("VRANGE v - +").items()) {
            elements.put(name.text(), server.ask("VEMB v " + name.text() + " RAW") + " " + server.ask("VGETATTR v " + name.text()));
        }
        return elements;
    }

    private static void assertLinksGoBothWays(InProcess server, Iterable<String> names) {
        for (String name : names) {
            List<Frame> layers = server.ask("VLINKS v " + name).items();
            for (int i = 0; i < layers.size(); i++) {
                int layer = layers.size() - i;
                for (Frame other : layers.get(i).items()) {
                    List<Frame> back = server.ask("VLINKS v " + other.text()).items();
                    assertThat(back.get(back.size() - layer).items()).extracting(Frame::text).contains(name);
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"VADD v VALUES 2 1 %d new%<d", "VADD v VALUES 2 1 %d e%<d SETATTR {}", "VREM v e%d", "VSETATTR v e%d {}"})
    void aChangeWithoutMemoryChangesNothing(String change) {
        try (InProcess server = WithModules.server(false, 0); InProcess replica = WithModules.server(false, 0)) {
            for (int i = 0; i < ELEMENTS; i++) {
                server.ask("VADD v VALUES 2 -1 " + (i - ELEMENTS / 2) + " e" + i + "");
                replica.ask("VADD v VALUES 2 -1 " + (i - ELEMENTS / 2) + " e" + i + "");
            }
            server.record();
            SnapshotWalk snapshot = server.keyspace().snapshot(SlotSet.ALL, (_, _, _, _) -> { });
            snapshot.begin(() -> { });
            // the snapshot takes note of the vector set
            server.ask("VSETATTR v e1 {}");
            Heap heap = server.keyspace().store(0, 0).heap();
            List<Long> room = new ArrayList<>(IntStream.range(0, CHANGES / 2)
                    .mapToObj(i -> heap.allocate(1L << (10 + i % ROOM_SIZES))).toList());
            List<Long> ballast = takeAll(heap);
            int refused = 0;
            for (int i = 0; i < CHANGES; i++) {
                if (!room.isEmpty() && i >= CHANGES / 2) {
                    heap.free(room.removeLast());
                }
                refused += isRefused(server, change.formatted(i * ELEMENTS / CHANGES)) ? 1 : 0;
            }
            ballast.forEach(heap::free);
            snapshot.abort();

            assertThat(refused).isBetween(1, CHANGES - 1);
            replica.settings(CallSettings.DEFAULT.with(ExpiredKeys.SEEN));
            server.effects().forEach(
                    request -> replica.ask(request.stream().map(word -> word.getBytes(StandardCharsets.ISO_8859_1)).toList()));
            assertThat(elements(server)).isEqualTo(elements(replica));
            // the number of added elements decides in which layers the next one will be
            assertThat(server.ask("VINFO v").items().getLast()).isEqualTo(replica.ask("VINFO v").items().getLast());
            assertLinksGoBothWays(server, elements(server).keySet());
        }
    }
}
