package io.granary.tools.dashboard;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.granary.tools.client.Access;
import io.granary.tools.cluster.KeyMemory;
import io.granary.tools.cluster.KeyMemoryScan;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Measures the memory of all keys when a user asks for it, and tells the page the result so far. */
final class Sizes {

    /** As {@link KeyMemory.Prefix}, with the name for people. */
    record Prefix(String text, int depth, long keys, long bytes, boolean exact) {}

    record Large(@JsonUnwrapped Key key, long bytes) {}

    /**
     * @param stopped whether a user has stopped the measurement before its end
     * @param problems the reasons why keys are missing
     */
    record Document(
            long startedMs, boolean running, boolean stopped, long measured, long expected, long bytes, List<KeyMemory.Type> types,
            List<Prefix> prefixes, List<Large> largest, List<String> problems) {}

    /** One measurement. */
    private final class Run {
        private final long startedMs = System.currentTimeMillis();
        private final Picture start = picture.get();
        private final KeyMemory memory = new KeyMemory();
        private final List<String> problems = new ArrayList<>(start.missingKeys());
        private int nodesLeft = start.owners().size();
        private volatile boolean stopped;

        void measure(NodePicture node) {
            List<String> ofNode = List.of(node.address() + ": an error in the dashboard");
            try {
                ofNode = KeyMemoryScan.run(node.address(), access, memory, () -> stopped);
            } finally {
                end(ofNode);
            }
        }

        private synchronized void end(List<String> ofNode) {
            problems.addAll(ofNode);
            if (--nodesLeft == 0 && !picture.get().topology().owned().equals(start.topology().owned())) {
                problems.add("slots have changed their owner during the measurement, so keys may be missing or counted twice");
            }
        }

        synchronized boolean isRunning() {
            return nodesLeft > 0 && !stopped;
        }

        synchronized void stop() {
            stopped = nodesLeft > 0 || stopped;
        }

        synchronized Document document() {
            KeyMemory.Report sums = memory.report();
            return new Document(startedMs, isRunning(), stopped, sums.keys(),
                    start.owners().stream().mapToLong(NodePicture::servedKeys).sum(), sums.bytes(), sums.types(),
                    sums.prefixes().stream().map(prefix -> new Prefix(
                            ReadableText.of(prefix.name(), false), prefix.depth(), prefix.keys(), prefix.bytes(), prefix.exact())).toList(),
                    sums.largest().stream().map(key -> new Large(Key.of(key.name(), key.type(), key.database()), key.bytes())).toList(),
                    List.copyOf(problems));
        }
    }

    private final Access access;
    private final Supplier<Picture> picture;
    private final Feed feed;
    private @Nullable Run run;

    Sizes(Access access, Supplier<Picture> picture, Feed feed) {
        this.access = access;
        this.picture = picture;
        this.feed = feed;
    }

    Map<String, Route> routes() {
        return Map.of("sizes-start", _ -> start(), "sizes-stop", _ -> stop());
    }

    private synchronized Map<String, Boolean> start() throws IOException {
        if (run != null && run.isRunning()) {
            throw new IOException("the keys are being measured already");
        }
        Run next = new Run();
        run = next;
        next.start.owners().forEach(owner -> Thread.ofVirtual().name("sizes").start(() -> next.measure(owner)));
        publish();
        return Map.of("ok", true);
    }

    synchronized Map<String, Boolean> stop() {
        if (run != null) {
            run.stop();
        }
        publish();
        return Map.of("ok", true);
    }

    /** Sends the result so far to the pages, if a user has asked for one. */
    synchronized void publish() {
        if (run != null) {
            feed.publish("sizes", run.document());
        }
    }
}
