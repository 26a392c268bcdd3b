package io.granary.tools.granary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.granary.node.embedded.EmbeddedCluster;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What an operator sees who lets the nodes of an existing cluster share their users, functions and settings. */
class SharedStatusTest extends EmbeddedStories {

    private static final String TITLE = "Not the same on all nodes";
    private static final String LIBRARY = "#!lua name=lib\nredis.register_function('hello', function() return 'hi' end)";

    private void share(int node, String parts) throws IOException {
        tell(node, "CONFIG", "SET", "cluster-shared", parts);
    }

    @Test
    @Tag("system")
    void statusNamesWhatDiffersUntilItIsTheSame() throws IOException {
        cluster = EmbeddedCluster.start(3, "--cluster-shared", "");
        String any = cluster.node(0).address();
        String third = cluster.node(2).address();
        for (int node = 0; node < 3; node++) {
            tell(node, "ACL", "SETUSER", "shop", "on", node == 2 ? ">other" : ">secret");
            tell(node, "CONFIG", "SET", "maxmemory", Integer.toString(100_000_000 + node));
        }
        tell(2, "CONFIG", "SET", "timeout", "77");
        tell(2, "FUNCTION", "LOAD", LIBRARY);
        assertThat(Run.expecting(0, "status", any).out()).doesNotContain(TITLE);

        share(0, "users functions settings");
        share(1, "users functions settings");
        assertThat(Run.expecting(0, "status", any).out()).contains("setting cluster-shared differs on " + third + "; set it on each node");
        share(2, "users functions settings");
        String status = Run.expecting(0, "status", any).out();
        assertThat(status.substring(status.indexOf(TITLE)).lines().skip(1)).containsExactly(
                "  library lib differs on " + third, "  setting timeout differs on " + third, "  user shop differs on " + third);
        assertThat(status).doesNotContain("secret");

        tell(0, "ACL", "SETUSER", "shop");
        tell(1, "CONFIG", "SET", "timeout", "0");
        tell(2, "FUNCTION", "LOAD", "REPLACE", LIBRARY);
        await().until(() -> {
            JsonNode facts = Run.expecting(0, "status", any, "--json").json();
            return facts.get("differences").isEmpty();
        });
    }
}
