package io.granary.tools.upgrade;

import io.granary.tools.client.Access;
import io.granary.tools.cluster.ClusterUnhealthy;
import io.granary.tools.cluster.Deadline;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.cluster.Links;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps releases before 0.6.0 away from compressed data. Such a release would load the values uncompressed, beyond its memory limit, and
 * stop at the first dictionary in an append-only file. The tool cannot see which version a restart will run, so the operator names it.
 */
public final class CompressionDowngrade {

    private static final Pattern WITHOUT_COMPRESSION = Pattern.compile("0\\.[0-5]\\..*");

    private CompressionDowngrade() {}

    /** @param version what the nodes will run; null if it is unknown */
    public static void requireSafe(Survey survey, @Nullable String version) throws ClusterUnhealthy {
        Optional<NodeReport> node = survey.answering().stream().filter(CompressionDowngrade::usesCompression).findFirst();
        if (node.isPresent() && (version == null || lacksCompression(version))) {
            throw new ClusterUnhealthy(node.get().address() + " uses compression, which releases before 0.6.0 do not have. "
                    + (version == null ? "Name the installed version with --to-version. " : "") + "To downgrade, run "
                    + survey.command("call", "CONFIG SET compression no") + ", wait for compression_pending_slots:0 in INFO memory, "
                    + "and remove the directive from the configuration files");
        }
    }

    private static boolean usesCompression(NodeReport node) {
        return Stream.of("compression_enabled", "compression_slots", "compression_pending_slots")
                .anyMatch(field -> node.info().number(field) > 0);
    }

    public static boolean lacksCompression(String version) {
        return WITHOUT_COMPRESSION.matcher(version).matches();
    }

    /** Before a downgrade, replaces the files that may date from a time with compression. One node after the other writes them. */
    public static void rewriteFiles(List<NodeReport> nodes, String version, Access access, long timeoutMs) throws IOException {
        try (Links links = new Links(access)) {
            for (NodeReport node : nodes) {
                if (lacksCompression(version) && node.info().number("compression_enabled") == 0 && node.info().number("aof_enabled") == 1) {
                    awaitRewrite(node, links, timeoutMs);
                    links.require(node, "BGREWRITEAOF");
                    if (!awaitRewrite(node, links, timeoutMs).text("aof_last_bgrewrite_status").equals("ok")) {
                        throw new ClusterUnhealthy(node.address() + " cannot rewrite its append-only file; its log says why");
                    }
                }
            }
        }
    }

    private static InfoText awaitRewrite(NodeReport node, Links links, long timeoutMs) throws IOException {
        InfoText[] info = new InfoText[1];
        boolean ended = Deadline.inMs(timeoutMs).await(() -> {
            info[0] = InfoText.parse(links.require(node, "INFO", "persistence").text());
            return info[0].number("aof_rewrite_in_progress") == 0 && info[0].number("aof_rewrite_scheduled") == 0;
        });
        if (!ended) {
            throw new ClusterUnhealthy(node.address() + " still rewrites its append-only file. Raise --timeout");
        }
        return info[0];
    }
}
