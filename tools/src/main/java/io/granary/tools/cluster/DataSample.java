package io.granary.tools.cluster;

import io.granary.resp.Frame;
import io.granary.resp.Frame.IntegerFrame;
import io.granary.tools.client.Connection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;

/** Estimates from random keys how much of a server's memory its keys need elsewhere. Redis takes up to four times as much as Granary. */
public final class DataSample {

    private static final int KEYS = 50;
    private static final int QUESTIONS = 3;

    /** Collections in these encodings have the same bytes in each server. */
    private static final Set<String> PACKED = Set.of("listpack", "ziplist", "intset", "quicklist", "stream");

    private static final double SHARE_OF_PACKED = 0.5;
    private static final double SHARE_OF_OTHERS = 0.25;

    private DataSample() {}

    /** The share of {@link MemoryLimit#dataBytes} that the keys of a server take at least. Database 0 must be selected. */
    public static double certainShare(Connection server, InfoText info) throws IOException {
        double leastBytes = 0;
        double bytes = 0;
        for (int database : Databases.withKeys(info)) {
            List<Frame> keys = Databases.callAllIn(database, server::callAll, Collections.nCopies(KEYS, new Object[] {"RANDOMKEY"}));
            List<byte[]> names = keys.stream().filter(Frame.Bulk.class::isInstance).map(key -> ((Frame.Bulk) key).bytes()).toList();
            List<Object[]> questions = new ArrayList<>();
            for (byte[] name : names) {
                questions.add(new Object[] {"MEMORY", "USAGE", name});
                questions.add(new Object[] {"STRLEN", name});
                questions.add(new Object[] {"OBJECT", "ENCODING", name});
            }
            List<Frame> replies = Databases.callAllIn(database, server::callAll, questions);
            for (int i = 0; i < names.size(); i++) {
                List<Frame> ofKey = replies.subList(QUESTIONS * i, QUESTIONS * (i + 1));
                if (ofKey.get(0) instanceof IntegerFrame(long usage)) {
                    bytes += usage;
                    leastBytes += ofKey.get(1) instanceof IntegerFrame(long length) ? Math.min(usage, names.get(i).length + length)
                            : usage * (ofKey.get(2) instanceof Frame.Bulk encoding && PACKED.contains(encoding.text())
                                    ? SHARE_OF_PACKED : SHARE_OF_OTHERS);
                }
            }
        }
        return leastBytes == 0 ? SHARE_OF_OTHERS : leastBytes / bytes;
    }
}
