package io.granary.modules.vector;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.modules.WithModules;
import io.granary.resp.Frame;
import io.granary.slots.tier.Seeds;
import io.granary.slots.transcript.InProcess;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The links of a vector set after random changes. */
@Tag("system")
class VectorGraphTest {

    private static final int CHANGES = 1500;
    private static final int NAMES = 300;

    private final InProcess server = WithModules.server(false, 0);

    @AfterEach
    void close() {
        server.close();
    }

    private String ask(String request) {
        Frame reply = server.ask(request);
        assertThat(reply.isError()).as("%s: %s", request, reply).isFalse();
        return reply.text();
    }

    private List<List<String>> links(int name) {
        return server.ask("VLINKS v " + name).items().stream()
                .map(layer -> layer.items().stream().map(Frame::text).toList()).toList();
    }

    /** Vectors of three small numbers: many elements have the same vector, or the same direction. */
    private static String vector(Random random) {
        return "VALUES 3 " + random.nextInt(-4, 5) + " " + random.nextInt(-4, 5) + " " + random.nextInt(-4, 5);
    }

    static long[] seeds() {
        return Seeds.of(2, 10);
    }

    /** With M 4, most elements have no room for further links. */
    @ParameterizedTest
    @MethodSource("seeds")
    @Tag("seeded")
    void linksGoBothWaysAndLeadToEveryElement(long seed) {
        Random random = new Random(seed);
        Set<Integer> names = new TreeSet<>();
        for (int i = 0; i < CHANGES; i++) {
            int name = random.nextInt(NAMES);
            boolean known = names.contains(name);
            if (random.nextInt(5) < 3) {
                assertThat(ask("VADD v " + vector(random) + " " + name + " M 4 EF 20")).isEqualTo(known ? "0" : "1");
                if (!known) {
                    names.add(name);
                }
            } else {
                assertThat(ask("VREM v " + name)).isEqualTo(known ? "1" : "0");
                names.remove(name);
            }
        }
        assertThat(ask("VCARD v")).isEqualTo(Integer.toString(names.size()));
        for (int name : names) {
            List<List<String>> layers = links(name);
            for (int layer = 0; layer < layers.size(); layer++) {
                List<String> linked = layers.get(layers.size() - 1 - layer);
                assertThat(linked).doesNotHaveDuplicates().doesNotContain(Integer.toString(name));
                for (String other : linked) {
                    List<List<String>> back = links(Integer.parseInt(other));
                    assertThat(back.get(back.size() - 1 - layer)).as("links of %s, seed %d", other, seed).contains(Integer.toString(name));
                }
            }
        }
        assertThat(server.ask("VSIM v VALUES 3 1 1 1 COUNT 1000 EF 1000").items()).as("seed %d", seed).hasSameSizeAs(names);
    }
}
