package io.granary.tools.dashboard;

import com.google.common.collect.EvictingQueue;
import java.io.Writer;
import java.util.List;
import java.util.Queue;
import java.util.stream.Stream;

/** The last lines that a verb has printed. Like a terminal, it lets a line of progress replace the one before. */
final class Output extends Writer {

    private static final int LINES_KEPT = 12;
    private static final int LINE_CHARACTERS_MAX = 1000;
    private static final char ESCAPE = '\u001b';

    private final Runnable changed;
    private final Queue<String> lines = EvictingQueue.create(LINES_KEPT);
    private final StringBuilder line = new StringBuilder();
    private boolean inSequence;

    /** @param changed is called after each piece of text */
    Output(Runnable changed) {
        this.changed = changed;
    }

    @Override
    public void write(char[] text, int from, int length) {
        synchronized (this) {
            for (int i = from; i < from + length; i++) {
                write(text[i]);
            }
        }
        changed.run();
    }

    private void write(char each) {
        if (inSequence) {
            // a control sequence ends with a letter
            inSequence = !Character.isLetter(each);
        } else if (each == ESCAPE) {
            inSequence = true;
        } else if (each == '\r') {
            line.setLength(0);
        } else if (each == '\n') {
            lines.add(line.toString());
            line.setLength(0);
        } else if (line.length() < LINE_CHARACTERS_MAX) {
            line.append(each);
        }
    }

    synchronized List<String> lines() {
        return Stream.concat(lines.stream(), Stream.of(line.toString())).filter(each -> !each.isBlank()).toList();
    }

    @Override
    public void flush() {
        // Every piece of text is shown at once.
    }

    @Override
    public void close() {
        // There is nothing to free.
    }
}
