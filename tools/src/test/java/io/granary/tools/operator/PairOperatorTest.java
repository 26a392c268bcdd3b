package io.granary.tools.operator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.resp.Frame;
import io.granary.slots.Slot;
import io.granary.tools.backup.Backup;
import io.granary.tools.granary.Run;
import io.granary.tools.sites.Shape;
import io.granary.tools.sites.Site;
import io.granary.tools.sites.TwoSites;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;

/**
 * After some disasters, the first line of {@code status} says at both sites what clients get. Its advice lets a site accept writes while
 * the other one is away, and then makes the pair whole. No acknowledged write is gone, unless a site has lost its disks.
 */
@Tag("system")
@SuppressWarnings("NullAway.Init") // each test calls pair
class PairOperatorTest extends TwoSites {

    private static final int DISASTERS_MAX = 3;
    private static final int ROUNDS_MAX = 8;
    /** A silent site is a problem after five seconds, and a round of questions may take three. */
    private static final int ROUND_MS = 9000;
    private static final List<Shape> SHAPES = List.of(new Shape(1, 0), new Shape(1, 1), new Shape(2, 0), new Shape(3, 1));

    private enum Disaster {
        LINE_CUT,
        /** The operator can start the site again. */
        BLACKOUT,
        /** The site stays away until the other one accepts writes. */
        OUTAGE,
        /** The operator takes the site for lost, but it runs. */
        ISOLATION,
        /** Both sites lose their power, and only the other one returns at first. */
        DOUBLE_BLACKOUT,
        /** A new cluster runs at the addresses of the site. */
        LOST_DISKS,
        /** The site loses its power during a planned switch, and stays away. */
        OUTAGE_IN_SWITCH,
        /** The nodes of one shard end. The operator can start them again. */
        SHARD_DOWN
    }

    private PairOperator operator;
    private final List<String> acknowledged = new ArrayList<>();
    private final Set<String> codes = new TreeSet<>();
    private int keys;

    private void pair(Shape ofEu, Shape ofUs, String... directives) {
        start(ofEu, ofUs, directives);
        operator = new PairOperator(line, folder);
        granary("follow", eu.address(), us.address(), "--standby");
        write(eu);
    }

    /** Seeds in a row take turns with the first disaster, and with the site that it hits. */
    @Simulated
    void theAdviceMakesThePairWhole() throws IOException {
        RandomGenerator random = new SplittableRandom(Simulation.seed());
        pair(SHAPES.get(random.nextInt(SHAPES.size())), SHAPES.get(random.nextInt(SHAPES.size())),
                "--appendonly", "yes");
        repair();
        long choice = Simulation.seed();
        for (int left = random.nextInt(DISASTERS_MAX); left >= 0; left--, choice = random.nextLong()) {
            Disaster disaster = Disaster.values()[Math.floorMod(choice / 2, Disaster.values().length)];
            Site hit = choice % 2 == 0 ? eu : us;
            Simulation.note(disaster + " at " + hit);
            strike(disaster, hit, random);
            repair();
            requireWrites();
        }
        Stream.of("site-unconfirmed", "site-closed", "site-switching", "other-site-silent", "other-site-unpaired", "standby-missing",
                "standby-behind").forEach(code -> Simulation.count(code, codes.contains(code)));
    }

    @Simulated
    void theAdviceSavesTheKeysThatTheActiveSiteHasLost() throws IOException {
        pair(new Shape(1, 0), new Shape(1, 0), "--save", "");
        repair();
        List<String> earlier = List.copyOf(acknowledged);
        eu.runner().kill(false);
        eu.start();
        Pause.ms(ROUND_MS);

        assertThat(firstLine(us)).contains("keys that this site has may be lost there", "--copy-again", "--lost");
        assertThat(firstLine(eu)).contains("standby", "run granary take-over " + us.address() + " --lost");
        repair();
        assertThat(codes).contains("standby-held");
        assertThat(eu.contents().keySet()).containsAll(earlier);
    }

