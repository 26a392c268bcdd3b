package io.granary.tools.dashboard;

import java.util.Arrays;
import java.util.List;

/** What the dashboard asks nodes regularly. */
enum Question {
    /** What is wrong with the node; known to Granary since 0.3. */
    PROBLEMS("PROBLEMS"),
    INFO("INFO"),
    ID("CLUSTER", "MYID"),
    CLUSTER("CLUSTER", "INFO"),
    /** The execution times of commands, in classes that double in width. Redis knows it since version 7. */
    LATENCY("LATENCY", "HISTOGRAM"),
    /** The cluster as the node sees it. */
    NODES("CLUSTER", "NODES"),
    /** Slots that move with all their data; known to Granary and Valkey. */
    MIGRATIONS("CLUSTER", "GETSLOTMIGRATIONS"),
    SLOW_CALLS("SLOWLOG", "GET", Integer.toString(SlowCall.ASKED)),
    /** The connections, of which the blocked ones are shown. */
    CLIENTS("CLIENT", "LIST", "TYPE", "NORMAL"),
    CONFIGURATION("CONFIG", "GET", "*");

    private final List<String> words;

    Question(String... words) {
        this.words = List.of(words);
    }

    Object[] command() {
        return words.toArray();
    }

    /** Whether a command that a node has run is a question of the dashboard. */
    static boolean isOne(String command) {
        return Arrays.stream(values()).anyMatch(question -> String.join(" ", question.words).equalsIgnoreCase(command));
    }
}
