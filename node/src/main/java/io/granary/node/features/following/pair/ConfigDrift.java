package io.granary.node.features.following.pair;

import io.granary.node.config.Configuration;
import io.granary.node.features.following.FollowPlan;
import io.granary.node.features.following.Following;
import io.granary.node.features.following.Site;
import io.granary.node.features.following.link.LinkServices;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The settings that applications have at the active site, and would miss at the standby. Each runner compares its own
 * {@link SiteCapabilities} with those of all nodes of the other site. Only the active site thus sees the other nodes of the standby, and
 * its runner reports what they lack. The last replies stay valid while the other site is unreachable, because disaster recovery needs them.
 */
final class ConfigDrift {

    private final Following following;
    private final Configuration configuration;
    private final SiteWatch watch;
    private volatile List<SiteReport> ofNodes = List.of();
    private volatile @Nullable SiteReport ofRunner;

    ConfigDrift(LinkServices services, SiteWatch watch) {
        this.watch = watch;
        following = services.following();
        configuration = services.configuration();
        watch.onRound(_ -> remember());
    }

    private void remember() {
        Site site = following.site();
        Round round = watch.latest();
        List<SiteReport> reports = site == null || round == null ? List.of() : round.of(site).reports();
        if (!reports.isEmpty()) {
            ofNodes = reports;
            ofRunner = reports.stream().filter(report -> report.slots().contains(FollowPlan.CLUSTER_HOME)).findFirst().orElse(ofRunner);
        }
    }

    /** What the inactive site lacks, as {@link SiteCapabilities#lacks}. Empty unless this node is the runner. */
    List<String> lacks() {
        Site site = following.site();
        if (site == null || watch.latest() == null) {
            return List.of();
        }
        SiteCapabilities own = SiteCapabilities.of(configuration);
        Stream<String> found = ofNodes.stream().filter(report -> report.isOf(site)).map(SiteReport::offer)
                .flatMap(other -> (site.isActive() ? other.lacks(own) : own.lacks(other)).stream());
        SiteReport runner = ofRunner;
        List<String> reported = runner != null && !site.isActive() && site.isIn(runner.pair(), runner.epoch()) ? runner.lacks() : List.of();
        return Stream.concat(found, reported.stream()).distinct().toList();
    }

    /** The line of a {@link SiteReport} in which the runner of the active site reports what the standby lacks; empty if there is none. */
    String line() {
        Site site = following.site();
        return SiteReport.lacksLine(site != null && site.isActive() ? lacks() : List.of());
    }
}
