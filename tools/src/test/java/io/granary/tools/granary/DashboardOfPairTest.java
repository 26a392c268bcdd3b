package io.granary.tools.granary;

import io.granary.node.embedded.EmbeddedCluster;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a user sees of a pair of sites in a browser. */
@Tag("system")
class DashboardOfPairTest {

    private static final String[] SHARED = {"--cluster-shared", "users functions settings"};

    @Test
    void showsBothSitesAndTheAdviceWhenOneIsLost(@TempDir Path profile) throws IOException {
        try (Browser browser = Browser.start(profile); EmbeddedCluster us = EmbeddedCluster.start(2, SHARED);
                RunningDashboard dashboard = new RunningDashboard(us.node(1).address())) {
            browser.open(dashboard.url());
            try (EmbeddedCluster eu = EmbeddedCluster.start(1, SHARED)) {
                Run.expecting(0, "follow", eu.node(0).address(), us.node(0).address(), "--standby");
                browser.await("#pair-here", "standby: serves reads");
                browser.await("#pair-other", eu.node(0).address());
                browser.await("#pair-other", "active: accepts writes");
                browser.await("#pair-line", "complete up to");
                browser.await("#health", "ok");
            }
            browser.await("#pair-other", "no answer");
            browser.await("#notices code", "--lost");

            Run.expecting(0, "take-over", us.node(0).address(), "--lost", "--yes");
            browser.await("#pair-here", "active: accepts writes");
            browser.await("#pair-line", "no changes flow");
        }
    }
}
