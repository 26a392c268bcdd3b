package io.granary.tools.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Which replicas {@code granary up} appoints, when it calls a cluster ok, and what it says if the cluster is not ok in time. */
class FormationTest {

    @Test
    @Tag("system")
    void slotsOfAFurtherMemberHaveAnOwner() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2)) {
            List<Address> nodes = List.of(Address.local(cluster.node(0).port()));
            Formation formation = new Formation(nodes, Placement.of(nodes, Map.of(), 0), Access.within(60_000), _ -> { });

            assertThat(formation.form(Deadline.inSeconds(60))).isTrue();
        }
    }

    /** Node 4 has replaced node 1, the planned primary of nodes 4 and 7. Nodes 5, 6, 8 and 9 keep their planned primaries. */
    @Test
    void replicasOfAReplacedPrimaryFillTheSmallestShard() {
        Reports reports = new Reports().primary(1, "a", 1, "").primary(2, "a", 2, "5461-10922").primary(3, "a", 3, "10923-16383")
                .primary(4, "a", 10, "0-5460");
        List.of(5, 6, 7, 8, 9).forEach(node -> reports.primary(node, "a", node, ""));
        Survey survey = reports.survey();

        Map<NodeReport, NodeReport> primaries = Formation.appointments(survey, Placement.of(survey.answeringAddresses(), Map.of(), 2));

        assertThat(primaries.entrySet().stream().map(each -> each.getKey().address().port() + " > " + each.getValue().address().port()))
                .containsExactlyInAnyOrder("7001 > 7004", "7007 > 7004", "7005 > 7002", "7008 > 7002", "7006 > 7003", "7009 > 7003");
    }

    private static List<String> obstacles(String replica) {
        Survey survey = new Reports().primary(1, "a", 1, "0-16383").replica(2, "b", 1).survey();
        NodeReport node = survey.reports().getLast();
        return Formation.obstacles(new Survey(List.of(survey.reports().getFirst(), new NodeReport(
                node.address(), new Contact.Answered(), node.self(), node.known(), node.cluster(), InfoText.parse(replica), 0, null))));
    }

    /** Each node would be named once for each of the others, with advice for a cluster that is there. */
    @Test
    void nodesThatDoNotKnowEachOtherYetAreOneObstacle() {
        Reports reports = new Reports();
        reports.primary(1, "a", 1, "0-8191").primary(2, "b", 2, "8192-16383").survey();
        reports.add(Reports.id(3) + " c:7003@17003 myself,master - 0 0 0 connected")
                .add(Reports.id(4) + " d:7004@17004 myself,master - 0 0 0 connected");

        assertThat(Formation.obstacles(reports.asAdded())).containsExactly("the nodes do not agree about the cluster yet");
    }

    @Test
    void aReplicaWithoutTheDataOfItsPrimaryIsNamed() {
        assertThat(obstacles("master_link_status:up")).isEmpty();
        assertThat(obstacles("master_link_status:down")).containsExactly("b:7002 has no link to its primary");
        assertThat(obstacles("master_link_status:down\nloading:1")).containsExactly("b:7002 still loads its data");
    }
}
