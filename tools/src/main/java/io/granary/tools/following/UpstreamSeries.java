package io.granary.tools.following;

import io.granary.resp.Frame;
import io.granary.resp.Frame.Bulk;
import io.granary.slots.Slot;
import io.granary.slots.keyspace.ValueType;
import io.granary.tools.client.Connection;
import io.granary.tools.client.ErrorReply;
import io.granary.tools.cluster.Databases;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Examines the time series of an upstream before the copy. Its replication stream lacks the compactions and the defaults, so the
 * target computes them itself. It needs the same directives, and both keys of each rule in one slot.
 */
public final class UpstreamSeries {

    private static final List<String> DIRECTIVES = List.of("ts-compaction-policy", "ts-retention-policy", "ts-duplicate-policy",
            "ts-ignore-max-time-diff", "ts-ignore-max-val-diff");

    private static final int KEYS_AT_ONCE = 1000;
    private static final int SHOWN_MAX = 3;

    private final Upstream upstream;

    public UpstreamSeries(Upstream upstream) {
        this.upstream = upstream;
    }

    /** Names the directives with which the target would get other samples. */
    public List<String> warnings(Connection target) throws IOException {
        List<String> warnings = new ArrayList<>();
        for (String directive : DIRECTIVES) {
            String theirs = value(upstream.primaries().getFirst().connection(), directive);
            String ours = value(target, directive);
            if (theirs != null && ours != null && !normalized(theirs).equals(normalized(ours))) {
                warnings.add(directive + " is '" + theirs + "' at the old server, and '" + ours + "' here. Set it to the same value first, "
                        + "or new time series will differ");
            }
        }
        return warnings;
    }

    private static @Nullable String value(Connection server, String directive) throws IOException {
        try {
            List<Frame> pair = server.call("CONFIG", "GET", directive).items();
            return pair.isEmpty() ? null : pair.getLast().text();
        } catch (ErrorReply _) {
            return null;   // a user who may not ask
        }
    }

    /** Redis reports 0 as 0.000000. */
    private static String normalized(String value) {
        return value.matches("\\d+[.]\\d+") ? new BigDecimal(value).stripTrailingZeros().toPlainString() : value;
    }

    /** Fails if a rule would cross slots. This scans all keys, but only of a server without cluster mode that has run a TS command. */
    public void requireRulesWithinSlots() throws IOException {
        UpstreamPrimary primary = upstream.primaries().getFirst();
        if (upstream.isCluster() || !primary.connection().text("INFO", "commandstats").contains("cmdstat_ts.")) {
            return;
        }
        List<String> shown = new ArrayList<>();
        long count = 0;
        for (int database : Databases.withKeys(primary.info())) {
            String cursor = "0";
            do {
                Object[] scan = {"SCAN", cursor, "COUNT", KEYS_AT_ONCE, "TYPE", ValueType.TIME_SERIES.text()};
                List<Frame> page = Databases.callAllIn(database, primary.connection()::callAll, List.<Object[]>of(scan)).getFirst().items();
                List<String> crossing = crossingRules(page.getLast().items(), database, primary.connection());
                count += crossing.size();
                crossing.stream().limit(SHOWN_MAX - shown.size()).forEach(shown::add);
                cursor = page.getFirst().text();
            } while (!cursor.equals("0"));
        }
        if (count > 0) {
            throw new IOException("compaction rules whose keys would be in different slots: " + count + ", such as "
                    + String.join(", ", shown)
                    + ". RENAME their keys so that they share a hash tag, or add --standalone-server 1, which keeps all keys in one slot");
        }
    }

    private static List<String> crossingRules(List<Frame> keys, int database, Connection server) throws IOException {
        List<Frame> infos = Databases.callAllIn(
                database, server::callAll, keys.stream().map(key -> new Object[] {"TS.INFO", ((Bulk) key).bytes()}).toList());
        List<String> crossing = new ArrayList<>();
        for (int i = 0; i < keys.size(); i++) {
            // an error for a key that was deleted meanwhile
            List<Frame> fields = infos.get(i).isError() ? List.of() : infos.get(i).items();
            for (int field = 0; field + 1 < fields.size(); field += 2) {
                if (fields.get(field).text().equals("sourceKey") && fields.get(field + 1) instanceof Bulk source
                        && Slot.of(source.bytes()) != Slot.of(((Bulk) keys.get(i)).bytes())) {
                    crossing.add(source.text() + " -> " + keys.get(i).text());
                }
            }
        }
        return crossing;
    }
}
