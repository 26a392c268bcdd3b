package io.granary.node.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.client.LoopFixture.Peer;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The sums that INFO and {@code maxmemory} read in place of all clients. */
class ClientSumsTest {

    private static final List<String> INPUTS = List.of("WATCH a b\r\n", "WATCH c\r\n", "UNWATCH\r\n", "MULTI\r\n", "EXEC\r\n", "RESET\r\n",
            "BLPOP list 0\r\n", "BLPOP list 1000\r\n", "RPUSH list 1 2\r\n", "SET a 1\r\n", "ECHO ", "QUIT\r\n");

    @Test
    @Tag("seeded")
    void theSumsEqualAWalkOverAllClients() {
        long seed = Long.getLong("granary.seed", 1);
        System.out.println("seed " + seed);
        SplittableRandom random = new SplittableRandom(seed);
        try (LoopFixture loop = new LoopFixture(List.of())) {
            List<Peer> clients = new ArrayList<>();
            for (int step = 0; step < 1000; step++) {
                clients.removeIf(client -> !client.channel().isOpen());
                if (clients.size() < 8) {
                    clients.add(loop.connect());
                }
                Peer client = clients.get(random.nextInt(clients.size()));
                if (random.nextInt(20) == 0) {
                    client.session().close();
                } else {
                    client.send(INPUTS.get(random.nextInt(INPUTS.size())));
                }
                loop.run();
                ClientSums sums = loop.registry.sums();
                assertThat(List.of(sums.bufferBytes(), sums.watchedKeys(), sums.watching(), sums.blocked(), sums.timed())).containsExactly(
                        walk(loop, ClientSession::bufferBytes),
                        walk(loop, each -> each.profile().watched()),
                        walk(loop, each -> Math.min(1, each.profile().watched())),
                        walk(loop, each -> each.suspension().blocked() == null ? 0 : 1),
                        walk(loop, each -> each.suspension().blocked() != null && each.suspension().blocked().isTimed() ? 1 : 0));
            }
        }
    }

    private static long walk(LoopFixture loop, ToLongFunction<ClientSession> figure) {
        return loop.registry.all().stream().mapToLong(figure).sum();
    }
}
