package io.granary.tools.granary;

import static io.granary.node.kit.OneRequest.cli;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.embedded.EmbeddedNode;
import io.granary.node.kit.TestNode;
import io.granary.slots.kit.Connection;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A node hides data from a user with key patterns. A verb must not conclude that the data does not exist. */
@Tag("system")
class RestrictedUserTest {

    private static final String LIBRARY = "#!lua name=other\nredis.register_function('other_f', function() return 1 end)";

    @Test
    void importRefusesASourceThatHidesKeys() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1); TestNode source = TestNode.start();
                Connection operator = source.connect()) {
            operator.ask("MSET", "app:1", "1", "other:1", "2");
            String[] verb = {"import", cluster.node(0).address(), "--from", "redis://app:pw@127.0.0.1:" + source.port()};
            for (String rules : new String[] {"~app:*", "~app:* +@admin", "~* db=0", "~* db=1"}) {
                assertThat(operator.cli(("ACL SETUSER app reset on >pw +@all " + rules).split(" "))).isEqualTo("OK");
                assertThat(Run.expecting(1, verb).err()).as(rules).contains("may not read all keys", "nothing was changed");
            }
            assertThat(cli(cluster.node(0), "DBSIZE")).contains("0");
            operator.ask("ACL SETUSER app reset on >pw +@all -@admin ~*".split(" "));
            assertThat(Run.expecting(0, verb).out()).contains("2 keys moved");
        }
    }

    @Test
    void addNodeRefusesWhenLibrariesOrKeysAreHidden() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(1); EmbeddedCluster fresh = EmbeddedCluster.unformed(1)) {
            EmbeddedNode member = cluster.node(0);
            EmbeddedNode newcomer = fresh.node(0);
            cli(member, "FUNCTION", "LOAD", LIBRARY);
            String[] user = "ACL SETUSER app on >pw +@all +cluster ~app:*".split(" ");
            cli(member, user);
            cli(newcomer, user);
            String[] verb = {"add-node", newcomer.address(), member.address(), "--user", "app", "-a", "pw"};
            assertThat(Run.expecting(1, verb).err()).contains("hides function libraries");

            cli(newcomer, "CLUSTER", "ADDSLOTSRANGE", "0", "16383");
            await().until(() -> cli(newcomer, "SET", "other:1", "1").equals("OK"));
            cli(newcomer, "CLUSTER", "DELSLOTSRANGE", "0", "16383");
            assertThat(Run.expecting(1, verb).err()).contains("has 1 keys");
            assertThat(cli(member, "CLUSTER", "INFO")).contains("cluster_known_nodes:1");
        }
    }
}
