package io.granary.tools.cluster;

import io.granary.node.acl.Users;
import io.granary.node.config.ConfigExcerpt;
import io.granary.node.config.FileText;
import io.granary.node.shared.SavedState;
import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.ErrorText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A rule that keeps the tools out of nodes that run: mostly one about a user. The files of the node tell which one it is.
 *
 * @param refusal what the node answers
 * @param rule the rule without its passwords, and its place; null if the files have none about this user
 * @param shared whether all nodes share the rule, so that no file can be changed by hand
 */
public record Lockout(Address node, String refusal, @Nullable String rule, boolean shared) {

    /** The first node that refuses the tools; empty if there is none. */
    public static Optional<Lockout> of(LocalCluster cluster, Access access) throws IOException {
        String user = Objects.requireNonNullElse(access.user(), Users.DEFAULT);
        Survey survey = cluster.isClustered() ? Survey.of(cluster.addresses(), access) : Survey.withServers(cluster.addresses(), access);
        for (LocalNode node : cluster.nodes()) {
            NodeReport report = survey.find(node.address()).orElse(null);
            if (report != null && report.refused()) {
                boolean renamed = report.contact().says(ErrorText.UNKNOWN_COMMAND);
                String shared = renamed ? null : sharedRule(node.folder(), user);
                return Optional.of(new Lockout(node.address(), report.contact().reason(),
                        shared != null ? shared : ownRule(node.folder(), user, renamed), shared != null));
            }
        }
        return Optional.empty();
    }

    private static @Nullable String sharedRule(Path folder, String user) throws IOException {
        String rule = SavedState.ofNode(folder.resolve("nodes.conf")).users().get(user);
        return rule == null ? null : concealed("user " + user + " " + rule);
    }

    /** A line of the configuration, or of the ACL file that it names. */
    private static @Nullable String ownRule(Path folder, String user, boolean renamed) throws IOException {
        Path configuration = folder.resolve("granary.conf");
        String begin = renamed ? "rename-command " : "user " + user + " ";
        String rule = line(configuration, begin);
        Map<String, String> files = ConfigExcerpt.of(configuration, Set.of("dir", "aclfile")::contains);
        String file = files.getOrDefault("aclfile", "");
        if (rule == null && !file.isEmpty()) {
            Path users = folder.resolve(files.getOrDefault("dir", "")).resolve(file);
            rule = Files.exists(users) ? line(users, begin) : null;
        }
        return rule != null ? rule : line(configuration, "requirepass ");
    }

    /** {@code granary.conf, line 7: user default off}. */
    private static @Nullable String line(Path file, String begin) throws IOException {
        List<String> lines = FileText.of(Files.readAllBytes(file)).lines().toList();
        for (int i = lines.size() - 1; i >= 0; i--) {
            String line = lines.get(i).strip().replaceAll("\\s+", " ");
            if (line.toLowerCase(Locale.ROOT).startsWith(begin.toLowerCase(Locale.ROOT))) {
                return file + ", line " + (i + 1) + ": " + concealed(line);
            }
        }
        return null;
    }

    private static String concealed(String rule) {
        return rule.replaceAll("(?i)^requirepass .*", "requirepass ...").replaceAll("([>#<!])\\S+", "$1...");
    }

    /** What is wrong, and how to change it. */
    public String advice(String rescue) {
        String place = rule == null ? "" : shared ? "\nAll nodes share the rule: " + rule : "\nThe rule is in " + rule;
        String change = shared || rule == null ? "Log in as another user (--user NAME --askpass), or give this one all rights: " + rescue
                : "Log in as another user (--user NAME --askpass), or change the line in the files of all nodes, and restart them";
        return "the nodes run, but refuse this tool: " + node + ": " + refusal + place + "\n" + change;
    }
}
