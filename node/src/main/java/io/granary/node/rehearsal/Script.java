package io.granary.node.rehearsal;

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
 * @param often has each line as many times as its weight says
 */
record Script(List<Line> often, List<Meeting> together, List<Line> seldom) {

    /** One client waits for what another one sends. */
    record Meeting(Line waiting, Line waking) {}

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
            case "[often]" -> {
                int space = line.indexOf(' ');
                often.addAll(Collections.nCopies(Integer.parseInt(line, 0, space, 10), new Line(line.substring(space))));
            }
            case "[together]" -> {
                int bar = line.indexOf('|');
                together.add(new Meeting(new Line(line.substring(0, bar)), new Line(line.substring(bar + 1))));
            }
            case "[seldom]" -> seldom.add(new Line(line));
            default -> throw new IllegalStateException("the script has no part " + part);
        }
    }
}
