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
        if (target != null && target.startsWith("0.6.")) {
            requireReadableByLastRelease(survey, "");
        }
    }

    /** An operator who names no version may have installed one that cannot read the files. */
    public static void requireRestartableByAnyVersion(Survey survey) throws ClusterUnhealthy {
        requireReadableByLastRelease(survey, "Name the installed version with --to-version. ");
    }

    private static void requireReadableByLastRelease(Survey survey, String advice) throws ClusterUnhealthy {
        for (NodeReport node : survey.answering()) {
            String codecs = node.info().text("codecs_in_use");
            if (!codecs.isEmpty()) {
                throw new ClusterUnhealthy(node.address() + " has compression that 0.6.0 cannot read (" + codecs + "). " + advice
                        + "To downgrade, remove rdbcompression and repl-compression from the configuration files, run "
                        + survey.command("call", "CONFIG SET rdbcompression yes repl-compression no")
                        + ", and replace the files with BGSAVE and, with appendonly yes, BGREWRITEAOF");
            }
            if (node.info().number("acl_roles_in_use") > 0) {
                throw new ClusterUnhealthy(node.address() + " has ACL roles, which 0.6.0 does not know. " + advice
                        + "To downgrade, give the users these permissions directly, remove the roles with the rule resetroles and "
                        + "ACL DELROLE, and update the files that declare them with ACL SAVE or CONFIG REWRITE");
            }
            if (node.info().number("time_series_in_use") > 0) {
                throw new ClusterUnhealthy(node.address() + " has time series, which 0.6.0 cannot read. " + advice
                        + "To downgrade, delete the keys that SCAN finds with TYPE TSDB-TYPE, and replace the files with BGSAVE and, "
                        + "with appendonly yes, BGREWRITEAOF. If SCAN finds none, restart the node");
            }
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
