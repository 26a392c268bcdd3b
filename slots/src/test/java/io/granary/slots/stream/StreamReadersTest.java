package io.granary.slots.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.resp.Frame;
import io.granary.slots.tier.Seeds;
import io.granary.slots.transcript.InProcess;
import java.util.List;
import java.util.NavigableSet;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Groups that read the same stream at different places, while entries are added and deleted. */
@Tag("system")
class StreamReadersTest {

    private static final int STEPS = 3000;

    @Test
    @Tag("seeded")
    void eachGroupReadsTheEntriesBehindItsLastOneWhereverOthersHaveStopped() {
        for (long seed : Seeds.of(1, 20)) {
            Random random = new Random(seed);
            NavigableSet<Long> entries = new TreeSet<>();
            try (InProcess server = new InProcess(false, 1_000_000)) {
                server.ask("XGROUP CREATE s a 0 MKSTREAM");
                server.ask("XGROUP CREATE s b 0");
                long last = 0;
                for (int step = 0; step < STEPS; step++) {
                    int dice = random.nextInt(100);
                    if (dice < 50) {
                        last += 1 + random.nextInt(300);
                        // an entry with other fields than its node has another format
                        String fields = random.nextInt(8) == 0 ? " other x more y" : " field " + "v".repeat(1 + random.nextInt(80));
                        server.ask("XADD s " + last + "-1" + fields);
                        entries.add(last);
                    } else if (dice < 60) {
                        Long deleted = entries.ceiling(random.nextLong(last + 1));
                        if (deleted != null && entries.remove(deleted)) {
                            server.ask("XDEL s " + deleted + "-1");
                        }
                    } else if (dice == 60) {
                        server.ask("XTRIM s MAXLEN " + entries.size() / 2);
                        for (int i = entries.size() - entries.size() / 2; i > 0; i--) {
                            entries.pollFirst();
                        }
                    } else {
                        String group = dice < 80 ? "a" : "b";
                        long behind = random.nextLong(last + 1);
                        server.ask("XGROUP SETID s " + group + " " + behind + "-1");
                        for (int reads = random.nextInt(4); reads >= 0; reads--) {
                            int count = 1 + random.nextInt(4);
                            List<Long> expected = entries.tailSet(behind, false).stream().limit(count).toList();
                            Frame reply = server.ask("XREADGROUP GROUP " + group + " c COUNT " + count + " NOACK STREAMS s >");
                            assertThat(ids(reply)).as("seed %d, step %d", seed, step).isEqualTo(expected);
                            behind = expected.isEmpty() ? behind : expected.getLast();
                        }
                    }
                }
            }
        }
    }

    /** The milliseconds of the IDs in a reply to XREADGROUP. */
    private static List<Long> ids(Frame reply) {
        return reply instanceof Frame.Null ? List.of()
                : reply.items().getFirst().items().get(1).items().stream()
                        .map(entry -> Long.parseLong(entry.items().getFirst().text().replace("-1", ""))).toList();
    }
}
