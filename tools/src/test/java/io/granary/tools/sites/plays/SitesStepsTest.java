package io.granary.tools.sites.plays;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulated;
import io.granary.node.simulation.Simulation;
import io.granary.tools.sites.Shape;
import io.granary.tools.sites.Site;
import io.granary.tools.sites.plays.Fault.Kind;
import io.granary.tools.sites.plays.Procedures.Meanwhile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;

/** Two clusters of different shapes take random steps, with faults at both sites and on the line. */
@Tag("system")
class SitesStepsTest extends PairPlay {

    private static final List<Shape> SHAPES = List.of(new Shape(1, 0), new Shape(1, 1), new Shape(2, 0), new Shape(2, 1), new Shape(3, 0),
            new Shape(3, 1));
    private static final List<Durability> DURABILITIES = List.of(Durability.QUORUM, Durability.QUORUM, Durability.QUORUM, Durability.QUORUM,
            Durability.FILES, Durability.SNAPSHOT, Durability.SNAPSHOT, Durability.MEMORY);
    private static final List<Integer> DELAYS_MS = List.of(2, 40, 40, 100);
    private static final int STEPS_MAX = 6;
    private static final int PLAYS_PER_EMPTY_SITE = 8;
    private static final int PLAYS_PER_FULL_CACHE = 5;
    private static final int LINES_BEFORE_FAULT_MAX = 12;
    private static final int LINE_MS_MAX = 500;
    private static final int SHORT_CUT_MS = 2000;

    private boolean largeBacklog;
    private int shares;

    @Simulated
    void thePairKeepsItsPromises() throws IOException, InterruptedException {
        RandomGenerator random = new SplittableRandom(Simulation.seed());
        List<Shape> shapes = new ArrayList<>(SHAPES);
        Collections.shuffle(shapes, random);
        largeBacklog = random.nextBoolean();
        boolean fullCache = random.nextInt(PLAYS_PER_FULL_CACHE) == 0;
        pair(new Plan(shapes.get(0), any(DURABILITIES, random)), new Plan(shapes.get(1), any(DURABILITIES, random)), fullCache,
                "--repl-backlog-size", largeBacklog ? "4mb" : "16kb");
        line.delayMs(any(DELAYS_MS, random));
        boolean emptySite = random.nextInt(PLAYS_PER_EMPTY_SITE) == 0;
        boolean emptyActiveSite = random.nextBoolean();
        procedures.settle();
        List<Step> steps = Stream.generate(() -> Step.random(random)).limit(random.nextInt(2, STEPS_MAX + 1)).toList();
        for (Step step : Simulation.steps(steps)) {
            take(step);
        }
        if (emptySite) {
            loseSiteForGood(emptyActiveSite);
        } else {
            finish();
        }
        Simulation.count("a site that returns empty", emptySite);
        Simulation.count("a full cache whose sites change their roles", fullCache && roles.epoch() > 0);
    }

    private static <T> T any(List<T> choices, RandomGenerator random) {
        return choices.get(random.nextInt(choices.size()));
    }

    private void take(Step step) throws InterruptedException {
        Simulation.note("step: " + step);
        procedures.observe();
        damage.aim();
        Meanwhile faults = _ -> suffer(step);
        switch (step.action()) {
            case NONE -> suffer(step);
            case SWITCH -> {
                if (procedures.needsRejoin()) {
                    procedures.settle();
                    damage.aim();
                }
                procedures.switchSites(faults);
            }
            case BLACKOUT -> takeOverAfter(new Fault(Kind.POWER_SITE, true, 0), step);
            case SPLIT -> takeOverAfter(new Fault(Kind.CUT, true, 0), step);
            case REJOIN -> {
                if (procedures.needsRejoin()) {
                    damage.repair();
                    roles.standby().awaitWhole();
                    soon(() -> assertThat(procedures.hasHeard(roles.standby())).isTrue());
                    procedures.rejoin(faults);
                } else {
                    suffer(step);
                }
            }
            case SETTLE -> procedures.settle();
            case SHARE -> {
                share();
                suffer(step);
            }
            case LONG_CUT -> {
                line.cut();
                Pause.ms(Content.LIFETIME_MS);
                damage.strike(new Fault(Kind.SAVE, false, 0));
                damage.strike(new Fault(step.moment() % 3 == 0 ? Kind.SLOT_MOVE : Kind.KILL_SITE, false, step.moment()));
                suffer(step);
            }
            case SETBACK -> {
                damage.strike(new Fault(Kind.SAVE, true, 0));
                Pause.ms(step.moment());
                damage.strike(new Fault(Kind.POWER_SITE, true, 0));
                suffer(step);
                if (!step.lasting()) {
                    procedures.settle();
                }
            }
            case LEAVE -> {
                procedures.settle();
                leave(step.moment() % 2 == 0 ? roles.active() : roles.standby(), step.moment() / 4, step.moment() % 4 < 2);
                damage.aim();
                suffer(step);
            }
            case CALM -> calm();
        }
        if (!step.lasting()) {
            damage.repair();
        }
    }

