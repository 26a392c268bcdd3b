package io.granary.tools.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulation;
import io.granary.slots.Slot;
import io.granary.tools.granary.Run;
import io.granary.tools.operator.Clients.Experience;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.io.TempDir;

/** The steps of a test in which an operator follows the advice of {@code status} until the cluster is ok. */
abstract class WithOperator {

    static final int NODE_TIMEOUT_MS = 1000;

    /** A round starts some nodes, or types one command. The removal of each lost machine takes one more. */
    private static final int ROUNDS_MAX = 12;
    /** The state may change while the CLI asks, but not so many times in a row. */
    private static final int COMPARISONS = 3;
    private static final Pattern UNSERVED = Pattern.compile("[Nn]o client is served(?: for ([\\d,]+) slots?)?");
    private static final Pattern READ_ONLY = Pattern.compile("[Ww]rites are refused(?: for ([\\d,]+) slots?)?");
    /** The part of the first line that says what clients get. */
    private static final Pattern VERDICT = Pattern.compile("(.*?)(?:; |: |\\. |, but |$)");

    @TempDir
    Path folders;

    Site formed(Setting setting, int shards, int replicas) throws IOException {
        Site site = new Site(folders, setting, NODE_TIMEOUT_MS, shards, replicas, List.of());
        site.form();
        return site;
    }

    static Operator operator(Site site) {
        return new Operator(site, new SplittableRandom(Simulation.seed()));
    }

    static void repair(Site site, Clients clients, Operator operator) throws IOException {
        List<String> lines = new ArrayList<>();
        long rounds = ROUNDS_MAX + site.servers().stream().filter(site::isLost).count();
        while (true) {
            Run status = truthfulStatus(site, clients, operator);
            assertThat(status.code() != 0 || claim(status.out()).equals(new Experience(0, 0, true))).as("%s", status.out()).isTrue();
            if (status.code() == 0 && operator.ask("check").code() == 0) {
                return;
            }
            lines.add(status.out().lines().findFirst().orElseThrow());
            assertThat((long) lines.size()).as("the rounds of advice:%n%s%n", String.join("\n", lines)).isLessThanOrEqualTo(rounds);
            operator.follow(status.out());
        }
    }

    /** The first line must agree with what clients get just before it or just after it, unless the state has changed in between. */
    private static Run truthfulStatus(Site site, Clients clients, Operator operator) {
        Pause.ms(2L * site.nodeTimeoutMs());
        Experience before = clients.work(true);
        for (int comparison = 1; ; comparison++) {
            List<SimulatedServer> primaries = primaries(site);
            Run status = operator.ask("status");
            // the CLI asks one node after the other, so it can miss both nodes of a planned failover
            boolean failedOver = !primaries.equals(primaries(site));
            if (agrees(status.out(), before)) {
                return status;
            }
            clients.crowd();
            Experience after = clients.work(true);
            if (agrees(status.out(), after)) {
                return status;
            }
            assertThat((failedOver || !after.equals(before)) && comparison < COMPARISONS)
                    .as("clients get %s, but the first line says: %s", after, status.out().lines().findFirst().orElseThrow()).isTrue();
            before = after;
        }
    }

    private static List<SimulatedServer> primaries(Site site) {
        return site.answering().stream().filter(server -> server.view().myself().isPrimary()).toList();
    }

    private static boolean agrees(String status, Experience experience) {
        Experience claim = claim(status);
        if (status.contains("this tool")) {
            // The tool cannot know the state of a node that refuses it. It may leave failures out, but must not deny or invent one.
            return status.startsWith("All slots are served") ? experience.unwritable() == 0
                    : claim.unserved() <= experience.unserved() && claim.unwritable() <= experience.unwritable();
        }
        // a node that holds all commands does not tell that it has a standalone port
        return claim.equals(experience)
                || (status.contains("delays all commands") && new Experience(claim.unserved(), claim.readOnly(), false).equals(experience));
    }

    private static Experience claim(String line) {
        String verdict = VERDICT.matcher(line.lines().findFirst().orElseThrow()).results().findFirst().orElseThrow().group(1);
        int unserved = slots(UNSERVED.matcher(verdict));
        int readOnly = slots(READ_ONLY.matcher(verdict));
        return new Experience(unserved, readOnly, unserved < Slot.COUNT && readOnly < Slot.COUNT && !verdict.contains("standalone port"));
    }

    private static int slots(Matcher clause) {
        return !clause.find() ? 0 : clause.group(1) == null ? Slot.COUNT : Integer.parseInt(clause.group(1).replace(",", ""));
    }
}
