package io.granary.tools.operator;

import io.granary.tools.granary.Run;
import io.granary.tools.sites.Line;
import io.granary.tools.sites.Site;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.stream.Stream;

/**
 * Looks after two sites, and does what the first line of {@code status} says. Besides, the operator knows only what a call to the other
 * data centre tells: whether its machines run, whether they have lost their disks, and whether that site has taken over.
 */
final class PairOperator {

    private final Line line;
    private final Path folder;
    /** The sites that cannot be started at present. */
    private final Set<Site> unavailable = new HashSet<>();
    private final Set<Site> emptied = new HashSet<>();
    private final Set<Site> tookOver = new HashSet<>();
    private final List<Run> commands = new ArrayList<>();

    /** @param folder the operator's working directory */
    PairOperator(Line line, Path folder) {
        this.line = line;
        this.folder = folder;
    }

    Set<Site> unavailable() {
        return unavailable;
    }

    Set<Site> emptied() {
        return emptied;
    }

    /** What the commands of the advice have printed. */
    List<Run> commands() {
        return commands;
    }

    /** Takes the first step of the advice that is possible, and whose condition holds. */
    void follow(String advice, Site here, Site other) {
        if (advice.toLowerCase(Locale.ROOT).contains("start 127.") && here.running().size() < here.servers().size()) {
            here.start();
            return;
        }
        if (advice.contains("Start the site of") && !unavailable.contains(other)) {
            other.start();
            line.heal();
            return;
        }
        for (String clause : advice.split("; |\\. ")) {
            Matcher command = Operator.COMMAND.matcher(clause);
            // both sites are asked for their status anyway
            if (command.find() && !command.group(1).startsWith("status") && holds(clause.toLowerCase(Locale.ROOT), other)) {
                type(command.group(1), here, other);
                return;
            }
        }
    }

    private boolean holds(String clause, Site other) {
        if (clause.startsWith("if it is lost,")) {
            return unavailable.contains(other);
        }
        if (clause.startsWith("if it has not taken over")) {
            return !tookOver.contains(other);
        }
        if (clause.startsWith("if it has lost its data")) {
            return emptied.contains(other);
        }
        if (clause.startsWith("if it has lost only the login")) {
            return !emptied.contains(other);
        }
        // no machine is lost for good, and the operator wants to keep the pair
        return !clause.contains("lost for good") && !clause.contains("without a standby") && !clause.contains("ended the pair");
    }

    private void type(String command, Site here, Site other) {
        Stream<String> words = Stream.of(command.split(" "))
                .map(word -> word.startsWith("surplus-") ? folder.resolve(word).toString() : word);
        Run run = here.granary(Stream.concat(words, Stream.of("--timeout", "10")).toArray(String[]::new));
        commands.add(run);
        Matcher next = Operator.COMMAND.matcher(run.err());
        if (run.err().contains("is closed, so it cannot check") && !command.contains("--incomplete") && next.find()) {
            type(next.group(1), here, other);
        } else if (run.code() == 0 && command.contains("--lost")) {
            tookOver.clear();
            tookOver.add(command.contains(other.address()) ? other : here);
        }
    }
}
