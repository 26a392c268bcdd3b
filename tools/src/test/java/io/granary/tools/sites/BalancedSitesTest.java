package io.granary.tools.sites;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.kit.TcpProxy;
import io.granary.node.simulation.Simulated;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;

/** The operator and the other site know each site only by the address of its load balancer. */
@Tag("system")
class BalancedSitesTest extends TwoSites {

    /** The first of two shards has the one key, and the second the other. */
    private static final List<String> KEYS = List.of("b", "a");

    private static TcpProxy balancer(Site site) {
        return TcpProxy.roundRobin(() -> site.running().stream().map(server -> server.port()).toList());
    }

    @Simulated
    void aStandbyFollowsTakesOverAndTheOldSiteRejoins() throws IOException {
        start(new Shape(2, 1), new Shape(2, 1));
        try (TcpProxy europe = balancer(eu); TcpProxy america = balancer(us)) {
            granary("follow", europe.address(), america.address(), "--standby");
            KEYS.forEach(key -> eu.ask("SET", key, "arrived"));
            soon(() -> assertThat(us.contents()).hasSize(2).isEqualTo(eu.contents()));

            line.cut();
            europe.cut();
            KEYS.forEach(key -> assertThat(eu.ask("SET", key, "surplus")).isEqualTo("OK"));
            granary("take-over", america.address(), "--lost", "--yes");
            line.heal();
            europe.heal();
            soon(() -> assertThat(eu.running()).allMatch(node -> eu.ask(node, "INFO", "following").contains("site_state:closed")));

            Path surplus = folder.resolve("surplus");
            granary("rejoin", europe.address(), "--surplus", surplus.toString(), "--yes");
            assertThat(Files.readAllLines(surplus.resolve("keys.txt"))).containsExactlyInAnyOrder("changed\t0\t\"a\"", "changed\t0\t\"b\"");
            soon(() -> assertThat(eu.contents()).hasSize(2).isEqualTo(us.contents()));

            granary("restore", america.address(), surplus.toString(), "--replace");
            assertThat(KEYS).allMatch(key -> us.ask("GET", key).equals("surplus"));
        }
    }
}
