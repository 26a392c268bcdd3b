package io.granary.node.endurance;

import io.granary.node.kit.OneRequest;
import io.granary.node.simulation.Host;
import io.granary.node.simulation.Simulation;
import io.granary.node.simulation.Simulation.Line;
import io.granary.node.simulation.Threshold;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The rare situations that plays of a cluster have to reach, as the logs of the nodes show them. */
final class Situations {

    private static final String KILL = "is killed|loses its power";
    private static final String ELECTION = "Failover election won";
    private static final String MOVE_BEGINS = "Slot migration initiated|New slot import job";
    private static final String MOVE_ENDS = "finished\\. State";
    /** Fields of INFO, and what they show. */
    private static final Map<String, String> WORK = new TreeMap<>(Map.of("expired_keys", "has expired keys",
            "evicted_keys", "has evicted keys", "active_defrag_key_hits", "has compacted keys"));

    private final List<Line> lines = Simulation.lines();

    private Situations() {}

    static void count() {
        Situations log = new Situations();
        Simulation.count("an election during a slot move", log.during(MOVE_BEGINS, MOVE_ENDS, ELECTION, false));
        Simulation.count("a kill during a slot move", log.during(MOVE_BEGINS, MOVE_ENDS, KILL, true));
        Simulation.count("a kill during a rewrite", log.during("file rewriting started", "Background AOF rewrite", KILL, true));
        Simulation.count("a kill during a full sync",
                log.during("Full resync from master", "Finished with success|MASTER \\d", KILL, true)
                || log.during("Starting BGSAVE for SYNC", "with replica \\S+ (succeeded|lost)", KILL, true));
        Simulation.count("a kill of a candidate",
                log.during("Starting a failover election", ELECTION + "|Reconfiguring|Clear FAIL state|unable to failover", KILL, true));
        Simulation.count("a partial sync after two failovers", log.inOrder(ELECTION, ELECTION, "Successful partial resynchronization"));
        Simulation.count("a backlog that is too short", log.inOrder("Unable to partial resync"));
        Simulation.count("a torn append-only file", log.inOrder("short read while loading"));
        Simulation.count("a pause beyond the node timeout", log.inOrder("was stalled for longer"));
        Simulation.count("a candidate whose claim is out of date", log.inOrder("> reqEpoch"));
        Simulation.count("a refused vote", log.inOrder("Failover auth denied"));
        Simulation.count("slots that their source takes back", log.inOrder("Taking back slots"));
    }

    /** What only {@link Plays#simulateProduction} reaches. */
    static void countOfProduction() {
        Situations log = new Situations();
        Simulation.count("an election during a split", log.during("step SPLIT", "the split ends", ELECTION, false));
        Simulation.count("writes to all shards without a machine",
                log.inOrder("Continuing without the unresponsive", "all shards have gone on"));
        Simulation.count("a history that has diverged", log.inOrder("Requested offset for second ID"));
        Simulation.count("a primary that has lost its data", log.inOrder("the data files of", "started without all of its data"));
        Simulation.count("a folder that is set back", log.inOrder("is set back"));
        Simulation.count("a lost disk that is replaced", log.inOrder("the disk of", "has joined as a replica"));
        Simulation.count("a node that leaves", log.inOrder("step LEAVE", "has left the cluster"));
        Simulation.count("a new primary that gets slots", log.inOrder("has joined as a primary", "Claiming slots"));
        Simulation.count("a full sync through a file", log.inOrder("Flushing old data"));
        Simulation.count("an automatic rewrite", log.inOrder("Starting automatic rewriting"));
        Stream.of(Threshold.values()).forEach(each -> Simulation.count("the threshold " + each, Simulation.hasCrossed(each)));
        WORK.values().forEach(work -> Simulation.count("a node that " + work, log.inOrder(work)));
    }

    /** Notes the work that nodes count but do not log. */
    static void noteWork(PlayCluster cluster) {
        for (int port : cluster.memberPorts()) {
            String stats = OneRequest.tryAsk(port, "INFO", "stats");
            WORK.forEach((field, text) -> Health.numbers(stats, "\n" + field + ":").filter(count -> count > 0)
                    .forEach(count -> Simulation.note(port + " " + text + ": " + count)));
        }
    }

    /**
     * Whether an event happens between the beginning of a phase and its end.
     *
     * @param atSameNode whether the event has to happen at the node that is in the phase
     */
    private boolean during(String begin, String end, String event, boolean atSameNode) {
        Pattern begins = Pattern.compile(begin);
        Pattern ends = Pattern.compile(end + "|" + KILL);
        Pattern happens = Pattern.compile(event);
        List<Host> inPhase = new ArrayList<>();
        for (Line line : lines) {
            if ((atSameNode ? inPhase.contains(line.host()) : !inPhase.isEmpty()) && happens.matcher(line.text()).find()) {
                return true;
            } else if (begins.matcher(line.text()).find()) {
                inPhase.add(line.host());
            } else if (inPhase.contains(line.host()) && ends.matcher(line.text()).find()) {
                inPhase.removeIf(host -> host == line.host());
            }
        }
        return false;
    }

    /** Whether some lines contain these texts, one after the other. */
    private boolean inOrder(String... texts) {
        int found = 0;
        for (Line line : lines) {
            if (found < texts.length && line.text().contains(texts[found])) {
                found++;
            }
        }
        return found == texts.length;
    }
}
