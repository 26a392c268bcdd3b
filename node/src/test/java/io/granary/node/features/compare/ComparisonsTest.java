package io.granary.node.features.compare;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.kit.TestNode;
import io.granary.resp.Frame;
import io.granary.slots.kit.Connection;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** COMPARE at one node. The tests of the verb are in the module tools. */
class ComparisonsTest {

    @Test
    void theDigestsStayThoseThatNodesOfOtherVersionsTake() {
        try (TestNode node = TestNode.start("--cluster-enabled", "yes"); Connection client = Connection.raw(node)) {
            assertThat(client.cli("COMPARE", "KEYS", "0-16383", "0")).contains("TRYAGAIN", "slot 0");
            client.ask("CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            await().until(() -> !client.ask("SET", "{p}s", "value", "PXAT", "32503680000000").isError());
            Stream.of("HSETEX {p}h PXAT 32503680000000 FIELDS 2 a 1 b 2", "ZADD {p}z 1.5 a", "XADD {p}x 1-1 a 1", "XGROUP CREATE {p}x g 0",
                            "XREADGROUP GROUP g c STREAMS {p}x >", "COMPARE EXPECT 1 100000 0 {p}s 0 {p}h 0 {p}z 0 {p}x 0 {p}none")
                    .forEach(request -> assertThat(client.ask(request.split(" ")).isError()).as(request).isFalse());
            assertThat(client.ask("COMPARE", "DIGESTS")).isInstanceOf(Frame.Null.class);

            assertThat(client.cli("COMPARE", "MARK")).isEqualTo("OK");

            assertThat(client.ask("COMPARE", "DIGESTS").items()).map(Frame::text).containsExactly(
                    "0 32503680000000 e73892d05eb9bfd5", "4 -1 8f516616585439b8", "3 -1 33d8dd59686be41d", "6 -1 7fbaebdb5097fd40", "");
        }
    }
}
