package io.granary.tools.upgrade;

import io.granary.node.system.Version;
import io.granary.node.system.VersionFloor;
import io.granary.tools.cluster.ClusterUnhealthy;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The preflight check of an upgrade or downgrade: whether the running nodes can work with the version that a restart brings. The tool
 * cannot see which version is installed, so the operator or the tag of an image names it.
 */
public final class VersionCheck {

    private VersionCheck() {}

    /**
     * Runs before the first restart.
     *
     * @param target the version that the nodes will run; null if it is unknown
     */
    public static void requireRestartable(Survey survey, @Nullable String target) throws ClusterUnhealthy {
        requireSupported(survey);
        if (target != null && VersionFloor.excludes(target)) {
            throw new ClusterUnhealthy("Granary " + Version.GRANARY + " cannot share a cluster with " + target + ". Downgrade to "
                    + VersionFloor.VERSION + " first, and continue with the tools of that release");
        }
    }

    /** Requires that no node is below the {@link VersionFloor}. */
    public static void requireSupported(Survey survey) throws ClusterUnhealthy {
        for (NodeReport node : survey.answering()) {
            Optional<String> refusal = VersionFloor.refusalOfVersion(node.info().text("granary_version"));
            if (refusal.isPresent()) {
                throw new ClusterUnhealthy(node.address() + " " + refusal.get() + ". Use the tools of each release");
            }
        }
    }
}
