package io.granary.tools.sites.plays;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulation;
import io.granary.tools.sites.Shape;
import io.granary.tools.sites.Site;
import io.granary.tools.sites.TwoSites;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The beginning and the end of each play of a pair. */
@SuppressWarnings("NullAway.Init") // each test calls pair
abstract class PairPlay extends TwoSites {

    /** What a site promises. */
    enum Durability {
        /** It keeps each acknowledged write. */
        QUORUM("--appendonly", "yes"),
        FILES("--cluster-promise", "off", "--appendonly", "yes", "--appendfsync", "everysec"),
        /** It saves once at the beginning, and then only as a {@link Fault}. */
        SNAPSHOT("--cluster-promise", "off", "--save", ""),
        MEMORY("--cluster-promise", "off", "--save", "");

        private final List<String> directives;

        Durability(String... directives) {
            this.directives = List.of(directives);
        }
    }

    record Plan(Shape shape, Durability durability) {}

    /** Makes a copy take time on a narrow line. It does not get smaller by compression. */
    private static final int BALLAST_BYTES = 8000;
    private static final int POLL_MS = 100;
    private static final int POLLS_MAX = 600;

    final Ledger ledger = new Ledger();
    final Map<Site, Applications> applications = new LinkedHashMap<>();
    Roles roles;
    Damage damage;
    Procedures procedures;

    /** Forms both sites, writes the first keys, and makes us the standby of eu. */
    final void pair(Plan ofEu, Plan ofUs, boolean fullCache, String... directives) {
        start(ofEu.shape, directives(ofEu, fullCache, directives), ofUs.shape, directives(ofUs, fullCache, directives));
        Stream.of(eu, us).flatMap(site -> site.servers().stream()).forEach(server -> server.disk().noteSaves());
        roles = new Roles(eu, us);
        Stream.of(eu, us).forEach(site -> applications.put(site, new Applications(site, roles, ledger)));
        Set<Site> durable = Stream.of(eu, us).filter(site -> (site == eu ? ofEu : ofUs).durability == Durability.QUORUM)
                .collect(Collectors.toSet());
        damage = new Damage(applications, durable, line, roles, ledger);
        procedures = new Procedures(applications, roles, ledger, damage, folder);
        applicationsOf(eu).writeFirst();
        for (Place place : Place.ALL) {
            byte[] ballast = new byte[BALLAST_BYTES];
            ThreadLocalRandom.current().nextBytes(ballast);
            assertThat(eu.ask("HSET", place.key("document"), "slot", place.slot(), "ballast", HexFormat.of().formatHex(ballast)))
                    .containsOnlyDigits();
        }
        if (fullCache) {
            ledger.mayEvict();
            FullCache.fill(eu, applicationsOf(eu));
        }
        granary("follow", eu.address(), us.address(), "--standby");
        Stream.of(eu, us).filter(site -> (site == eu ? ofEu : ofUs).durability == Durability.SNAPSHOT)
                .forEach(site -> site.servers().forEach(server -> assertThat(site.ask(server, "SAVE")).isEqualTo("OK")));
        applications.values().forEach(Applications::start);
    }

    private static List<String> directives(Plan plan, boolean fullCache, String... further) {
        return Stream.of(List.of("--cluster-databases", "2", "--rdbcompression", "no"), plan.durability.directives,
                fullCache ? FullCache.DIRECTIVES : List.<String>of(), List.of(further)).flatMap(List::stream).toList();
    }

    final Applications applicationsOf(Site site) {
        return applications.get(site);
    }

    /** Waits until the active site acknowledges writes to all places. */
    final void awaitWrites() {
        long begunNanos = Simulation.nowNanos();
        for (int poll = 0; !Place.ALL.stream().allMatch(place -> ledger.hasWriteSince(begunNanos, place)); poll++) {
            assertThat(poll).as("the polls until all places accept writes").isLessThan(POLLS_MAX);
            Pause.ms(POLL_MS);
        }
    }

    /** The pair recovers, accepts writes, and has kept its promises. */
    final void finish() throws IOException, InterruptedException {
        procedures.settle();
        stopAndJudge();
        requireEqualSites();
    }

    final void stopAndJudge() throws IOException, InterruptedException {
        awaitWrites();
        for (Applications each : applications.values()) {
            each.stop();
        }
        Place.ALL.forEach(place -> ledger.readAtActiveSite(applicationsOf(roles.active()).read(place)));
        ledger.check();
        for (Map.Entry<Long, SavedSurplus> surplus : procedures.surpluses().entrySet()) {
            surplus.getValue().require(ledger.surplusOf(surplus.getKey()));
        }
    }

    /** The end of each play. The applications have stopped, and the standby follows. */
    final void requireEqualSites() {
        List.of(eu, us).forEach(Leavers::requireOnTheirOwn);
        soon(() -> assertThat(everything(roles.standby())).as("the standby").isEqualTo(everything(roles.active())));
        granary("compare", eu.address(), us.address());
    }

    private List<Object> everything(Site site) {
        List<Object> all = new ArrayList<>(List.of(site.contents()));
        Place.ALL.forEach(place -> all.add(applicationsOf(site).read(place).content()));
        site.servers().stream().map(server -> shared(site, server)).distinct().forEach(all::add);
        return all;
    }

    /** The users, functions and indexes of a node, and how many documents each index finds. */
    static List<String> shared(Site site, SimulatedServer server) {
        Stream<String> users = site.reply(server.port(), "ACL", "LIST").items().stream().map(user -> user.text())
                .filter(user -> user.startsWith("user app"));
        Stream<String> searches = site.reply(server.port(), "FT._LIST").items().stream()
                .map(index -> index.text() + " " + site.ask(server, "FT.SEARCH", index.text(), "*", "LIMIT", 0, 0));
        return Stream.of(users, Stream.of(site.ask(server, "FUNCTION", "LIST", "WITHCODE")), searches)
                .flatMap(each -> each).sorted().toList();
    }
}