    @Simulated
    void aDeletedLoginIsRenewed() throws IOException {
        pair(new Shape(1, 0), new Shape(1, 0));
        String user = eu.reply(eu.runner().port(), "ACL", "USERS").items().stream().map(Frame::text).filter(name -> !name.equals("default"))
                .findFirst().orElseThrow();
        assertThat(eu.ask(eu.runner(), "ACL", "DELUSER", user)).isEqualTo("1");

        repair();
        assertThat(codes).contains("other-site-unpaired");
        requireWrites();
    }

    @Simulated
    void neitherSiteIsOkDuringASlowCopy() throws IOException {
        pair(new Shape(1, 0), new Shape(1, 0));
        RandomGenerator random = new SplittableRandom(Simulation.seed());
        strike(Disaster.ISOLATION, eu, random);
        us.ask("SET", "large", random.ints(20_000).mapToObj(Integer::toHexString).collect(Collectors.joining()));
        line.heal();
        line.bytesPerSecond(5000);
        Pause.ms(ROUND_MS);
        operator.follow(firstLine(eu), eu, us);
        Pause.ms(ROUND_MS / 2);

        assertThat(firstLine(eu)).contains("copies the keys of the active site", "Wait for the copy");
        assertThat(firstLine(us)).contains("the standby, " + eu.address() + ", lacks writes");
        repair();
        requireWrites();
    }

    @Simulated
    void theActiveSiteGivesUpAStandbyThatIsLostForGood() throws IOException {
        pair(new Shape(2, 0), new Shape(1, 0));
        us.losePower();
        Pause.ms(ROUND_MS);

        String advice = firstLine(eu);
        assertThat(advice).endsWith("if it is lost for good, run granary following " + eu.address() + " --stop");
        assertThat(eu.granary("following", eu.address(), "--stop").code()).isZero();
        soon(() -> assertThat(Run.expecting(0, "check", eu.address()).out()).doesNotContain("site"));
        assertThat(write(eu)).isTrue();
    }

    private void strike(Disaster disaster, Site hit, RandomGenerator random) throws IOException {
        Site other = other(hit);
        line.cut();
        write(hit);
        switch (disaster) {
            case LINE_CUT -> { }
            case BLACKOUT -> hit.losePower();
            case OUTAGE -> {
                hit.losePower();
                goOnWithout(hit);
            }
            case ISOLATION -> goOnWithout(hit);
            case DOUBLE_BLACKOUT -> {
                Stream.of(hit, other).forEach(Site::losePower);
                other.start();
                goOnWithout(hit);
            }
            case LOST_DISKS -> {
                acknowledged.retainAll(other.contents().keySet());
                hit.returnEmpty();
                operator.emptied().add(hit);
                line.heal();
            }
            case OUTAGE_IN_SWITCH -> {
                repair();
                Site active = acceptsWrites(eu) ? eu : us;
                SimulatedServer node = active.runner();
                Thread.startVirtualThread(() -> Run.of("take-over", other(active).address(), "--yes", "--timeout", "2"));
                await().pollInterval(Duration.ofMillis(10))
                        .until(() -> !active.ask(node, "INFO", "following").contains("site_state:active"));
                Pause.ms(random.nextInt(100));
                hit.losePower();
                goOnWithout(hit);
            }
            case SHARD_DOWN -> {
                line.heal();
                SimulatedServer owner = hit.owner(random.nextInt(Slot.COUNT));
                Stream.concat(hit.replicasOf(owner).stream(), Stream.of(owner)).toList().forEach(node -> node.kill(false));
            }
        }
    }

    private void goOnWithout(Site away) throws IOException {
        Site here = other(away);
        operator.unavailable().add(away);
        List<String> lines = new ArrayList<>();
        do {
            assertThat(lines).as("the rounds of advice without " + away).hasSizeLessThan(ROUNDS_MAX);
            Pause.ms(ROUND_MS);
            lines.add(firstLine(here));
            operator.follow(lines.getLast(), here, away);
        } while (!acceptsWrites(here));
        write(away);
        operator.unavailable().clear();
    }

