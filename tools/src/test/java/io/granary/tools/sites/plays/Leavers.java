package io.granary.tools.sites.plays;

import static io.granary.tools.sites.TwoSites.soon;
import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.shared.SharedUsers;
import io.granary.tools.granary.Run;
import io.granary.tools.sites.Site;

/** Nodes that leave their site. Each becomes a cluster of its own, at an address that the other site knows. */
final class Leavers {

    private Leavers() {}

    /** Removes a replica. The site must be whole. */
    static void remove(Site site, Applications applications, SimulatedServer replica, boolean restarts) throws InterruptedException {
        site.dismiss(replica);
        // no application may write to the new cluster
        applications.stop();
        applications.start();
        Run run = site.granary("del-node", site.address(), replica.address(), "--yes");
        assertThat(run.code()).as("del-node: %s", run.err()).isZero();
        if (restarts) {
            replica.kill(false);
            replica.start();
        }
        soon(() -> site.addAllSlots(replica));
        if (restarts) {
            // as in Redis, the node has loaded the keys of files that are older than the reset
            soon(() -> assertThat(site.ask(replica, "FLUSHALL")).as("FLUSHALL at a node that has left").isEqualTo("OK"));
        }
    }

    /** The former nodes of a site accept writes, and have neither the keys nor the login of the pair. */
    static void requireOnTheirOwn(Site site) {
        for (SimulatedServer server : site.dismissed()) {
            soon(() -> assertThat(site.ask(server, "SET", "own", "1")).as("a write to a node that has left").isEqualTo("OK"));
            assertThat(site.ask(server, "DBSIZE")).as("the keys of a node that has left").isEqualTo("1");
            assertThat(site.ask(server, "ACL", "USERS")).doesNotContain(SharedUsers.PAIR);
            assertThat(site.ask(server, "CLUSTER", "SHARED")).doesNotContain(SharedUsers.PAIR);
        }
    }
}
