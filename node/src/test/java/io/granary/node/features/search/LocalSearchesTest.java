package io.granary.node.features.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.modules.WithModules;
import io.granary.modules.search.ClusterStatistics;
import io.granary.node.condition.NodeCondition;
import io.granary.node.config.Configuration;
import io.granary.node.dispatch.InternalRequests;
import io.granary.node.fault.Faults;
import io.granary.node.log.NodeLog;
import io.granary.node.process.MemoryBudget;
import io.granary.node.process.Shutdown;
import io.granary.node.shards.LaterReplies;
import io.granary.node.shards.SlotQuestion;
import io.granary.node.shared.SharedIndexes;
import io.granary.node.system.Clock;
import io.granary.persistence.disk.FileDisk;
import io.granary.slots.SlotSet;
import io.granary.slots.command.CallSettings;
import io.granary.slots.command.NameFilter;
import io.granary.slots.keyspace.KeyHash;
import io.granary.slots.keyspace.Keyspace;
import io.granary.slots.memory.MemoryOptions;
import io.granary.slots.memory.NativeMemory;
import io.granary.slots.transcript.InProcess;
import io.netty.buffer.ByteBufAllocator;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class LocalSearchesTest {

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    /** The time of a step never ends. */
    private static final Clock STANDING = new Clock() {
        @Override
        public long unixMs() {
            return 1_000_000;
        }

        @Override
        public long nanos() {
            return 0;
        }
    };

    private static LocalSearches searches(Keyspace keyspace, Clock clock) {
        Faults faults = new Faults(NodeLog.silent(), Clock.SYSTEM, new Shutdown(), () -> { });
        return new LocalSearches(
                keyspace, () -> null, new NodeCondition(), () -> true, clock,
                new LaterReplies(() -> ByteBufAllocator.DEFAULT, keyspace.heapShare(), MemoryBudget.unlimited(), faults),
                new Random(1), faults, new LinkFile(new FileDisk(), Configuration.of(), "links", NodeLog.silent(), faults),
                () -> CallSettings.DEFAULT, () -> {
                    throw new IllegalStateException("no test deletes keys");
                });
    }

    private static SharedIndexes.Definitions indexes(String... names) {
        return new SharedIndexes.Definitions(
                Arrays.stream(names).collect(
                        Collectors.toMap(name -> name, _ -> List.of("PREFIX", "1", "book:", "SCHEMA", "title", "TEXT"))),
                Map.of(), Map.of(), Map.of());
    }

    /** The name of the thread that has searched. */
    private static String search(LocalSearches searches) {
        return begin(searches, "FT.SEARCH", "books", "*").join();
    }

    private static CompletableFuture<String> begin(LocalSearches searches, String... words) {
        CompletableFuture<String> thread = new CompletableFuture<>();
        searches.search(InternalRequests.of(Arrays.stream(words).map(LocalSearchesTest::bytes).toArray(byte[][]::new)),
                new SlotQuestion(SlotSet.ALL, false, NameFilter.ALL), ClusterStatistics.NONE, reply -> {
                    reply.release();
                    thread.complete(Thread.currentThread().getName());
                });
        return thread;
    }

    /** An index of millions of keys takes minutes. Meanwhile clients look at its progress, and create the next index. */
    @Test
    @Tag("system")
    void onlySearchesWaitForANewIndex() {
        try (InProcess server = WithModules.server(true, 1_000_000); LocalSearches searches = searches(server.keyspace(), Clock.SYSTEM)) {
            for (int i = 0; i < 200_000; i++) {
                server.prepare("HSET book:" + i + " title \"the old stone bridge " + i + "\"");
            }
            searches.define(indexes("books"));
            CompletableFuture<String> search = begin(searches, "FT.SEARCH", "books", "*");
            begin(searches, "FT.INFO", "books").join();
            searches.define(indexes("books", "others"));
            assertThat(search).isNotDone();
            search.join();
        }
    }

    /** The thread of the caller may be an event loop, which must not index thousands of keys at once. */
    @Test
    @Tag("system")
    void aSearchBehindManyChangesRunsOnTheThreadForSearches() {
        try (InProcess server = WithModules.server(true, 1_000_000); LocalSearches searches = searches(server.keyspace(), STANDING)) {
            searches.define(indexes("books"));
            assertThat(search(searches)).isEqualTo("search");
            String caller = Thread.currentThread().getName();
            for (int changes : new int[] {10, 5000, 10}) {
                for (int i = 0; i < changes; i++) {
                    server.ask("HSET book:" + i + " title bridge");
                }
                assertThat(search(searches)).isEqualTo(changes > 10 ? "search" : caller);
            }
            server.ask("FLUSHALL");
            assertThat(search(searches)).isEqualTo("search");
        }
    }

    /** The node that asks then waits for a successor. */
    @Test
    void aNodeThatStopsAnswersForNoSlot() {
        List<String> answers = new ArrayList<>();
        try (Keyspace keyspace = new Keyspace(NativeMemory.reserve(1L << 30, MemoryOptions.TEST), new KeyHash(1, 2), 1, true, 64)) {
            LocalSearches searches = searches(keyspace, Clock.SYSTEM);
            searches.close();
            searches.search(InternalRequests.of(bytes("FT.SEARCH"), bytes("books"), bytes("*")),
                    new SlotQuestion(SlotSet.ALL, false, NameFilter.ALL),
                    ClusterStatistics.NONE, reply -> {
                        answers.add(reply.toString(StandardCharsets.US_ASCII));
                        reply.release();
                    });
        }
        assertThat(answers).containsExactly("*3\r\n$0\r\n\r\n*0\r\n$-1\r\n");
    }
}
