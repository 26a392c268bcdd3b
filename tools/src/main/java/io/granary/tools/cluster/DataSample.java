package io.granary.tools.cluster;

import io.granary.persistence.rdb.DumpPayload;
import io.granary.persistence.rdb.RdbEntry;
import io.granary.persistence.rdb.RdbException;
import io.granary.persistence.rdb.RdbValue;
import io.granary.resp.Frame;
import io.granary.resp.Frame.IntegerFrame;
import io.granary.tools.client.Connection;
import io.granary.tools.files.MemoryForecast;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/** Estimates from random keys how much of a server's memory its keys need elsewhere. Redis takes up to four times as much as Granary. */
public final class DataSample {

    private static final int KEYS = 50;
    private static final int QUESTIONS = 3;
    /** A dictionary needs a larger sample. */
    private static final int COMPRESSED_BATCHES = 60;
    private static final int SAMPLED_BYTES_MAX = 32 << 10;

    /** Collections in these encodings have the same bytes in each server. */
    private static final Set<String> PACKED = Set.of("listpack", "ziplist", "intset", "quicklist", "stream");

    private static final double SHARE_OF_PACKED = 0.5;
    private static final double SHARE_OF_OTHERS = 0.25;

    private DataSample() {}

    /**
     * The memory that the keys of a server take at least with compression. Large values count as nothing: a random sample says little about
     * them, and their DUMP would delay the server. Database 0 must be selected.
     */
    public static double leastCompressedBytes(Connection server, InfoText info) throws IOException {
        double bytes = 0;
        for (int database : Databases.withKeys(info)) {
            MemoryForecast forecast = new MemoryForecast();
            Set<ByteBuffer> seen = new HashSet<>();
            for (int i = 0; i < COMPRESSED_BATCHES; i++) {
                sample(randomKeys(server, database).stream().filter(name -> seen.add(ByteBuffer.wrap(name))).toList(),
                        server, database, forecast);
            }
            Frame size = Databases.callAllIn(database, server::callAll, List.<Object[]>of(new Object[] {"DBSIZE"})).getFirst();
            if (size instanceof IntegerFrame(long keys) && !seen.isEmpty()) {
                bytes += (double) forecast.leastCompressedBytes() * keys / seen.size();
            }
        }
        return bytes;
    }

    private static void sample(List<byte[]> names, Connection server, int database, MemoryForecast forecast) throws IOException {
        List<Frame> sizes = Databases.callAllIn(database, server::callAll,
                names.stream().map(name -> new Object[] {"MEMORY", "USAGE", name}).toList());
        List<byte[]> small = IntStream.range(0, names.size())
                .filter(i -> sizes.get(i) instanceof IntegerFrame(long usage) && usage <= SAMPLED_BYTES_MAX).mapToObj(names::get).toList();
        List<Frame> payloads = Databases.callAllIn(database, server::callAll,
                small.stream().map(name -> new Object[] {"DUMP", name}).toList());
        for (int i = 0; i < small.size(); i++) {
            if (payloads.get(i) instanceof Frame.Bulk payload) {
                try (Arena arena = Arena.ofConfined();
                        RdbValue value = DumpPayload.readInParts(arena.allocateFrom(ValueLayout.JAVA_BYTE, payload.bytes()))) {
                    forecast.add(small.get(i).length, RdbEntry.NONE, value, true);
                } catch (RdbException _) {
                    // a value of an unknown type will not arrive
                }
            }
        }
    }

    private static List<byte[]> randomKeys(Connection server, int database) throws IOException {
        return Databases.callAllIn(database, server::callAll, Collections.nCopies(KEYS, new Object[] {"RANDOMKEY"})).stream()
                .filter(Frame.Bulk.class::isInstance).map(key -> ((Frame.Bulk) key).bytes()).toList();
    }

    /** The share of {@link MemoryLimit#dataBytes} that the keys of a server take at least. Database 0 must be selected. */
    public static double certainShare(Connection server, InfoText info) throws IOException {
        double leastBytes = 0;
        double bytes = 0;
        for (int database : Databases.withKeys(info)) {
            List<byte[]> names = randomKeys(server, database);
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
