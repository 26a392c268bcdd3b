package io.granary.tools.operator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Caller;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.NodeProblem;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;

/** The mixtures of passwords that the two rollouts of a rotation pass through. */
@Tag("system")
class PasswordRotationTest extends WithOperator {

    private static final Access BOTH = new Access(null, Site.NEW_PASSWORD, null, 5000, Caller.PLAIN, Site.OLD_PASSWORD);

    @Simulated
    void nodesAndClientsAreAcceptedThroughoutARotation() throws IOException {
        try (Site site = new Site(folders, Setting.DEFAULT, NODE_TIMEOUT_MS, 1, 2, List.of())) {
            site.form();
            Clients clients = new Clients(site);
            for (String previous : List.of(Site.OLD_PASSWORD, "")) {
                for (int number : List.of(1, 0, 2)) {
                    int port = site.servers().get(number).port();
                    // as after a restart with another configuration, the other nodes do not get these values
                    Site.call(port, "CONFIG", "SET", "cluster-shared", "");
                    Site.call(port, "CONFIG", "SET", "requirepass", Site.NEW_PASSWORD, "masterauth", Site.NEW_PASSWORD,
                            "previous-password", previous);
                    assertThat(accepts(port, Site.NEW_PASSWORD)).isTrue();
                    assertThat(accepts(port, Site.OLD_PASSWORD)).isEqualTo(!previous.isEmpty());
                    assertThat(accepts(port, "")).isFalse();
                    assertNodesReconnect(site, clients, "user-" + previous + number);
                }
            }
        }
    }

    @Simulated
    void aNodeWithTheNewPasswordJoinsThroughASeedWithTheOldOne() throws IOException {
        try (Site site = formed(Setting.DEFAULT, 1, 0)) {
            SimulatedServer joining = site.newServer("", Site.NEW_PASSWORD, "--previous-password", Site.OLD_PASSWORD,
                    "--cluster-seed-nodes", site.servers().getFirst().address());
            await().until(() -> joining.view().size() == 1);
            Site.call(joining.port(), "ACL", "SETUSER", "shop", "on", ">own");
            assertThatThrownBy(() -> Site.call(joining.port(), "AUTH", "shop", Site.OLD_PASSWORD)).hasMessageStartingWith("WRONGPASS");
        }
    }

    private static void assertNodesReconnect(Site site, Clients clients, String user) throws IOException {
        for (SimulatedServer server : site.servers()) {
            Site.call(server.port(), "CONFIG", "SET", "cluster-shared", "users");
            Site.call(server.port(), "CLIENT", "KILL", "TYPE", "normal");
            Site.call(server.port(), "CLIENT", "KILL", "TYPE", "replica");
            Site.call(server.port(), "ACL", "SETUSER", user + server.port());
        }
        Pause.ms(5L * NODE_TIMEOUT_MS);
        assertThat(clients.work(true)).isEqualTo(new Clients.Experience(0, 0, true));
        Survey survey = Survey.spreadingFrom(List.of(Address.local(site.servers().getFirst().port())), BOTH);
        assertThat(survey.healthy()).isTrue();
        assertThat(survey.reports()).flatMap(NodeReport::problems).map(NodeProblem::code).doesNotContain("node-login");
        for (SimulatedServer server : site.servers()) {
            assertThat(Site.call(server.port(), "ACL", "USERS").items()).filteredOn(name -> name.text().startsWith(user)).hasSize(3);
        }
    }

    private static boolean accepts(int port, String password) throws IOException {
        try (Connection _ = Connection.open(Address.local(port), new Access(null, password, BOTH.timeoutMs()))) {
            return true;
        } catch (ErrorReply _) {
            return false;
        }
    }
}
