package io.granary.tools.dashboard;

import io.granary.resp.Frame;
import io.granary.resp.Frame.IntegerFrame;
import io.granary.tools.client.Access;
import io.granary.tools.client.Connection;
import io.granary.tools.cluster.Databases;
import io.granary.tools.cluster.Reason;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Measures the memory of all keys when a user asks for it: the sum for each type, and the largest keys. It reads some thousand
 * keys a second of each node, so that clients are not disturbed.
 */
final class Sizes {

    private static final int KEYS_AT_ONCE = 100;
    private static final long PAUSE_MS = 20;
    private static final int LARGEST_SHOWN = 25;
    private static final String BEGIN = "0";
    private static final Comparator<Large> BY_SIZE = Comparator.comparingLong(Large::bytes);

    record Type(String type, long keys, long bytes) {}

    /** @param name the bytes of the key in base64 */
    record Large(String name, String text, String type, int database, long bytes) {}

    record Document(
            boolean running, long measured, long expected, List<Type> types, List<Large> largest, List<String> problems) {}

    /** One measurement. */
    private static final class Run {
        final Map<String, Type> types = new HashMap<>();
        final PriorityQueue<Large> largest = new PriorityQueue<>(BY_SIZE);
        final List<String> problems = new ArrayList<>();
        final long expected;
        int nodesLeft;
        volatile boolean stopped;

        Run(long expected, int nodes) {
            this.expected = expected;
            this.nodesLeft = nodes;
        }

        synchronized void add(Large key) {
            types.merge(key.type, new Type(key.type, 1, key.bytes), (a, b) -> new Type(a.type, a.keys + b.keys, a.bytes + b.bytes));
            largest.add(key);
            if (largest.size() > LARGEST_SHOWN) {
                largest.remove();
            }
        }

        synchronized void end(@Nullable String problem) {
            nodesLeft--;
            if (problem != null) {
                problems.add(problem);
            }
        }

        synchronized Document document() {
            return new Document(nodesLeft > 0, types.values().stream().mapToLong(Type::keys).sum(), expected,
                    types.values().stream().sorted(Comparator.comparingLong(Type::bytes).reversed()).toList(),
                    largest.stream().sorted(BY_SIZE.reversed()).toList(), List.copyOf(problems));
        }
    }

    private final Access access;
    private final Supplier<Picture> picture;
    private volatile @Nullable Run run;

    Sizes(Access access, Supplier<Picture> picture) {
        this.access = access;
        this.picture = picture;
    }

    Map<String, Route> routes() {
        return Map.of("sizes-start", _ -> start(), "sizes-stop", _ -> stop());
    }

    private synchronized Document start() throws IOException {
        Run last = run;
        if (last != null && last.document().running() && !last.stopped) {
            throw new IOException("the keys are being measured already");
        }
        List<NodePicture> owners = picture.get().owners();
        Run next = new Run(owners.stream().mapToLong(NodePicture::keys).sum(), owners.size());
        run = next;
        owners.forEach(owner -> Thread.ofVirtual().name("sizes").start(() -> measure(next, owner)));
        return next.document();
    }

    Map<String, Boolean> stop() {
        Run last = run;
        if (last != null) {
            last.stopped = true;
        }
        return Map.of("ok", true);
    }

    /** The result so far; null if no user has asked for it. */
    @Nullable Document document() {
        Run last = run;
        return last == null ? null : last.document();
    }

    private void measure(Run now, NodePicture node) {
        String problem = null;
        try (Connection connection = Connection.open(node.address(), access)) {
            for (int database : Databases.withKeys(connection::callAll)) {
                if (database > 0) {
                    connection.call("SELECT", database);
                }
                String cursor = BEGIN;
                do {
                    List<Frame> reply = connection.call("SCAN", cursor, "COUNT", KEYS_AT_ONCE).items();
                    cursor = reply.getFirst().text();
                    measure(now, connection, database, reply.get(1).items());
                    Thread.sleep(PAUSE_MS);
                } while (!cursor.equals(BEGIN) && !now.stopped);
            }
        } catch (IOException e) {
            problem = node.address() + ": " + Reason.of(e);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } finally {
            now.end(problem);
        }
    }

    private static void measure(Run now, Connection connection, int database, List<Frame> keys) throws IOException {
        List<Object[]> questions = new ArrayList<>();
        for (Frame key : keys) {
            byte[] name = ((Frame.Bulk) key).bytes();
            questions.add(new Object[] {"TYPE", name});
            questions.add(new Object[] {"MEMORY", "USAGE", name});
        }
        List<Frame> replies = connection.callAll(questions);
        for (int i = 0; i < keys.size(); i++) {
            if (replies.get(2 * i + 1) instanceof IntegerFrame(long bytes)) {
                now.add(new Large(KeySearch.encoded(keys.get(i)), ReadableText.of(keys.get(i)), replies.get(2 * i).text(),
                        database, bytes));
            }
        }
    }
}
