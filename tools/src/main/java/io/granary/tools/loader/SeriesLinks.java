package io.granary.tools.loader;

import io.granary.modules.timeseries.storage.Aggregator;
import io.granary.modules.timeseries.storage.Buckets;
import io.granary.modules.timeseries.storage.Links;
import io.granary.modules.timeseries.storage.Rule;
import io.granary.node.config.Latin1;
import io.granary.resp.Frame;
import io.granary.resp.Frame.ErrorFrame;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.client.ErrorText;
import io.granary.tools.client.Replies;
import io.granary.tools.cluster.Databases;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Reads the compaction rules of time series from TS.INFO. */
public final class SeriesLinks {

    private static final int ALIGNMENT = 3;

    private SeriesLinks() {}

    /** Whether a server has time series at all. */
    public static boolean areKnown(Connection server) throws IOException {
        Frame reply = server.callAll(List.<Object[]>of(new Object[] {"TS.INFO"})).getFirst();
        return !(reply instanceof ErrorFrame error && error.code().equals("ERR") && !ErrorText.WRONG_ARITY.isIn(error.message()));
    }

    /**
     * Returns the links of those keys that are series with links. Their rules have no open bucket.
     *
     * @throws ErrorReply if the user may not read them
     */
    public static Map<String, Links> read(Databases.Node server, List<String> keys) throws IOException {
        List<Frame> infos = server.callAll(keys.stream().map(key -> new Object[] {"TS.INFO", Latin1.bytes(key)}).toList());
        Map<String, Links> found = new LinkedHashMap<>();
        for (int i = 0; i < keys.size(); i++) {
            if (!(infos.get(i) instanceof ErrorFrame error)) {
                Links links = parse(keys.get(i), Replies.map(infos.get(i)));
                if (!links.isEmpty()) {
                    found.put(links.key(), links);
                }
            } else if (!error.code().equals("WRONGTYPE") && !ErrorText.NO_SUCH_SERIES.isIn(error.message())) {
                throw new ErrorReply(error.message());
            }
        }
        return found;
    }

    private static Links parse(String key, Map<String, Frame> info) throws IOException {
        List<Rule> rules = new ArrayList<>();
        for (Frame rule : info.getOrDefault("rules", new Frame.Array(List.of())).items()) {
            List<String> words = rule.items().stream().map(Frame::text).toList();
            Aggregator aggregator = Aggregator.named(words.get(2));
            if (aggregator == null) {
                throw new IOException(Refusals.text(Latin1.bytes(key), "it has a rule with the unknown aggregator " + words.get(2)));
            }
            long alignment = words.size() > ALIGNMENT ? Long.parseLong(words.get(ALIGNMENT)) : 0;
            rules.add(new Rule(words.getFirst(), new Buckets(Long.parseLong(words.get(1)), alignment), aggregator));
        }
        return new Links(key, info.get("sourceKey") instanceof Frame.Bulk source ? source.text() : null, rules);
    }
}
