package io.granary.tools.trial;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.NodePorts;
import io.granary.slots.Slot;
import io.granary.tools.client.Access;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.cluster.Links;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.SlotMove;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Slots move key by key between two primaries of Redis, whose messages on the bus may be late. */
@Tag("system")
class SlotsOnASlowBusTest {

    private static final Access ACCESS = Access.within(10_000);
    private static final int NODE_TIMEOUT_MS = 15_000;
    private static final int LAST_SLOT = Slot.COUNT - 1;
    private static final List<Integer> FIRST = List.of(0);
    private static final List<Integer> SECOND = List.of(1);
    /** The first primary has their slots at first. */
    private static final List<String> KEYS = List.of("one", "two", "three");
    /** Long enough for the moves, unless they wait for a message. */
    private static final long MOVES_MS = 500;

    @TempDir
    private Path folder;

    private TrialCluster cluster;
    private TrialNode first;
    private TrialNode second;

    @BeforeEach
    void form() throws IOException {
        cluster = TrialCluster.startUnformedApart(Collections.nCopies(2, RedisTools.server()), NodePorts.next(2), folder, NODE_TIMEOUT_MS);
        first = cluster.nodes().getFirst();
        second = cluster.nodes().getLast();
        first.ask("CLUSTER", "SET-CONFIG-EPOCH", 1);
        second.ask("CLUSTER", "SET-CONFIG-EPOCH", 2);
        first.ask("CLUSTER", "ADDSLOTSRANGE", 0, LAST_SLOT - 1);
        second.ask("CLUSTER", "ADDSLOTS", LAST_SLOT);
        cluster.join(first);
        cluster.awaitWhole();
    }

    @AfterEach
    void end() {
        if (cluster != null) {
            cluster.close();
        }
    }

    private static int slot(String key) {
        return Slot.of(key.getBytes(StandardCharsets.US_ASCII));
    }

    private static long messages(TrialNode node, String direction) throws IOException {
        return InfoText.parse(node.ask("CLUSTER", "INFO")).number("cluster_stats_messages_" + direction);
    }

    private void move(TrialNode from, TrialNode to) {
        try (Links links = new Links(ACCESS)) {
            Survey survey = Survey.spreadingFrom(List.of(first.address()), ACCESS);
            NodeReport source = survey.find(from.ask("CLUSTER", "MYID")).orElseThrow();
            NodeReport target = survey.find(to.ask("CLUSTER", "MYID")).orElseThrow();
            SlotMove move = new SlotMove(links, survey, SlotMove.Style.USUAL);
            for (String key : KEYS) {
                move.move(slot(key), source, target);
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    /** Some versions of Redis give slots away that have come back, and delete their keys: see {@code OwnerMessages}. */
    @Test
    void keysSurviveWhenTheirSlotsComeBack() throws Exception {
        for (String key : KEYS) {
            first.ask("SET", key, "value");
        }
        cluster.network().hold(SECOND, FIRST);
        CompletableFuture<Void> there = CompletableFuture.runAsync(() -> move(first, second));
        try {
            there.get(MOVES_MS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException _) {
            // the tool waits for the messages of the second primary
        }
        cluster.network().heal();
        there.join();
        await().until(() -> TrialCluster.view(first).stream().anyMatch(node -> !node.myself() && node.slotCount() == 1 + KEYS.size()));

        // the second primary still claims the slots in a message that arrives after they have left it
        cluster.network().hold(SECOND, FIRST);
        long sent = messages(second, "sent");
        long received = messages(first, "received");
        await().until(() -> messages(second, "sent") > sent);
        move(second, first);
        long late = messages(second, "sent") - sent;
        cluster.network().heal();
        await().until(() -> messages(first, "received") >= received + late);

        for (String key : KEYS) {
            assertThat(first.ask("GET", key)).as(key).isEqualTo("value");
        }
    }
}
