package io.granary.node.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.slots.kit.Connection;
import io.granary.slots.kit.NewerServer;
import io.granary.slots.kit.RedisServer;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** With {@code stream-info-all-fields}, XINFO STREAM has the fields of Redis 8.8 in their order. */
@Tag("system")
class StreamInfoTest {

    /** Times, and the sizes of the server's own tree. */
    private static final String VARYING = "\\d{13}|(?<=radix-tree-nodes\").*\\n.*";

    @Test
    void allFieldsAreThoseOfRedis() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1); RedisServer redis = NewerServer.REDIS.start();
                Connection ours = Connection.raw(cluster.node(0).port()); Connection theirs = Connection.raw(redis.port())) {
            assertThat(ours.cli("CONFIG", "SET", "stream-info-all-fields", "yes")).isEqualTo("OK");
            for (String change : List.of("XADD s 1 a b", "XADD s 2 a b", "XGROUP CREATE s g 0", "XREADGROUP GROUP g c STREAMS s >",
                    "XNACK s g FAIL IDS 2 2-0 1-0", "XCLAIM s g c 0 1-0", "XACK s g 2-0")) {
                for (String request : List.of(change, "XINFO STREAM s", "XINFO STREAM s FULL")) {
                    assertThat(ours.cli(request.split(" ")).replaceAll(VARYING, "")).as("%s after %s", request, change)
                            .isEqualTo(theirs.cli(request.split(" ")).replaceAll(VARYING, ""));
                }
            }
        }
    }
}
