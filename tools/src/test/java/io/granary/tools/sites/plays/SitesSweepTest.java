package io.granary.tools.sites.plays;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.ProtocolMoments;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Host;
import io.granary.node.simulation.Simulation;
import io.granary.node.simulation.Swept;
import io.granary.tools.granary.Run;
import io.granary.tools.sites.Shape;
import io.granary.tools.sites.Site;
import io.granary.tools.sites.plays.Fault.Kind;
import io.granary.tools.sites.plays.Procedures.Meanwhile;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;

/**
 * Whatever fails at whichever moment of a switch, a take-over or a rejoin: the pair recovers, and keeps its promises. The parties are the
 * runner and one other primary of each site. Messages on the line log nothing, so each delay of the line is a moment too.
 */
@Tag("system")
class SitesSweepTest extends PairPlay {

    private static final int DELAY_MS = 40;
    private static final int TICKS_MAX = 20;
    /** The way back and a new copy begin after the command has ended. */
    private static final int AFTERMATH_MS = 1500;
    private static final int BRIEF_MS = 200;
    /** Replicas take over meanwhile. */
    private static final int LONG_MS = 3 * Site.NODE_TIMEOUT_MS;
    private static final int SURPLUS_MS = 1500;
    private static final Fault BLACKOUT = new Fault(Kind.POWER_SITE, true, 0);

    /** Each outage ends with the repair of all damage. So the one without faults only lets the line return. */
    private static final List<Outage> OUTAGES = Stream.concat(
            Stream.of(true, false).flatMap(active -> Stream.of(
                    new Outage(BRIEF_MS, new Fault(Kind.KILL, active, 0)),
                    new Outage(LONG_MS, new Fault(Kind.POWER, active, 0)),
                    new Outage(LONG_MS, new Fault(Kind.POWER, active, 1)),
                    new Outage(0, new Fault(Kind.PAUSE, active, 0)),
                    new Outage(BRIEF_MS, new Fault(Kind.POWER_SITE, active, 0)),
                    new Outage(LONG_MS, new Fault(Kind.ONE_WAY_CUT, active, 0)))),
            Stream.of(
                    new Outage(LONG_MS, new Fault(Kind.ISOLATION, false, 0)),
                    new Outage(BRIEF_MS, new Fault(Kind.CUT, true, 0), new Fault(Kind.RESET, true, 0)),
                    new Outage(BRIEF_MS, BLACKOUT, new Fault(Kind.POWER_SITE, false, 0)),
                    new Outage(0, List.of()))).toList();

    private int tickMs = DELAY_MS;

    private record Outage(int downMs, List<Fault> faults) {

        Outage(int downMs, Fault... faults) {
            this(downMs, List.of(faults));
        }

        @Override
        public String toString() {
            return faults.isEmpty() ? "repair" : faults.stream().map(Fault::toString).collect(Collectors.joining("+"));
        }
    }

    private void begin(boolean fullCache) {
        pair(new Plan(new Shape(2, 1), Durability.QUORUM), new Plan(new Shape(3, 1), Durability.QUORUM), fullCache);
        procedures.settle();
        damage.aim();
    }

    /** The old site goes on writing, so it has a surplus. */
    private void split() {
        line.cut();
        Pause.ms(SURPLUS_MS);
    }

    @Swept(seeds = 1)
    void plannedSwitch() throws IOException, InterruptedException {
        begin(false);
        requireInRecording(procedures.switchSites(this::interrupt));
        finish();
    }

    /** The old site of a full cache fails in the middle of a switch, and does not return in time. */
    @Swept(seeds = 1)
    @Tag("soak")
    void lossDuringSwitch() throws IOException, InterruptedException {
        begin(true);
        procedures.switchSites(command -> moments(command).awaitCase(List.of(BLACKOUT)).ifPresent(damage::strike));
        Pause.ms(BRIEF_MS);
        procedures.observe();
        if (roles.active() == eu && !procedures.takeOverLost(Meanwhile.NOTHING)) {
            assertThat(roles.active()).as("the active site, after the refusal of take-over --lost").isSameAs(us);
        }
        awaitWrites();
        finish();
    }

    /** A node has left the standby before. It must confirm no epoch to the old site. */
    @Swept(seeds = 1)
    void takeOver() throws IOException, InterruptedException {
        begin(false);
        Leavers.remove(us, applicationsOf(us), us.servers().getLast(), false);
        damage.aim();
        split();
        // the command mostly waits for the old site
        tickMs = Site.NODE_TIMEOUT_MS;
        requireInRecording(procedures.takeOverLost(this::interrupt));
        finish();
    }

    @Swept(seeds = 1)
    @Tag("soak")
    void rejoin() throws IOException, InterruptedException {
        begin(false);
        split();
        assertThat(procedures.takeOverLost(Meanwhile.NOTHING)).isTrue();
        line.heal();
        soon(() -> assertThat(procedures.hasHeard(eu)).isTrue());
        damage.aim();
        requireInRecording(procedures.rejoin(this::interrupt));
        finish();
    }

    private static void requireInRecording(boolean succeeded) {
        assertThat(succeeded || Simulation.chosenCase().isPresent()).as("the command succeeds without a fault").isTrue();
    }

    private void interrupt(Future<Run> command) {
        moments(command).awaitCase(OUTAGES).ifPresent(outage -> {
            outage.faults.forEach(damage::strike);
            Pause.ms(outage.downMs);
            damage.repair();
        });
    }

    private ProtocolMoments moments(Future<Run> command) {
        Host clock = Simulation.newHostOfClients("clock");
        Map<Host, String> parties = new HashMap<>(Map.of(clock, clock.name()));
        for (Site site : List.of(eu, us)) {
            parties.put(site.servers().get(0).host(), site + "0");
            parties.put(site.servers().get(1).host(), site + "1");
        }
        clock.run(() -> Thread.startVirtualThread(() -> {
            for (int tick = 0; !command.isDone(); tick++) {
                Pause.ms(tickMs);
                if (tick < TICKS_MAX) {
                    Simulation.note("tick");
                }
            }
            Pause.ms(AFTERMATH_MS);
            ProtocolMoments.noteEnd();
        }));
        return new ProtocolMoments(parties);
    }
}