    /** Follows the advice of both sites in turn, until neither has a problem. */
    private void repair() throws IOException {
        List<String> lines = new ArrayList<>();
        for (int round = 0; ; round++) {
            Pause.ms(ROUND_MS);
            boolean euIsOk = isOk(eu);
            if (isOk(us) && euIsOk) {
                break;
            }
            assertThat(round).as("the rounds of advice:%n%s%n", String.join("\n", lines)).isLessThan(ROUNDS_MAX);
            Site here = round % 2 == Simulation.seed() / 7 % 2 ? eu : us;
            if (!here.running().isEmpty()) {
                lines.add(firstLine(here));
                operator.follow(lines.getLast(), here, other(here));
            }
        }
        operator.emptied().clear();
        assertThat(acceptsWrites(eu)).as("eu accepts writes, and us does not, or the reverse").isNotEqualTo(acceptsWrites(us));
        soon(() -> assertThat(eu.contents()).isEqualTo(us.contents()));
    }

    /** Notes the codes of the problems, too. */
    private boolean isOk(Site site) throws IOException {
        if (site.running().isEmpty()) {
            return false;
        }
        Run check = Run.of("check", site.address(), "--json");
        check.json().path("problems").forEach(problem -> codes.add(problem.path("code").asText()));
        return check.code() == 0 && check.json().has("site");
    }

    /** The first line of {@code status}, which must say whether clients can write. */
    private String firstLine(Site site) throws IOException {
        isOk(site);
        boolean before = acceptsWrites(site);
        Run status = site.granary("status", site.address());
        String first = status.out().lines().findFirst().orElseThrow();
        if (before == acceptsWrites(site)) {
            boolean denies = first.startsWith("Writes are refused") || first.startsWith("No client is served")
                    || status.out().contains("This site is the standby");
            assertThat(denies).as("whether this denies writes:%n%s", status.out()).isEqualTo(!before);
            assertThat(first.startsWith("All slots are served,") && !before).as(first).isFalse();
        }
        return first;
    }

    private Site other(Site site) {
        return site == eu ? us : eu;
    }

    /** A new cluster takes writes, too, but no application knows it. */
    private boolean acceptsWrites(Site site) {
        if (operator.emptied().contains(site)) {
            return !site.running().isEmpty() && site.ask("DEL", "no key").equals("0");
        }
        return write(site);
    }

    /** Writes some keys, and returns whether the site has acknowledged all of them. */
    private boolean write(Site site) {
        boolean all = site.running().size() == site.servers().size();
        for (String tag : all ? List.of("{a}", "{b}") : List.<String>of()) {
            String key = tag + keys++;
            all &= site.ask("SET", key, "value").equals("OK") && acknowledged.add(key);
        }
        return all;
    }

    private void requireWrites() throws IOException {
        List<String> missing = new ArrayList<>(acknowledged);
        missing.removeAll(eu.contents().keySet());
        boolean gap = operator.commands().stream().anyMatch(run -> run.err().contains("Their surplus is only in"));
        Simulation.count("a gap", gap);
        try (Stream<Path> folders = Files.list(folder)) {
            for (Path surplus : folders.filter(each -> Files.exists(each.resolve("keys.txt"))).toList()) {
                // an RDB has these short names as they are
                for (Backup.Part part : new Backup(gap ? surplus.resolve("site") : surplus).parts()) {
                    String content = Files.readString(part.file(), StandardCharsets.ISO_8859_1);
                    missing.removeIf(key -> content.contains((char) key.length() + key));
                }
            }
        }
        assertThat(missing).as("acknowledged writes that are neither at the sites nor in a surplus").isEmpty();
    }
}
