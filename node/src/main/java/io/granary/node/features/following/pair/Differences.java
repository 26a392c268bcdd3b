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
 * What applications have at the active site, and would miss at the standby. Each runner compares its own {@link Offer} with those of all
 * nodes of the other site. So only the active site sees the other nodes of the standby, and its runner tells what they lack. The last
 * answers count while the other site is silent, because a take-over after a disaster needs them.
 */
final class Differences {

    private final Following following;
    private final Configuration configuration;
    private final SiteWatch watch;
    private volatile List<SiteReport> ofNodes = List.of();
    private volatile @Nullable SiteReport ofRunner;

    Differences(LinkServices services, SiteWatch watch) {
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

    /** What the site lacks that is not active, as {@link Offer#lacks}. Empty unless this node is the runner. */
    List<String> lacks() {
        Site site = following.site();
        if (site == null || watch.latest() == null) {
            return List.of();
        }
        Offer own = Offer.of(configuration);
        Stream<String> found = ofNodes.stream().filter(report -> report.isOf(site)).map(SiteReport::offer)
                .flatMap(other -> (site.isActive() ? other.lacks(own) : own.lacks(other)).stream());
        SiteReport runner = ofRunner;
        List<String> told = runner != null && !site.isActive() && site.isIn(runner.pair(), runner.epoch()) ? runner.lacks() : List.of();
        return Stream.concat(found, told.stream()).distinct().toList();
    }

    /** The line of a {@link SiteReport} in which the runner of the active site tells what the standby lacks; empty if there is none. */
    String line() {
        Site site = following.site();
        return SiteReport.lacksLine(site != null && site.isActive() ? lacks() : List.of());
    }
}
