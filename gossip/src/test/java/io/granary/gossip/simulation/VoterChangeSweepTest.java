package io.granary.gossip.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.gossip.BusMessage;
import io.granary.gossip.Input;
import io.granary.gossip.VoterMessage;
import io.granary.slots.tier.Tier;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Nodes lose their power at each message of a change of the voters. Each version keeps one list ({@link OneListPerVersion}), no
 * acknowledged write is lost, and a change that has begun ends without an operator. Only soak plays all cases.
 */
@Tag("system")
@Tag("seeded")
final class VoterChangeSweepTest {

    /** Has no common divisor with the number of {@link Victims}, so that the sample has each kind. */
    private static final int SAMPLE = 22;

    private enum Victims {
        /** It has just answered or asked. */
        SENDER,
        /** It has decided, and its save is on the way. */
        RECEIVER,
        ALL
    }

    /** Each digit is a node, and no digit stands for the owners. A rival proposes its list at the same moment. */
    @ParameterizedTest(name = "from {0} to {1}, rival {2}")
    @CsvSource({"'', 123,", "123, 234,", "123, '',", "'', 12, 34", "1234, 123, 234", "123, '', 4"})
    void aChangeMayBeInterruptedAtEachMessage(String from, String to, @Nullable String rival) {
        int kinds = Victims.values().length;
        int played = 0;
        while (new Play(played / kinds, Victims.values()[played % kinds]).interrupts(from, to, rival)) {
            played += Tier.size(SAMPLE, 1);
        }
        assertThat(played / kinds).as("the messages of a change").isGreaterThan(20);
    }

    private static final class Play extends OnQuorumCluster implements Invariant {

        private final int moment;
        private final Victims victims;
        private int messages;

        Play(int moment, Victims victims) {
            this.moment = moment;
            this.victims = victims;
        }

        /** Returns false if the change has too few messages. */
        boolean interrupts(String from, String to, @Nullable String rival) {
            start(1, 3);
            simulation.nameVoters(named(from));
            simulation.add(this);
            primary.ask(Voting.request(named(to), false), _ -> { });
            if (rival != null) {
                node(4).ask(Voting.request(named(rival), false), _ -> { });
            }
            if (!simulation.runUntil(() -> messages > moment, 2 * NODE_TIMEOUT_MS)) {
                return false;
            }
            simulation.run(NODE_TIMEOUT_MS);
            simulation.nodes().stream().filter(node -> !node.isAlive()).forEach(SimulatedNode::start);
            for (int seconds = 0; !isOver(); seconds++) {
                assertThat(seconds).as("%s at message %d: %s", victims, moment, simulation.disagreement()).isLessThan(30);
                simulation.run(1000);
            }
            awaitWrite();
            return true;
        }

        private boolean isOver() {
            return simulation.disagreement() == null
                    && simulation.nodes().stream().allMatch(node -> node.disk().file().voters().accepted() == null);
        }

        private List<SimulatedNode> named(String digits) {
            return digits.chars().mapToObj(digit -> node(digit - '0')).toList();
        }

        @Override
        public void gets(SimulatedNode receiver, Input input) {
            if (input instanceof Input.Received(long _, BusMessage.Heartbeat heartbeat) && heartbeat.extension(VoterMessage.class) != null
                    && messages++ == moment) {
                simulation.timeline().in(0, () -> simulation.nodes().stream().filter(node -> switch (victims) {
                    case SENDER -> node.id().equals(heartbeat.header().sender());
                    case RECEIVER -> node == receiver;
                    case ALL -> true;
                }).forEach(node -> node.kill(true)));
            }
        }
    }
}
