package io.granary.tools.sites;

import io.granary.node.simulation.Host;
import io.granary.node.simulation.Simulation;
import io.granary.tools.granary.Run;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicReference;

/** Runs the CLI in a play, and answers its question with yes. The log of the play gets the command and its output. */
public final class Terminal {

    private Terminal() {}

    public static Run run(Host host, String... words) {
        Simulation.note("$ granary " + String.join(" ", words));
        InputStream keyboard = System.in;
        System.setIn(new ByteArrayInputStream("yes\n".getBytes(StandardCharsets.UTF_8)));
        AtomicReference<Run> run = new AtomicReference<>();
        try {
            host.run(() -> run.set(Run.of(words)));
        } finally {
            System.setIn(keyboard);
        }
        (run.get().out() + run.get().err()).lines().forEach(line -> Simulation.note("> " + line));
        return run.get();
    }
}
