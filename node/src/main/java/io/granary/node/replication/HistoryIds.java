package io.granary.node.replication;

import static io.granary.gossip.ReplicationStatus.NO_EPOCH;

import io.granary.gossip.ClusterView;
import java.util.HexFormat;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Builds replication IDs. Offsets do not show which of two histories is the later one. So in a cluster, an ID also says where its history
 * began. The ID is stored and sent with the data, so this needs no format of its own.
 *
 * <pre>
 * 14 digits   random; in a branch: the mark b0a, 5 digits that name the branch, and 6 random ones;
 *             after a forced promotion, the digits 9 to 11 are the mark f0c, and in an alias a1a
 *  6 digits   the beginning of the shard ID, because the epochs of other shards and clusters mean nothing here
 *  8 digits   the lowest 32 bits of the config epoch of the primary, or its reserved term
 * 12 digits   the lowest 48 bits of the offset
 * </pre>
 *
 * <p>Only CLUSTER SET-CONFIG-EPOCH leads to epochs of more than 32 bits. Their higher bits are mixed into the digits of the shard, and the
 * reader takes them from the epochs that it knows.
 *
 * <p>A node that restarts and reaches no other one cannot verify that its directory is current. Its history is a new <em>branch</em>,
 * whose epochs and offsets say nothing about other branches. Each later ID names the same branch, also at other nodes.
 *
 * <p>A <em>forced</em> history records that an operator has given up the writes that it lacks.
 *
 * <p>An <em>alias</em> prevents partial syncs, but begins no history: connected nodes keep the former ID, also for later writes. It has
 * the offset of the former ID, which the append-only file omits if it has named no write.
 */
public final class HistoryIds implements Supplier<String> {

    private static final String BRANCH_MARK = "b0a";
    private static final int BRANCH_DIGITS = 8;
    private static final String FORCED_MARK = "f0c";
    private static final String ALIAS_MARK = "a1a";
    private static final int SHARD_AT = 14;
    private static final int EPOCH_AT = 20;
    private static final int OFFSET_AT = 28;
    private static final int DIGITS = 40;
    private static final int SHARD_MASK = 0xff_ffff;
    private static final int UNSTORED_OFFSET_BITS = 16;

    private final Supplier<String> randomIds;
    private final Supplier<@Nullable ClusterView> cluster;
    private final Supplier<String> currentId;
    /** The branch that this process has started; empty if there is none, or once the node has become a replica. */
    private volatile String ownBranch = "";
    private volatile boolean forced;

    /**
     * @param randomIds supplies 40 random hexadecimal digits per call
     * @param cluster supplies null outside a cluster
     * @param currentId the current replication ID of this node
     */
    public HistoryIds(Supplier<String> randomIds, Supplier<@Nullable ClusterView> cluster, Supplier<String> currentId) {
        this.randomIds = randomIds;
        this.cluster = cluster;
        this.currentId = currentId;
    }

    /** Starts a new branch for the next IDs. Returns false if this process has already started one. */
    boolean beginBranch() {
        if (!ownBranch.isEmpty()) {
            return false;
        }
        ownBranch = BRANCH_MARK + randomIds.get().substring(BRANCH_MARK.length(), BRANCH_DIGITS);
        return true;
    }

    /** Makes the next IDs use the branch of the history that this node follows. */
    void followBranch() {
        ownBranch = "";
        forced = false;
    }

    /** Marks the next IDs as forced, until this node becomes a replica. */
    void markForced() {
        forced = true;
    }

    /** Whether an ID has the mark of a forced promotion. */
    static boolean isForced(String id) {
        return id.startsWith(FORCED_MARK, BRANCH_DIGITS);
    }

    /** Whether an ID is only another name for a former one. */
    boolean isAliasOf(String id, String former) {
        return isAlias(id) && beginOf(id) == beginOf(former);
    }

    private static boolean isAlias(String id) {
        return id.startsWith(ALIAS_MARK, BRANCH_DIGITS);
    }

