package io.granary.tools.upgrade;

import io.granary.tools.cluster.ClusterUnhealthy;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.cluster.Links;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The settings and users of a node that exist only in its memory, so that a restart would lose them.
 *
 * @param settings describes the settings; empty if there are none
 * @param users describes the users; empty if there are none
 */
record UnsavedState(String settings, String users) {

    private static final Pattern CALLS = Pattern.compile("calls=(\\d{1,18}),.*failed_calls=(\\d{1,18})");

    /** Requires that none of these nodes has such settings or users. The exception says how to keep them. */
    static void requireNone(Survey survey, List<NodeReport> nodes, Links links) throws IOException {
        for (NodeReport node : nodes) {
            boolean hasAclFile = !RestartRules.setting(node, "aclfile", links).isEmpty();
            UnsavedState state = of(node, hasAclFile, links);
            if (!state.settings.isEmpty() || !state.users.isEmpty()) {
                throw new ClusterUnhealthy("a restart of " + node.address() + " would lose what exists only in its memory: " + state.text()
                        + ". " + state.advice(survey, node, hasAclFile));
            }
        }
    }

    private static UnsavedState of(NodeReport node, boolean hasAclFile, Links links) throws IOException {
        InfoText told = InfoText.parse(links.require(node, "INFO", "unsaved").text());
        long users = told.number("unsaved_users");
        if (users < 0) {
            return guessed(node, hasAclFile, links);
        }
        String settings = told.text("unsaved_settings");
        return new UnsavedState(settings.isEmpty() ? "" : "the value of " + settings.replace(",", ", "),
                users == 0 ? "" : users == 1 ? "1 changed user" : users + " changed users");
    }

    /**
     * Redis and Valkey do not tell what is unsaved. Their statistics show changes that were never saved, but not
     * whether a change came after the last save.
     */
    private static UnsavedState guessed(NodeReport node, boolean hasAclFile, Links links) throws IOException {
        InfoText calls = InfoText.parse(links.require(node, "INFO", "commandstats").text());
        boolean settings = hasRun(calls, "config|set") && !hasRun(calls, "config|rewrite");
        boolean users = (hasRun(calls, "acl|setuser") || hasRun(calls, "acl|deluser"))
                && !hasRun(calls, hasAclFile ? "acl|save" : "config|rewrite")
                && !RestartRules.setting(node, "cluster-shared", links).contains("users");
        return new UnsavedState(settings ? "the changes by CONFIG SET (granary backup makes one, too)" : "", users
                ? "the changes of users" : "");
    }

    private static boolean hasRun(InfoText calls, String command) {
        Matcher counts = CALLS.matcher(calls.text("cmdstat_" + command));
        return counts.lookingAt() && Long.parseLong(counts.group(1)) > Long.parseLong(counts.group(2));
    }

    private String text() {
        return settings.isEmpty() || users.isEmpty() ? settings + users : settings + " and " + users;
    }

    private String advice(Survey survey, NodeReport node, boolean hasAclFile) {
        List<String> steps = new ArrayList<>();
        if (!settings.isEmpty() || !hasAclFile) {
            if (node.info().text("config_file").isEmpty()) {
                return "The node has no configuration file. To keep them, add them to the command that starts the node, and then upgrade "
                        + "with --ignore-unsaved";
            }
            steps.add(survey.command("call", "CONFIG REWRITE"));
        }
        if (!users.isEmpty() && hasAclFile) {
            steps.add(survey.command("call", "ACL SAVE"));
        }
        return "To keep them, run " + String.join(" and ", steps) + ". To give them up, add --ignore-unsaved";
    }
}
