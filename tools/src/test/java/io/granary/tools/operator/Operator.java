package io.granary.tools.operator;

import io.granary.node.endurance.SimulatedServer;
import io.granary.node.endurance.feature.Pause;
import io.granary.node.simulation.Simulation;
import io.granary.slots.SlotSet;
import io.granary.tools.granary.Run;
import io.granary.tools.plan.PlanFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Runs the real CLI, and does what its advice says: with the machines, or by typing a command. It answers each question with yes. */
final class Operator {

    private static final Pattern ADDRESS = Pattern.compile("127\\.0\\.0\\.1:\\d+");
    private static final Pattern START = Pattern.compile("[Ss]tart ((?:127|the node )[^;]*)");
    /** A command ends with its clause. */
    static final Pattern COMMAND = Pattern.compile("[Rr]un granary (.*?)(?=;|\\. |$)");
    private static final Pattern WORD = Pattern.compile("'([^']*)'|(\\S+)");
    private static final Pattern LOSS = Pattern.compile("slots? \\(([-\\d ]+)\\).* are lost");
    private static final String QUESTION = "(type 'yes' to accept)";
    /** The CLI waits so long for a silent node, and all nodes work meanwhile. */
    private static final int QUESTION_SECONDS = 1;
    private static final int CHANGE_SECONDS = 4;
    private static final int WAIT_MS = 5000;

    private final Site site;
    private final RandomGenerator random;
    private final Set<String> typed = new HashSet<>();
    private String password = Site.OLD_PASSWORD;
    private SlotSet givenUp = SlotSet.EMPTY;

    Operator(Site site, RandomGenerator random) {
        this.site = site;
        this.random = random;
    }

    /** The slots for which a command has named a loss, and asked. */
    SlotSet givenUp() {
        return givenUp;
    }

    /** Asks any member that answers. If there is none, or it refuses the password, the operator needs no advice to know what to do. */
    Run ask(String verb) {
        if (site.answering().isEmpty()) {
            site.servers().forEach(site::revive);
        }
        List<SimulatedServer> members = site.answering();
        SimulatedServer member = members.get(random.nextInt(members.size()));
        String node = member.address();
        Run run = run(List.of(verb, node), password);
        if (run.out().contains("does not report its state: no answer") && run.out().contains("name another node")
                && revive(member)) {
            run = run(List.of(verb, node), password);
        }
        if (run.out().contains("Log in with the present password")) {
            password = otherPassword();
            run = run(List.of(verb, node), password);
        }
        return run;
    }

    private String otherPassword() {
        return password.equals(Site.OLD_PASSWORD) ? Site.NEW_PASSWORD : Site.OLD_PASSWORD;
    }

    /** @param status the output, whose first line has the advice */
    void follow(String status) throws IOException {
        String advice = status.lines().findFirst().orElseThrow();
        Matcher start = START.matcher(advice);
        // the table has the nodes that the line only counts
        if (start.find() && named(start.group(1).contains(" more") ? status : start.group(1)).stream().filter(this::revive).count() > 0) {
            return;
        }
        if (advice.toLowerCase(Locale.ROOT).contains("repair the network")) {
            named(advice).forEach(site::reconnect);
        }
        if (advice.contains("Stop the second process")) {
            site.clones().stream().filter(clone -> advice.contains("process at " + clone.address())).forEach(SimulatedServer::kill);
        }
        if (advice.contains("Free up space")) {
            named(advice).forEach(server -> server.fullDisk(false));
        }
        if (advice.contains("Check the disk")) {
            named(advice).forEach(server -> server.disk().recover());
        }
        List<String> commands = COMMAND.matcher(advice).results().map(found -> found.group(1)).toList();
        if (!commands.isEmpty()) {
            // "if this does not help, run ..."
            type(typed.add(commands.getFirst()) ? commands.getFirst() : commands.getLast(), advice.contains(": log in with "));
        } else if (advice.contains("Wait ")) {
            Pause.ms(WAIT_MS);
        }
    }

    /** A node seems to be down while its only event loop waits for the disk. The operator finds that out at the machine. */
    private boolean revive(SimulatedServer server) {
        return site.revive(server) || server.disk().recover();
    }

    private List<SimulatedServer> named(String text) {
        return ADDRESS.matcher(text).results().map(MatchResult::group).distinct().flatMap(address -> site.at(address).stream()).toList();
    }

    /** Fills in the words in capitals, and types the password where the command would ask for it. */
    private void type(String command, boolean withOtherPassword) throws IOException {
        String filled = command.replace("PASSWORD", password).replace(" --askpass", "");
        if (filled.contains("NEW-HOST:PORT")) {
            filled = filled.replace("NEW-HOST:PORT", site.newServer("zone-" + site.servers().size() + "-new", password).address());
        }
        Run run = run(WORD.matcher(filled).results().map(word -> word.group(1) != null ? word.group(1) : word.group(2)).toList(),
                withOtherPassword ? otherPassword() : password);
        if (run.err().contains(QUESTION)) {
            LOSS.matcher(run.out()).results().forEach(loss -> givenUp = givenUp.plus(PlanFile.slots(loss.group(1))));
        }
    }

    private static Run run(List<String> command, String password) {
        List<String> words = new ArrayList<>(command);
        words.addAll(List.of("-a", password, "--timeout",
                Integer.toString(List.of("status", "check", "call").contains(command.getFirst()) ? QUESTION_SECONDS : CHANGE_SECONDS)));
        Simulation.note("$ granary " + String.join(" ", words));
        InputStream keyboard = System.in;
        System.setIn(new ByteArrayInputStream("yes\n".getBytes(StandardCharsets.UTF_8)));
        try {
            Run run = Run.of(words.toArray(String[]::new));
            (run.out() + run.err()).lines().forEach(line -> Simulation.note("> " + line));
            return run;
        } finally {
            System.setIn(keyboard);
        }
    }
}