    /** The stored bits of the offset at which a history began; 0 if its ID does not tell. */
    private long beginOf(String id) {
        return epochOf(id) == NO_EPOCH ? 0 : HexFormat.fromHexDigitsToLong(id, OFFSET_AT, DIGITS);
    }

    /** The branch of the next IDs; empty for none. */
    String branch() {
        String own = ownBranch;
        return own.isEmpty() ? branchOf(currentId.get()) : own;
    }

    /** The branch that an ID names; empty for none. */
    public static String branchOf(String id) {
        return id.length() == DIGITS && id.startsWith(BRANCH_MARK) ? id.substring(0, BRANCH_DIGITS) : "";
    }

    /** An ID of 40 digits that are all random. */
    public String randomName() {
        return randomIds.get();
    }

    /**
     * The epoch of the data up to an offset of a history. It is {@code NO_EPOCH} if the ID has no epoch of this shard, and before the
     * offset at which the history began: a replica gets the new ID at once, but may still lack writes of the previous primary.
     */
    public long epochOf(@Nullable String id, long offset) {
        long epoch = epochOf(id);
        if (id == null || epoch == NO_EPOCH) {
            return NO_EPOCH;
        }
        long since = offset - HexFormat.fromHexDigitsToLong(id, OFFSET_AT, DIGITS);
        return (since << UNSTORED_OFFSET_BITS) < 0 ? NO_EPOCH : epoch;
    }

    private long epochOf(@Nullable String id) {
        ClusterView view = cluster.get();
        if (view == null || id == null || id.length() != DIGITS || !id.chars().allMatch(HexFormat::isHexDigit)) {
            return NO_EPOCH;
        }
        for (long known : new long[] {0, view.myself().configEpoch(), view.currentEpoch()}) {
            if (HexFormat.fromHexDigits(id, SHARD_AT, EPOCH_AT) == shardDigits(view, known)) {
                return (known >>> Integer.SIZE << Integer.SIZE) | HexFormat.fromHexDigitsToLong(id, EPOCH_AT, OFFSET_AT);
            }
        }
        return NO_EPOCH;
    }

    private static int shardDigits(ClusterView view, long epoch) {
        int high = (int) (epoch >>> Integer.SIZE);
        return HexFormat.fromHexDigits(view.myself().shard(), 0, EPOCH_AT - SHARD_AT) ^ (high == 0 ? 0 : 1 + high % SHARD_MASK);
    }

    /** The ID of a history that continues no other. */
    @Override
    public String get() {
        return from(0, configEpoch());
    }

    /** The current config epoch, or the later term that a primary has reserved; {@code NO_EPOCH} outside a cluster. */
    long configEpoch() {
        ClusterView view = cluster.get();
        return view == null ? NO_EPOCH : Math.max(view.myself().configEpoch(), epochOf(currentId.get()));
    }

    /** Another ID for all data of this node, which are of this epoch. */
    String alias(long epoch) {
        return from(beginOf(currentId.get()), epoch, forced ? FORCED_MARK : ALIAS_MARK);
    }

    /** The ID of a history that begins at an offset, in an epoch or in {@code NO_EPOCH}. */
    String from(long offset, long epoch) {
        return from(offset, epoch, forced ? FORCED_MARK : "");
    }

    private String from(long offset, long epoch, String wantedMark) {
        ClusterView view = cluster.get();
        String random = randomIds.get();
        // without a branch, the random digits must not look like one
        String start = branch().isEmpty() && random.startsWith(BRANCH_MARK) ? "0" : branch();
        String mark = wantedMark.isEmpty() && (isForced(random) || isAlias(random)) ? "0" : wantedMark;
        String name = start + random.substring(start.length(), BRANCH_DIGITS) + mark + random.substring(BRANCH_DIGITS + mark.length());
        HexFormat hex = HexFormat.of();
        return view == null || epoch == NO_EPOCH ? name
                : name.substring(0, SHARD_AT) + hex.toHexDigits(shardDigits(view, epoch), EPOCH_AT - SHARD_AT)
                        + hex.toHexDigits(epoch, OFFSET_AT - EPOCH_AT) + hex.toHexDigits(offset, DIGITS - OFFSET_AT);
    }
}
