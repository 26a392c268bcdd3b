package io.granary.modules.vector;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.modules.WithModules;
import io.granary.resp.Frame;
import io.granary.slots.command.CallSettings;
import io.granary.slots.command.ExpiredKeys;
import io.granary.slots.kit.CommandLine;
import io.granary.slots.tier.Seeds;
import io.granary.slots.tier.Tier;
import io.granary.slots.transcript.InProcess;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Replicas and the append-only file get a new element with its links. */
class RepeatedLinksTest {

    private static final int CHANGES = Tier.size(500, 1500);
    private static final int NAMES = 300;

    private final InProcess primary = WithModules.server(false, 0);
    private final InProcess replica = WithModules.server(false, 0);

    @BeforeEach
    void record() {
        primary.record();
        replica.settings(CallSettings.DEFAULT.with(ExpiredKeys.SEEN));
    }

    @AfterEach
    void close() {
        primary.close();
        replica.close();
    }

    private static Frame ask(InProcess server, List<byte[]> request) {
        Frame reply = server.ask(request);
        assertThat(reply.isError()).as(reply.toString()).isFalse();
        return reply;
    }

    /** Sends a request to the primary, and returns what it tells its replicas. */
    private List<List<byte[]>> change(String request) {
        ask(primary, CommandLine.split(request));
        return primary.effects().stream()
                .map(effect -> effect.stream().map(word -> word.getBytes(StandardCharsets.ISO_8859_1)).toList()).toList();
    }

    private void repeat(List<List<byte[]>> effects) {
        effects.forEach(effect -> ask(replica, effect));
    }

    private static List<String> graph(InProcess server, int names) {
        List<String> links = new ArrayList<>();
        for (int name = 0; name < names; name++) {
            links.add(server.ask("VLINKS v " + name).toString());
        }
        return links;
    }

    /** With M 4, most elements have no room for further links, so others are given up. */
    @ParameterizedTest
    @CsvSource({"1, Q8", "2, NOQUANT", "3, BIN", "4, Q8"})
    @Tag("seeded")
    @Tag("system")
    void aReplicaHasTheSameLinks(int row, String quantization) {
        long seed = Seeds.ofRow(row);
        Random random = new Random(seed);
        for (int i = 0; i < CHANGES; i++) {
            int name = random.nextInt(NAMES);
            String vector = "VALUES 3 " + random.nextInt(-9, 10) + " " + random.nextInt(-9, 10) + " " + random.nextInt(-9, 10);
            repeat(change(random.nextInt(5) < 4 ? "VADD v " + vector + " " + name + " M 4 EF 20 " + quantization : "VREM v " + name));
        }
        assertThat(graph(replica, NAMES)).as("seed %d", seed).isEqualTo(graph(primary, NAMES));
    }

    /** EF 1 in the request would lead to other links, so the links must come from the request. */
    @Test
    @Tag("system")
    void aReplicaDoesNotSearch() {
        Random random = new Random(5);
        for (int i = 0; i < NAMES; i++) {
            List<List<byte[]>> effects =
                    change("VADD v VALUES 2 " + random.nextGaussian() + " " + random.nextGaussian() + " " + i + " EF 200");
            List<byte[]> request = new ArrayList<>(effects.getFirst());
            request.set(8, new byte[] {'1'});
            repeat(List.of(request));
        }
        assertThat(graph(replica, NAMES)).isEqualTo(graph(primary, NAMES));
    }

    /** There, the elements have other numbers. */
    @Test
    void aNodeWithAnotherOrderOfElementsSearches() {
        for (String name : List.of("b", "a", "c")) {
            replica.ask("VADD v VALUES 2 " + (name.equals("a") ? "1 0" : name.equals("b") ? "0 1" : "-1 0") + " " + name);
        }
        for (String name : List.of("a", "b", "c")) {
            change("VADD v VALUES 2 " + (name.equals("a") ? "1 0" : name.equals("b") ? "0 1" : "-1 0") + " " + name);
        }
        repeat(change("VADD v VALUES 2 1 0.1 d"));
        assertThat(replica.ask("VLINKS v d").toString()).contains("a");
        assertThat(replica.ask("VSIM v VALUES 2 1 0.1 COUNT 2").items()).extracting(Frame::text).containsExactly("d", "a");
    }

    /** The option that Redis reads ends at the NUL. */
    @Test
    void theLinksFollowAnOptionThatRedisKnows() {
        change("VADD v VALUES 2 1 0 a BIN");
        List<byte[]> told = change("VADD v VALUES 2 1 1 b BIN").getFirst();
        assertThat(new String(told.getLast(), StandardCharsets.ISO_8859_1)).startsWith("BIN\0");
    }

    @Test
    void damagedLinksAndThoseOfAClientAreRefused() {
        change("VADD v VALUES 2 1 0 a");
        List<byte[]> told = change("VADD v VALUES 2 1 1 b").getFirst();
        assertThat(primary.ask(told).text()).isEqualTo("ERR invalid option after element");
        byte[] links = told.getLast();
        for (int length = 3; length < links.length; length++) {
            List<byte[]> cut = new ArrayList<>(told);
            cut.set(cut.size() - 1, Arrays.copyOf(links, length));
            assertThat(replica.ask(cut).text()).as("%d bytes", length).isEqualTo("ERR invalid option after element");
        }
    }
}
