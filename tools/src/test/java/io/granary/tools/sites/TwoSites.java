package io.granary.tools.sites;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.granary.node.simulation.Simulation;
import io.granary.tools.granary.Run;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/** Simulated tests with two clusters and a line between them. A test fails if a node has logged an internal fault. */
@SuppressWarnings("NullAway.Init") // each test calls start
public abstract class TwoSites {

    private static final Duration SOON = Duration.ofMinutes(1);
    private static final Duration POLL = Duration.ofMillis(200);

    @TempDir
    protected Path folder;
    protected Site eu;
    protected Site us;
    protected Line line;

    /** Forms both clusters. They do not know each other yet. */
    protected final void start(Shape ofEu, Shape ofUs, String... directives) {
        start(ofEu, List.of(directives), ofUs, List.of(directives));
    }

    protected final void start(Shape ofEu, List<String> directivesOfEu, Shape ofUs, List<String> directivesOfUs) {
        eu = new Site("eu", folder, ofEu, directivesOfEu);
        us = new Site("us", folder, ofUs, directivesOfUs);
        line = new Line(eu, us);
        Site.form(eu, us);
    }

    /** Runs a command that must succeed, on a machine that reaches both sites without the line. */
    protected static Run granary(String... words) {
        Run run = Terminal.run(Simulation.outside(), words);
        assertThat(run.code()).as("granary %s%n%s%s", String.join(" ", words), run.out(), run.err()).isZero();
        return run;
    }

    /** Repeats an assertion until it holds, for a minute. A node may be down meanwhile. */
    public static void soon(ThrowingRunnable assertion) {
        await().atMost(SOON).pollDelay(Duration.ZERO).pollInterval(POLL).ignoreException(UncheckedIOException.class)
                .untilAsserted(assertion);
    }

    @AfterEach
    final void end() {
        List<Simulation.Line> faults = Simulation.lines().stream()
                .filter(logged -> logged.text().contains("\tat ") || logged.text().contains("== CRITICAL ==")).toList();
        if (line != null) {
            eu.close();
            us.close();
        }
        assertThat(faults).as("the internal faults that nodes have logged").isEmpty();
    }
}
