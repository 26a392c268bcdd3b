package io.granary.node.warmup;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;

/**
 * The lines of {@code script.txt}, which explains its three parts.
 *
 * @param frequent has each line as many times as its weight says
 */
record Script(List<Line> frequent, List<BlockingPair> blocking, List<Line> rare) {

    /** One client blocks until another one sends its requests. */
    record BlockingPair(Line waiting, Line waking) {}

    static Script read() throws IOException {
        Script script = new Script(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
        try (InputStream file = Objects.requireNonNull(Script.class.getResourceAsStream("script.txt"))) {
            String part = "";
            for (String line : new String(file.readAllBytes(), StandardCharsets.US_ASCII).lines().toList()) {
                if (line.startsWith("[")) {
                    part = line;
                } else if (!line.isEmpty() && !line.startsWith("--")) {
                    script.add(part, line);
                }
            }
        }
        return script;
    }

    private void add(String part, String line) {
        switch (part) {
            case "[frequent]" -> {
                int space = line.indexOf(' ');
                frequent.addAll(Collections.nCopies(Integer.parseInt(line, 0, space, 10), new Line(line.substring(space))));
            }
            case "[blocking]" -> {
                int bar = line.indexOf('|');
                blocking.add(new BlockingPair(new Line(line.substring(0, bar)), new Line(line.substring(bar + 1))));
            }
            case "[rare]" -> rare.add(new Line(line));
            default -> throw new IllegalStateException("the script has no part " + part);
        }
    }
}
