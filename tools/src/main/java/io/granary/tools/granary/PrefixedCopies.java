package io.granary.tools.granary;

import io.granary.resp.Frame;
import io.granary.tools.client.Access;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.ErrorText;
import io.granary.tools.client.Replies;
import io.granary.tools.cluster.NodeReport;
import io.granary.tools.cluster.StandaloneReport;
import io.granary.tools.cluster.Survey;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** The options with which {@code restore} and {@code undo} store keys beside the live ones, without changing the results of queries. */
final class PrefixedCopies {

    @Option(names = "--prefix", paramLabel = "TEXT", parameterConsumer = AnyText.class,
            description = "add this prefix to the key names, to restore them next to the live keys; time series lose their labels and "
                    + "compaction rules")
    private String prefix = "";

    @Option(names = "--searchable",
            description = "with --prefix, let queries find the copies: time series keep their labels, and search indexes may cover them")
    private boolean searchable;

    /** Empty if the keys keep their names. */
    String prefix() {
        return prefix;
    }

    boolean areSearchable() {
        return searchable;
    }

    void validate(CommandSpec verb) {
        Usage.require(verb, !prefix.contains("{"), "--prefix must not contain {, which would change the slots of the keys");
        Usage.require(verb, !searchable || !prefix.isEmpty(), "--searchable needs --prefix");
    }

    /** An index finds its documents by their names, so only another prefix keeps the copies out of it. */
    void requireOutsideOfIndexes(Survey survey, Access access) throws IOException {
        if (prefix.isEmpty() || searchable) {
            return;
        }
        SortedSet<String> covering = new TreeSet<>();
        Set<ByteBuffer> seenInCluster = new HashSet<>();
        for (NodeReport primary : survey.primaries()) {
            try (Connection connection = Connection.open(primary.address(), access)) {
                addCovering(connection, seenInCluster, covering);
            }
            List<StandaloneReport> servers = StandaloneReport.of(primary.info());
            for (int server = 0; server < servers.size(); server++) {
                if (servers.get(server).served()) {
                    try (Connection connection = Connection.open(primary.address(), access)) {
                        connection.useStandaloneServer(server, access);
                        addCovering(connection, new HashSet<>(), covering);
                    }
                }
            }
        }
        if (!covering.isEmpty()) {
            throw new IOException("keys with the prefix " + prefix + " would appear in the results of the search "
                    + (covering.size() == 1 ? "index " : "indexes ") + String.join(", ", covering)
                    + ". Choose a prefix that no index covers, or accept this with --searchable");
        }
    }

    private void addCovering(Connection connection, Set<ByteBuffer> seen, Set<String> covering) throws IOException {
        for (Frame index : indexes(connection)) {
            byte[] name = index instanceof Frame.Bulk bulk ? bulk.bytes() : index.text().getBytes(StandardCharsets.UTF_8);
            if (seen.add(ByteBuffer.wrap(name)) && covers(connection.call("FT.INFO", name))) {
                covering.add(index.text());
            }
        }
    }

    private static List<Frame> indexes(Connection connection) throws IOException {
        try {
            return connection.call("FT._LIST").items();
        } catch (ErrorReply refused) {
            if (refused.says(ErrorText.UNKNOWN_COMMAND)) {
                return List.of();
            }
            throw new IOException("cannot check whether a search index would cover the copies: " + refused.getMessage()
                    + ". --searchable skips this check", refused);
        }
    }

    /** An index without prefixes covers all keys. */
    private boolean covers(Frame info) {
        Frame none = new Frame.Array(List.of());
        List<Frame> prefixes = Replies.map(Replies.map(info).getOrDefault("index_definition", none)).getOrDefault("prefixes", none).items();
        return prefixes.isEmpty() || prefixes.stream().map(Frame::text).anyMatch(its -> prefix.startsWith(its) || its.startsWith(prefix));
    }
}
