package io.granary.tools.sites.plays;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulation;
import io.granary.slots.SlotSet;
import io.granary.tools.granary.Run;
import io.granary.tools.sites.Site;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** What the operator of a pair does, with the CLI. A procedure may fail under faults. The play then asks the nodes what has happened. */
final class Procedures {

    /** What happens while a command runs. It gets the result to come. */
    interface Meanwhile extends Consumer<Future<Run>> {

        Meanwhile NOTHING = _ -> { };
    }

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String TIMEOUT_SECONDS = "6";
    private static final int POLL_MS = 250;
    private static final int POLLS_MAX = 360;
    private static final int SWITCH_POLLS_MAX = 40;

    private final Map<Site, Applications> applications;
    private final Roles roles;
    private final Ledger ledger;
    private final Damage damage;
    private final Path folder;
    /** By the epoch of the take-over. */
    private final Map<Long, SavedSurplus> surpluses = new TreeMap<>();
    /** The slots that the latest {@code take-over --lost} may have named as incomplete. */
    private SlotSet incomplete = SlotSet.EMPTY;

    Procedures(Map<Site, Applications> applications, Roles roles, Ledger ledger, Damage damage, Path folder) {
        this.applications = applications;
        this.roles = roles;
        this.ledger = ledger;
        this.damage = damage;
        this.folder = folder;
    }

    Map<Long, SavedSurplus> surpluses() {
        return surpluses;
    }

    /** Returns whether the command has succeeded. */
    boolean switchSites(Meanwhile meanwhile) {
        roles.beginChange();
        boolean switched = takeOver(meanwhile).code() == 0;
        roles.endChange(switched);
        if (switched) {
            roles.heardOf(roles.epoch() + 1);
        }
        Simulation.count("a planned switch", switched);
        return switched;
    }

    /** {@code take-over --lost}, with {@code --incomplete} if it has to be. Returns whether the command has succeeded. */
    boolean takeOverLost(Meanwhile meanwhile) {
        Site site = roles.standby();
        roles.beginChange();
        incomplete = SlotSet.EMPTY;
        Run run = takeOver(meanwhile, "--lost");
        if (run.err().contains("--incomplete")) {
            boolean undisturbed = roles.hasIntactCopy(site) && !ledger.hasOwnLoss();
            if (undisturbed && !run.err().contains("is closed, so it cannot check")) {
                fail("An undisturbed standby is incomplete: %s", run.err());
            }
            run = takeOver(Meanwhile.NOTHING, "--lost", "--incomplete");
            if (!undisturbed) {
                incomplete = run.code() == 0 ? SavedSurplus.slots(json(run.out()).required("incompleteSlots")) : SlotSet.ALL;
            }
        }
        boolean succeeded = run.code() == 0;
        if (succeeded) {
            JsonNode result = json(run.out());
            ledger.lost(result.required("epoch").asLong(), result.required("completeUpTo").asLong(), incomplete);
            roles.heardOf(result.required("epoch").asLong());
        } else {
            // a node that is down may have begun the epoch
            damage.repair(site);
            site.awaitWhole();
            observe();
        }
        roles.endChange(succeeded);
        Simulation.count("a take-over with a loss", succeeded);
        Simulation.count("a take-over with incomplete slots", succeeded && !incomplete.isEmpty());
        return succeeded;
    }

    /** The standby of a full cache exceeds its {@code maxmemory}. */
    private Run takeOver(Meanwhile meanwhile, String... options) {
        Stream<String> verb = ledger.hasEvictions() ? Stream.of("take-over", "--ignore-maxmemory") : Stream.of("take-over");
        return run(roles.standby(), meanwhile, Stream.concat(verb, Stream.of(options)).toArray(String[]::new));
    }

    /** Whether the site that is not active has been given up, and no {@code rejoin} has succeeded since. */
    boolean needsRejoin() {
        return ledger.beganWithLoss(roles.epoch()) && !surpluses.containsKey(roles.epoch());
    }

    /** Returns whether the command has succeeded. A repetition has the same folder. */
    boolean rejoin(Meanwhile meanwhile) {
        Site site = roles.standby();
        Path surplus = folder.resolve("surplus-" + roles.epoch());
        Run run = run(site, meanwhile, "rejoin", "--surplus", surplus.toString());
        if (run.code() == 0 && needsRejoin()) {
            surpluses.put(roles.epoch(), new SavedSurplus(surplus, json(run.out()).required("gaps"), damage.keepsAllWrites(site)));
        }
        return run.code() == 0;
    }

