package io.granary.tools.sites.plays;

import static io.granary.tools.sites.TwoSites.soon;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulation;
import io.granary.resp.Frame;
import io.granary.tools.cluster.InfoText;
import io.granary.tools.sites.Site;
import io.granary.tools.sites.plays.Ledger.Answer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The clients of one site. They try to write all the time, whatever the role of the site is, and read if the site refuses. Each request is
 * framed by INFO, which tells its epoch.
 */
final class Applications {

    private static final int THREADS = 2;
    private static final int REST_MS_MAX = 400;
    private static final int HURRIED_REST_MS_MAX = 40;
    private static final List<String> INFO = List.of("INFO", "following");
    private static final List<String> REFUSALS = List.of("EXECABORT", "READONLY", "MOVED");

    private final Site site;
    private final Roles roles;
    private final Ledger ledger;
    private final List<Thread> threads = new ArrayList<>();
    /** The highest epoch that each node has told. */
    private final Map<SimulatedServer, Long> heard = new HashMap<>();
    private final KeptCopy keptCopy;
    /** The site must acknowledge nothing in an earlier epoch. */
    private long firstOpenEpoch;
    private boolean stopped;

    private record Role(String state, long epoch) {

        static @Nullable Role of(List<Frame> replies, int index) {
            InfoText info = InfoText.parse(index < replies.size() && !replies.get(index).isError() ? replies.get(index).text() : "");
            return info.fields().containsKey("site_state") ? new Role(info.text("site_state"), info.number("site_epoch")) : null;
        }

        boolean isActive() {
            return state.equals("active");
        }
    }

    Applications(Site site, Roles roles, Ledger ledger) {
        this.site = site;
        this.roles = roles;
        this.ledger = ledger;
        keptCopy = new KeptCopy(roles, ledger);
    }

    /** Writes once to each place, before the site belongs to a pair. */
    void writeFirst() {
        for (Place place : Place.ALL) {
            int number = ledger.nextWrite();
            long askedNanos = Simulation.nowNanos();
            Content content = Content.of(insist(place, Content.write(place, number)).items().getLast());
            ledger.acknowledged(number, new Answer(place, site, 0, askedNanos, Simulation.nowNanos(), content));
        }
    }

    /** Reads a place as soon as the site serves it. */
    Answer read(Place place) {
        long askedNanos = Simulation.nowNanos();
        Content content = Content.of(insist(place, List.of(Content.read(place))));
        return new Answer(place, site, roles.epoch(), askedNanos, Simulation.nowNanos(), content);
    }

    /** Reads all places of a standby, and waits for the end of a refill. */
    void requireKeptCopy() {
        for (Place place : Place.ALL) {
            while (!judge(read(place))) {
                Pause.ms(HURRIED_REST_MS_MAX);
            }
        }
    }

    /** Repeats requests until the site accepts them. Returns the last reply. */
    Frame insist(Place place, List<List<String>> requests) {
        List<Frame> replies = new ArrayList<>();
        try (Client client = new Client(site)) {
            Runnable attempt = () -> {
                replies.clear();
                replies.addAll(client.ask(place, requests));
            };
            soon(() -> {
                attempt.run();
                if (!replies.isEmpty() && replies.getLast().isError()) {
                    attempt.run();
                }
                assertThat(replies).as("%s at %s", place, site).hasSameSizeAs(requests).noneMatch(Frame::isError);
            });
        }
        return replies.getLast();
    }

    void start() {
        stopped = false;
        site.office().run(() -> Stream.generate(() -> Thread.startVirtualThread(this::work)).limit(THREADS).forEach(threads::add));
    }

    void stop() throws InterruptedException {
        stopped = true;
        for (Thread thread : threads) {
            thread.join();
        }
    }

    /** All nodes are down, so none of them can confirm an earlier epoch to the others. */
    void restartsAfter(long epoch) {
        firstOpenEpoch = epoch;
    }

    private void work() {
        RandomGenerator random = ThreadLocalRandom.current();
        try (Client client = new Client(site)) {
            while (!stopped) {
                Place place = Place.ALL.get(random.nextInt(Place.ALL.size()));
                write(client, place);
                if (ledger.hasEvictions() && place.equals(Place.PAGES)) {
                    client.ask(place, FullCache.write(ledger.nextWrite()));
                }
                Pause.ms(1 + random.nextInt(roles.areChanging() ? HURRIED_REST_MS_MAX : REST_MS_MAX));
            }
        }
    }

    private void write(Client client, Place place) {
        int number = ledger.nextWrite();
        SimulatedServer server = client.serverOf(place);
        long epochMin = Math.max(firstOpenEpoch, heard.getOrDefault(server, 0L));
        List<List<String>> requests = Content.write(place, number);
        int exec = requests.size();
        long askedNanos = Simulation.nowNanos();
        List<Frame> replies = framed(client, place, requests);
        Role before = Role.of(replies, 0);
        Role after = Role.of(replies, exec + 1);
        if (after != null) {
            heard.merge(server, after.epoch, Math::max);
        }
        if (replies.size() <= exec) {
            return;
        }
        Frame reply = replies.get(exec);
        if (reply.isError()) {
            if (REFUSALS.stream().anyMatch(reply.text()::startsWith)) {
                ledger.refused(number);
            }
            if (after != null && !after.isActive()) {
                readCopy(client, place, after);
            }
        } else if (before == null || (!before.isActive() && before.equals(after))) {
            fail("%s has acknowledged write %d to %s as %s", site, number, place, before);
        } else {
            long epoch = roles.activeIn(before.epoch) == site ? before.epoch : before.epoch + 1;
            Answer answer = new Answer(place, site, epoch, askedNanos, Simulation.nowNanos(), Content.of(reply.items().getLast()));
            assertThat(epoch).as("the epoch of a write to a node that has restarted, or has known a later one: %s", answer)
                    .isGreaterThanOrEqualTo(epochMin);
            ledger.acknowledged(number, answer);
        }
    }

    /**
     * The replies to INFO, the requests, and INFO again. A standalone port does not tell the role, so the cluster port of its owner does.
     */
    private static List<Frame> framed(Client client, Place place, List<List<String>> requests) {
        if (!place.standalone()) {
            return client.ask(place, Stream.of(List.of(INFO), requests, List.of(INFO)).flatMap(List::stream).toList());
        }
        List<Frame> replies = new ArrayList<>(infoOfOwner(client));
        if (replies.isEmpty()) {
            return List.of();
        }
        replies.addAll(client.ask(place, requests));
        if (replies.size() > requests.size()) {
            replies.addAll(infoOfOwner(client));
        }
        return Collections.unmodifiableList(replies);
    }

    /** Empty if the node does not own the standalone server. Then it passes requests on, and the owner may have another role. */
    private static List<Frame> infoOfOwner(Client client) {
        List<Frame> replies = client.ask(Place.HOME, List.of(INFO, Content.read(Place.HOME)));
        return replies.size() < 2 || replies.getLast().isError() ? List.of() : List.of(replies.getFirst());
    }

    private void readCopy(Client client, Place place, Role role) {
        long askedNanos = Simulation.nowNanos();
        List<Frame> replies = client.ask(place, List.of(Content.read(place)));
        if (replies.isEmpty() || replies.getFirst().isError()) {
            return;
        }
        judge(new Answer(place, site, role.epoch, askedNanos, Simulation.nowNanos(), Content.of(replies.getFirst())));
    }

    /** Returns false while the slot of a copy is refilled. Fails if this takes too long. */
    private boolean judge(Answer ofCopy) {
        ledger.readAtOtherSite(ofCopy);
        return keptCopy.check(ofCopy);
    }
}
