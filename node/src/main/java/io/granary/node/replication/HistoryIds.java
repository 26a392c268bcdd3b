package io.granary.node.replication;

import static io.granary.gossip.ReplicationStatus.NO_EPOCH;

import java.util.HexFormat;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Makes replication IDs. In a cluster, an ID ends with a mark and the config epoch in which its history began. Offsets cannot tell which of
 * two histories is the later one, but these epochs can. The ID is stored and sent with the data, so the epoch needs no format of its own.
 */
public final class HistoryIds implements Supplier<String> {

    /** "Gran". */
    private static final String MARK = "4772616e";
    private static final int RANDOM_DIGITS = 20;
    private static final int EPOCH_DIGITS = 12;
    private static final int EPOCH_AT = RANDOM_DIGITS + MARK.length();
    private static final Pattern WITH_EPOCH = Pattern.compile(".{" + RANDOM_DIGITS + "}" + MARK + "\\p{XDigit}{" + EPOCH_DIGITS + "}");

    private final Supplier<String> names;
    private final LongSupplier configEpoch;

    /**
     * @param names 40 random hexadecimal digits each
     * @param configEpoch that of this node; {@code NO_EPOCH} outside a cluster
     */
    public HistoryIds(Supplier<String> names, LongSupplier configEpoch) {
        this.names = names;
        this.configEpoch = configEpoch;
    }

    /** The epoch of an ID; {@code NO_EPOCH} if there is no ID, or if Redis, Valkey or release 0.1 has made it. */
    public static long epochOf(@Nullable String id) {
        return id != null && WITH_EPOCH.matcher(id).matches() ? HexFormat.fromHexDigitsToLong(id, EPOCH_AT, id.length()) : NO_EPOCH;
    }

    /** The ID of a history that continues no other. */
    @Override
    public String get() {
        return inEpoch(configEpoch.getAsLong());
    }

    /** The ID with which a primary continues its files. They may be older than its election, so the history keeps their epoch. */
    String after(String idOfFiles) {
        return inEpoch(Math.min(epochOf(idOfFiles), configEpoch.getAsLong()));
    }

    /** The ID of the history that begins with an election. */
    String inEpoch(long epoch) {
        String name = names.get();
        return (epoch >>> (4 * EPOCH_DIGITS)) != 0 ? name
                : name.substring(0, RANDOM_DIGITS) + MARK + HexFormat.of().toHexDigits(epoch, EPOCH_DIGITS);
    }
}