    /** Learns the epoch. It has begun when the site that it makes active has it. */
    void observe() {
        for (Site site : List.of(roles.active(), roles.standby())) {
            for (JsonNode pair : pairs(site)) {
                long epoch = pair.path("epoch").asLong();
                if (pair.path("loss").isObject()) {
                    ledger.lost(epoch, pair.path("loss").required("completeUpTo").asLong(), incomplete);
                }
                if (roles.activeIn(epoch) == site) {
                    roles.heardOf(epoch);
                }
            }
        }
    }

    /**
     * Repairs all damage, and does what the pair needs until the standby has all earlier writes. A switch of durable sites needs nothing.
     */
    void settle() {
        damage.repair();
        long begunMs = System.currentTimeMillis();
        roles.active().awaitWhole();
        roles.standby().awaitWhole();
        JsonNode status = MissingNode.getInstance();
        for (int poll = 0; poll < POLLS_MAX; poll++) {
            observe();
            Site standby = roles.standby();
            status = json(Damage.tell(standby, standby.servers().getFirst(), "CLUSTER", "FOLLOW", "STATUS"));
            // a site that has lost its last writes after a switch may have lost its record of the switch too
            boolean stuck = poll > SWITCH_POLLS_MAX && ledger.hasOwnLoss() && isAll(standby, "closed");
            if (needsRejoin() || stuck) {
                poll += !hasHeard(standby) || rejoin(Meanwhile.NOTHING) ? 0 : POLLS_MAX / 4;
            } else if (status.findValues("held").stream().anyMatch(JsonNode::asBoolean)) {
                copyAgain(status);
            } else if (status.path("pair").path("completeUpTo").asLong() > begunMs && follows(status) && isAll(standby, "standby")
                    && isAll(roles.active(), "active")) {
                roles.settled();
                applications.get(standby).requireKeptCopy();
                return;
            }
            Pause.ms(POLL_MS);
        }
        fail("The pair does not recover. The standby says %s%nThe active site says %s", status, pairs(roles.active()));
    }

    private static boolean follows(JsonNode status) {
        return status.findValuesAsText("phase").stream().allMatch("following"::equals)
                && status.findValues("incomplete").stream().noneMatch(JsonNode::asBoolean);
    }

    /** Whether all nodes of a site know the latest epoch. */
    boolean hasHeard(Site site) {
        return pairs(site).stream().allMatch(pair -> pair.path("epoch").asLong() == roles.epoch());
    }

    private boolean isAll(Site site, String state) {
        return pairs(site).stream()
                .filter(pair -> pair.path("state").asText().equals(state) && pair.path("epoch").asLong() == roles.epoch())
                .count() == site.servers().size();
    }

    private void copyAgain(JsonNode status) {
        Simulation.count("a standby that keeps its copy, because the active site has lost writes", true);
        assertThat(ledger.hasOwnLoss()).as("the active site has lost nothing, but the standby waits for the operator: %s", status).isTrue();
        applications.get(roles.standby()).requireKeptCopy();
        roles.disturb(roles.standby());
        run(roles.standby(), Meanwhile.NOTHING, "following", "--copy-again");
    }

    private static List<JsonNode> pairs(Site site) {
        return site.running().stream().map(server -> json(Damage.tell(site, server, "CLUSTER", "FOLLOW", "STATUS", "HERE")).path("pair"))
                .filter(JsonNode::isObject).toList();
    }

    private static Run run(Site site, Meanwhile meanwhile, String... verb) {
        String[] words = Stream.concat(Stream.of(verb), Stream.of(site.address(), "--yes", "--json", "--timeout", TIMEOUT_SECONDS))
                .toArray(String[]::new);
        CompletableFuture<Run> run = CompletableFuture.supplyAsync(() -> site.granary(words));
        meanwhile.accept(run);
        return run.join();
    }

    /** Nothing for an error. */
    private static JsonNode json(String text) {
        try {
            return text.startsWith("{") ? JSON.readTree(text) : MissingNode.getInstance();
        } catch (JsonProcessingException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
