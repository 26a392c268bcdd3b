package io.granary.tools.sites;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.shared.SharedUsers;
import io.granary.node.simulation.Simulated;
import io.granary.slots.kit.Connection;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;

/** Nothing of a pair goes on at a site that has ended it, or at a node that has left its site. */
@Tag("system")
class EndedPairTest extends TwoSites {

    private void pair(Shape ofEu, Shape ofUs) {
        start(ofEu, ofUs, "--appendonly", "yes", "--appendfsync", "always");
        // one key in each shard
        eu.ask("SET", "a", "0");
        eu.ask("SET", "b", "0");
        granary("follow", eu.address(), us.address(), "--standby");
    }

    @Simulated
    void noChangeLeavesAnActiveSiteThatHasEndedThePair() {
        pair(new Shape(2, 0), new Shape(1, 0));
        granary("following", eu.address(), "--stop", "--yes");
        eu.primaries().forEach(primary -> assertThat(eu.ask(primary, "FLUSHALL")).isEqualTo("OK"));

        soon(() -> assertThat(us.ask("PROBLEMS")).contains("other-site-unpaired"));
        assertThat(us.contents()).containsOnlyKeys("a", "b");
        // a link that has asked for the pair just before its end
        try (Connection late = eu.connect(eu.runner().port())) {
            assertThat(late.ask("REPLCONF", "backup", "1", "distant", "1").text()).isEqualTo("OK");
            assertThat(late.ask("PSYNC", "?", "-1").text()).contains("belongs to no pair");
        }
    }

    @Simulated
    void aRemovedNodeBringsNothingOfThePairIntoItsNextCluster() {
        pair(new Shape(1, 0), new Shape(1, 1));
        SimulatedServer spare = us.servers().getLast();
        granary("del-node", us.address(), spare.address(), "--yes");
        assertThat(us.ask(spare, "CLUSTER", "ADDSLOTSRANGE", 0, 16383)).isEqualTo("OK");
        assertOnItsOwn(spare);

        eu.losePower();
        line.cut();
        granary("take-over", us.address(), "--lost", "--yes");
        us.losePower();
        spare.start();
        eu.start();
        line.heal();
        assertOnItsOwn(spare);
        soon(() -> assertThat(eu.ask("PROBLEMS")).contains("other-site-unpaired"));
        assertThat(eu.ask("SET", "a", "1")).startsWith("CLUSTERDOWN This site has restarted");
    }

    /** After a restart, the node may claim the slots of old keys in its files, and then no longer looks as if it had been reset. */
    @Simulated
    void aResetIsAcknowledgedOnlyWhenThePairIsErasedFromTheDisk() {
        pair(new Shape(1, 1), new Shape(1, 0));
        SimulatedServer spare = eu.servers().getLast();
        Path file = spare.folder().resolve("nodes.conf.shared");
        soon(() -> assertThat(file).content().contains(SharedUsers.PAIR));
        spare.disk().syncMs(20);

        assertThat(eu.ask(spare, "CLUSTER", "RESET", "HARD")).isEqualTo("OK");
        spare.kill(true);

        assertThat(file).content().doesNotContain(SharedUsers.PAIR);
    }

    private void assertOnItsOwn(SimulatedServer spare) {
        soon(() -> assertThat(us.ask(spare, "SET", "own", "1")).isEqualTo("OK"));
        assertThat(us.ask(spare, "DBSIZE")).isEqualTo("1");
        assertThat(us.ask(spare, "ACL", "USERS")).doesNotContain(SharedUsers.PAIR);
        assertThat(us.ask(spare, "CLUSTER", "SHARED")).doesNotContain(SharedUsers.PAIR);
    }

    @Simulated
    void aRemovedNodeThatJoinsItsSiteAgainDoesNotEndThePair() {
        pair(new Shape(1, 1), new Shape(1, 0));
        SimulatedServer spare = eu.servers().getLast();
        granary("del-node", eu.address(), spare.address(), "--yes");
        soon(() -> assertThat(eu.ask(spare, "INFO", "following")).doesNotContain("site_pair"));

        assertThat(eu.ask(spare, "CLUSTER", "RESET", "HARD")).isEqualTo("OK");
        assertThat(eu.ask(spare, "CLUSTER", "MEET", "127.0.0.1", eu.runner().port())).isEqualTo("OK");
        soon(() -> assertThat(eu.ask(spare, "INFO", "following")).contains("site_state:active"));
        assertThat(eu.ask(spare, "ACL", "USERS")).contains(SharedUsers.PAIR);
        assertThat(eu.ask("SET", "a", "1")).isEqualTo("OK");
        soon(() -> assertThat(us.ask("GET", "a")).isEqualTo("1"));
    }

    @Simulated
    void aNodeThatStaysInItsSiteKeepsThePair() {
        pair(new Shape(1, 0), new Shape(1, 0));
        assertThat(us.ask(us.runner(), "CLUSTER", "REPLICATE", "NO", "ONE")).isEqualTo("OK");
        assertThat(us.ask(us.runner(), "CLUSTER", "RESET")).contains("containing keys");
        assertThat(us.ask(us.runner(), "CLUSTER", "SHARED")).contains(SharedUsers.PAIR);
    }
}
