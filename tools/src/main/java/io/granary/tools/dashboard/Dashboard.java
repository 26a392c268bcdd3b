package io.granary.tools.dashboard;

import io.granary.tools.client.Access;
import io.granary.tools.client.Address;
import io.granary.tools.client.Caller;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** A running dashboard: it watches a cluster and serves the page until it is closed. */
public final class Dashboard implements AutoCloseable {

    private final Feed feed = new Feed();
    private final Visitors visitors = new Visitors();
    private final Timeline timeline = new Timeline();
    private final History total = new History();
    private final Map<String, History> histories = new ConcurrentHashMap<>();
    private final ShardNumbers shards = new ShardNumbers();
    private final LeftSlots left = new LeftSlots();
    private final Caller caller;
    private final KeyCount keyCount;
    private final Sizes sizes;
    private final Watch watch;
    private final WebServer server;
    private volatile Picture picture = Picture.EMPTY;

    /** @param readOnly whether the page offers no change of the cluster */
    record Settings(boolean readOnly) {}

    /**
     * Starts a dashboard.
     *
     * @param members the addresses of the cluster's nodes by their IDs
     * @param verbs carries out what the user orders on the page; null for a page that only shows the cluster
     */
    public Dashboard(InetSocketAddress address, Map<String, Address> members, Access access, @Nullable Verbs verbs)
            throws IOException {
        this.watch = new Watch(members, access, this::show);
        this.caller = access.caller();
        Access named = access.named(SlowCall.OWN_CLIENT);
        this.keyCount = new KeyCount(named);
        this.sizes = new Sizes(named, () -> picture, feed);
        Map<String, Route> orders = new HashMap<>(sizes.routes());
        orders.put("enter", parameters -> Map.of("token", visitors.enter(parameters.getOrDefault("invitation", ""))));
        orders.put("hot-keys", new HotKeySearch(named, () -> picture));
        if (verbs != null) {
            orders.putAll(new Actions(verbs, named, () -> picture, feed).routes());
        }
        Map<String, Route> reads = Map.of(
                "history", parameters -> histories.getOrDefault(parameters.getOrDefault("node", ""), total).rows(),
                "slots", new SlotValues(named, () -> picture),
                "keys", new KeySearch(named, () -> picture),
                "key", new KeyView(named, () -> picture),
                "indexes", new SearchIndexes(named, () -> picture));
        feed.publish("settings", new Settings(verbs == null));
        this.server = new WebServer(address, visitors, feed, reads, Map.copyOf(orders));
        watch.start();
    }

    public int port() {
        return server.port();
    }

    /** The part of the page's address that lets a browser in. */
    public String token() {
        return visitors.token();
    }

    /** Lets one browser in, once, in place of the token. Other users of the machine may see the arguments of a browser. */
    public String invitation() {
        return visitors.invitation();
    }

    private void show(Picture next) {
        if (!picture.nodes().isEmpty()) {
            timeline.compare(picture, next);
        }
        picture = next;
        KeyCount.Count count = keyCount.in(next);
        total.add(next.atMs(), next.total(count.keys()));
        next.nodes().forEach(node ->
                histories.computeIfAbsent(node.id(), _ -> new History()).add(next.atMs(), node.activity()));
        histories.keySet().retainAll(next.topology().entries().keySet());
        feed.publish("cluster", ClusterDocument.of(next, count, shards.of(next.nodes()), left.in(next), caller));
        feed.publish("events", timeline.entries());
        feed.publish("commands", CommandsDocument.of(next));
        sizes.publish();
    }

    @Override
    public void close() {
        sizes.stop();
        watch.close();
        server.close();
    }
}
