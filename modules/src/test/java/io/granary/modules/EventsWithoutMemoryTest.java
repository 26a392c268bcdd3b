package io.granary.modules;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.slots.memory.Heap;
import io.granary.slots.transcript.InProcess;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The keyspace events of commands that run out of memory. */
class EventsWithoutMemoryTest {

    /** There is memory for the empty hash, but not for its field. */
    @ParameterizedTest
    @ValueSource(strings = {"HSET", "HSETNX", "HINCRBY", "HINCRBYFLOAT"})
    void aHashThatNeverHadAFieldIsRemovedWithoutAnEvent(String command) {
        try (InProcess server = WithModules.server(false, 0)) {
            server.ask("SET other x");
            List<String> events = new ArrayList<>();
            server.keyspace().events().add((_, _, _, _, event) -> events.add(event));
            Heap heap = server.keyspace().store(0, 0).heap();
            List<Long> room = Stream.of(16, 24, 32).map(heap::allocate).toList();
            List<Long> ballast = Ballast.takeAll(heap);
            room.forEach(heap::free);
            assertThat(server.ask(command + " k " + "f".repeat(60) + " 1").text()).startsWith("OOM");
            ballast.forEach(heap::free);

            assertThat(server.ask("EXISTS k").text()).isEqualTo("0");
            assertThat(events).doesNotContain("del");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"HSETNX k f", "HSETEX k FNX FIELDS 1 f", "HSETEX k KEEPTTL FIELDS 1 f"})
    void aHashWhoseLastFieldHasExpiredIsRemovedWithAnEvent(String request) {
        try (InProcess server = WithModules.server(false, 0)) {
            server.ask("HSETEX k PX 10 FIELDS 1 f old");
            server.advance(20);
            List<String> events = new ArrayList<>();
            server.keyspace().events().add((_, _, _, _, event) -> events.add(event));
            Heap heap = server.keyspace().store(0, 0).heap();
            List<Long> ballast = Ballast.takeAll(heap);
            assertThat(server.ask(request + " " + "v".repeat(5000)).text()).startsWith("OOM");
            ballast.forEach(heap::free);

            assertThat(server.ask("HGETALL k").items()).isEmpty();
            assertThat(server.ask("EXISTS k").text()).isEqualTo("0");
            assertThat(events).containsOnlyOnce("del");
        }
    }
}