    /** Half of the faults strike at a line of a log, which lets them land in the middle of a protocol. */
    private void suffer(Step step) {
        for (Fault fault : step.faults()) {
            if (step.moment() % 2 == 0) {
                Pause.ms(step.moment());
            } else {
                Simulation.awaitLine(Simulation.lines().size() + step.moment() / 2 % LINES_BEFORE_FAULT_MAX, LINE_MS_MAX);
            }
            damage.strike(fault);
        }
        Pause.ms(step.thenMs());
    }

    private void takeOverAfter(Fault disaster, Step step) {
        Site standby = roles.standby();
        damage.repair(standby);
        standby.awaitWhole();
        procedures.observe();
        damage.aim();
        boolean mustSucceed = step.faults().isEmpty() && roles.hasIntactCopy(roles.standby());
        damage.strike(disaster);
        Pause.ms(step.thenMs());
        boolean succeeded = procedures.takeOverLost(_ -> suffer(step));
        assertThat(succeeded || !mustSucceed).as("an undisturbed standby takes over").isTrue();
    }

    /** A primary first hands its slots to its replica, or else to another primary. In a full cache, that one may have no room. */
    private void leave(Site site, int choice, boolean restarts) throws InterruptedException {
        SimulatedServer server = site.servers().get(choice % site.servers().size());
        List<SimulatedServer> others = new ArrayList<>(site.primaries());
        if (others.remove(server)) {
            List<SimulatedServer> replicas = site.replicasOf(server);
            if (replicas.isEmpty() && (others.isEmpty() || ledger.hasEvictions())) {
                return;
            }
            roles.disturb(site);
            if (replicas.isEmpty()) {
                site.moveAllSlots(server, others.getFirst());
            } else {
                site.failOver(replicas.getFirst());
            }
            Simulation.count("a shard that leaves its site", replicas.isEmpty());
        }
        Leavers.remove(site, applicationsOf(site), server, restarts);
    }

    /** A node may refuse each of these changes. */
    private void share() {
        Site site = roles.active();
        int number = ++shares;
        site.running().stream().findFirst().ifPresent(server -> {
            Damage.tell(site, server, "ACL", "SETUSER", "app" + number, "on", ">secret", "+get");
            Damage.tell(site, server, "FT.CREATE", "index" + number, "SCHEMA", "slot", "NUMERIC");
        });
        site.running().forEach(server -> Damage.tell(site, server, "FUNCTION", "LOAD", "REPLACE",
                "#!lua name=app\nredis.register_function('number', function() return " + number + " end)"));
    }

    /** A standby does not replace a site that works. Neither a short cut nor a switch there and back makes a copy. */
    private void calm() {
        procedures.settle();
        assertThat(procedures.takeOverLost(Meanwhile.NOTHING)).as("take-over --lost while the active site works").isFalse();
        long fullSyncs = fullSyncs();
        if (largeBacklog) {
            line.cut();
            line.reset();
            Pause.ms(SHORT_CUT_MS);
        }
        for (int way = 0; way < 2; way++) {
            procedures.settle();
            share();
            Site old = roles.active();
            SimulatedServer changed = old.servers().getFirst();
            List<String> users = shared(old, changed).stream().filter(each -> each.startsWith("user")).toList();
            assertThat(procedures.switchSites(Meanwhile.NOTHING)).as("a switch without faults").isTrue();
            assertThat(shared(roles.active(), roles.active().runner())).as("the new site").containsAll(users);
        }
        procedures.settle();
        assertThat(fullSyncs()).as("the full syncs").isEqualTo(fullSyncs);
    }

    private long fullSyncs() {
        return eu.sum("stats", "sync_full") + us.sum("stats", "sync_full");
    }

    /** A new cluster appears at the addresses of a site. The other site keeps its keys, and gets the new cluster as its standby. */
    private void loseSiteForGood(boolean active) throws IOException, InterruptedException {
        procedures.settle();
        Site lost = active ? roles.active() : roles.standby();
        applicationsOf(lost).stop();
        lost.returnEmpty();
        Pause.ms(SHORT_CUT_MS);
        if (active) {
            assertThat(procedures.takeOverLost(Meanwhile.NOTHING)).as("the take-over from an empty site").isTrue();
        }
        stopAndJudge();
        granary("follow", roles.active().address(), lost.address(), "--standby");
        requireEqualSites();
    }
}
