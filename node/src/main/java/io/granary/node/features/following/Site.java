package io.granary.node.features.following;

import io.granary.node.features.following.FollowPlan.Phase;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What the shared document says of this cluster as one site of a pair. The first site is active in even epochs, and the second one in odd
 * epochs. So two sites never claim the same epoch.
 *
 * <p>WHY THE HIGHER EPOCH WINS. A merge of documents keeps the entry with the later timestamp, which depends on a clock. So each epoch
 * has entries of its own, and the highest of them counts:
 *
 * <pre>
 * pair                  the {@link Pair}; deleted when the pair ends
 * site ID servers       the nodes of the other site
 * site ID 7 epoch       epoch 7 has begun
 * site ID 7 loss        it has begun with this {@link Loss}
 * site ID 7 follows     this site follows the other one in epoch 7, with this number of the first copy
 * source                a {@link FollowPlan} that replaces any earlier one. The end of the pair marks it as stopped
 * </pre>
 *
 * @param loss null unless the epoch has begun without the help of the old site
 * @param firstCopyNumber 0 unless this site follows the other one
 * @param servers the addresses of the nodes of the other site, as far as they are known
 */
public record Site(Pair pair, long epoch, @Nullable Loss loss, long firstCopyNumber, List<String> servers) {

    private static final String PAIR = "pair";
    private static final String SITE = "site ";
    private static final String SERVERS = "servers";
    private static final String EPOCH = "epoch";
    private static final String LOSS = "loss";
    private static final String FOLLOWS = "follows";

    public Site {
        servers = List.copyOf(servers);
    }

    /** The site in the entries of the shared document; null if the cluster belongs to no pair. */
    static @Nullable Site of(Map<String, List<String>> entries) {
        Pair pair = Pair.of(entries.getOrDefault(PAIR, List.of()));
        if (pair == null) {
            return null;
        }
        long epoch = entries.entrySet().stream()
                .filter(entry -> entry.getKey().startsWith(SITE + pair.id()) && entry.getKey().endsWith(EPOCH))
                .mapToLong(entry -> Long.parseLong(entry.getValue().getFirst())).max().orElse(0);
        List<String> loss = entries.get(name(pair, epoch, LOSS));
        List<String> follows = entries.get(name(pair, epoch, FOLLOWS));
        return new Site(pair, epoch, loss == null ? null : Loss.parse(loss.getFirst()), follows == null
                ? 0 : Long.parseLong(follows.getFirst()),
                entries.getOrDefault(serversName(pair), List.of()));
    }

    private static String name(Pair pair, long epoch, String fact) {
        return SITE + pair.id() + " " + epoch + " " + fact;
    }

    private static String serversName(Pair pair) {
        return SITE + pair.id() + " " + SERVERS;
    }

    /** All entries that describe this site. */
    Map<String, List<String>> entries() {
        Map<String, List<String>> entries = new HashMap<>();
        entries.put(PAIR, pair.words());
        entries.put(FollowPlan.ENTRY, placeholderPlan().words());
        entries.put(name(pair, epoch, EPOCH), List.of(Long.toString(epoch)));
        if (loss != null) {
            entries.put(name(pair, epoch, LOSS), List.of(loss.text()));
        }
        if (firstCopyNumber != 0) {
            entries.put(name(pair, epoch, FOLLOWS), List.of(Long.toString(firstCopyNumber)));
        }
        if (!servers.isEmpty()) {
            entries.put(serversName(pair), servers);
        }
        return entries;
    }

    /** Whether an entry describes a site, the current one or an earlier one. */
    static boolean isEntry(String name) {
        return name.equals(PAIR) || name.startsWith(SITE);
    }

    FollowPlan placeholderPlan() {
        return new FollowPlan(Phase.PREPARING, pair.host(), pair.port(), pair.tls(), "", "", -1, List.of(), 0, "");
    }

    /** The plan by which the runner and the owners of the slots work. A closed site keeps its markers, as during a preparation. */
    FollowPlan plan() {
        Phase phase = isActive() ? Phase.ENDED : firstCopyNumber == 0 ? Phase.PREPARING : Phase.FOLLOWING;
        return new FollowPlan(phase, pair.host(), pair.port(), pair.tls(), pair.username(), pair.password(), -1, List.of(), firstCopyNumber,
                pair.id());
    }

    /** Whether the current epoch belongs to this site. */
    public boolean isActive() {
        return isActiveIn(epoch);
    }

    public boolean isActiveIn(long other) {
        return (other % 2 == 0) == pair.first();
    }

    public boolean isIn(String id, long number) {
        return pair.id().equals(id) && epoch == number;
    }
}
