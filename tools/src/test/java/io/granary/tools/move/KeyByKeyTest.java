package io.granary.tools.move;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.granary.node.embedded.EmbeddedCluster;
import io.granary.node.simulation.Simulated;
import io.granary.slots.SlotSet;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.StopSign;
import io.granary.tools.cluster.Survey;
import io.granary.tools.plan.SlotCosts;
import java.io.IOException;
import java.util.List;

class KeyByKeyTest {

    private static final Access ACCESS = Access.within(60_000);

    @Simulated
    void noSlotMovesToATargetThatClientsHaveFilledSinceTheSurvey() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(2, "--maxmemory", "10mb", "--maxmemory-policy", "allkeys-lru")) {
            Address source = Address.parse(cluster.node(0).address());
            Address target = Address.parse(cluster.node(1).address());
            try (Connection toSource = Connection.open(source, ACCESS); Connection toTarget = Connection.open(target, ACCESS)) {
                toSource.text("SET", "{06S}", "in slot 0");
                Survey survey = Survey.of(List.of(source, target), ACCESS);
                for (int key = 0; key < 120; key++) {
                    toTarget.text("SETRANGE", "{a}" + key, 100_000, "x");
                }
                KeyByKey way = new KeyByKey(ACCESS, MoveStyle.USUAL, survey, SlotCosts.equal(), new Progress(1, 1), new StopSign());

                assertThatIOException()
                        .isThrownBy(() -> way.move(survey.find(source).orElseThrow(), survey.find(target).orElseThrow(), SlotSet.of(0)))
                        .withMessageContaining(target + " has evicted");
                assertThat(toSource.text("GET", "{06S}")).isEqualTo("in slot 0");
            }
        }
    }
}
